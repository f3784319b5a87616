package main

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
)

// Platforms that can be built, which are also the defaults.
var (
	imagePlatforms = []string{"linux/amd64", "linux/arm64"}
	cliPlatforms   = []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64"}
)

func rootCommand() *cobra.Command {
	root := &cobra.Command{Use: "release", Short: "Build what users install", SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(imagesCommand(), imageArchiveCommand(), packageCommand())
	return root
}

func imagesCommand() *cobra.Command {
	var insecure bool
	cmd := subcommand("images", "Build and push one multi-platform image for each server program", imagePlatforms,
		func(cmd *cobra.Command, r *release) error { return r.pushImages(cmd.Context(), insecure) })
	cmd.Flags().BoolVar(&insecure, "insecure", false, "allow a registry that serves plain HTTP")
	return cmd
}

func imageArchiveCommand() *cobra.Command {
	var file string
	cmd := subcommand("image-archive", "Write the images of one platform to an archive for kind or k3d", imagePlatforms,
		func(cmd *cobra.Command, r *release) error { return r.writeImageArchive(cmd.Context(), file) })
	cmd.Flags().StringVar(&file, "out", "dist/images.tar", "file to write")
	platforms := cmd.Flag("platforms")
	platforms.Usage = "one platform (default: " + localPlatform + ")"
	cmd.PreRunE = func(*cobra.Command, []string) error {
		return platforms.Value.Set(cmp.Or(platforms.Value.String(), localPlatform))
	}
	return cmd
}

func packageCommand() *cobra.Command {
	var dir string
	cmd := subcommand("package", "Package the CLI, the charts and the example repository, with checksums", cliPlatforms,
		func(cmd *cobra.Command, r *release) error { return r.writePackages(cmd.Context(), dir) })
	cmd.Flags().StringVar(&dir, "out", "dist", "directory to write to")
	return cmd
}

// subcommand returns a command with the shared flags. An empty value means the default, as make passes unset variables.
func subcommand(name, short string, platforms []string, run func(*cobra.Command, *release) error) *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use: name, Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := newRelease(cmd.Context(), f, platforms, cmd.OutOrStdout())
			if err != nil {
				return err
			}
			return run(cmd, r)
		},
	}
	cmd.Flags().StringVar(&f.registry, "registry", "", "host and path of the images, such as "+exampleRegistry)
	cmd.Flags().StringVar(&f.version, "version", "", "semantic version (default: appVersion of the metapilot chart)")
	cmd.Flags().StringVar(&f.platforms, "platforms", "", "comma-separated (default: "+strings.Join(platforms, ",")+")")
	return cmd
}
