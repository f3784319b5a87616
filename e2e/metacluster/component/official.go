package component

import (
	"archive/tar"
	"encoding/binary"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/sys/unix"
)

// APIServer is the name of the kube-apiserver image, which is derived from the Kubernetes build; see APIServerImage.
const APIServer = "kube-apiserver"

// officialSuffix is the tag suffix of images that imitate those of registry.k8s.io. Change it whenever their layout
// changes. Unlike a change of imageLayout, that does not rebuild the binaries.
const officialSuffix = "-r1"

// layout is where an image has its binary and how it runs it.
type layout struct {
	folders []string // to create; the last one holds the binary
	suffix  string   // of the tag
	config  v1.Config
	xattrs  map[string]string // PAX records of the binary
}

// APIServerImage returns the kube-apiserver image for a Kubernetes build. All Kubernetes components share one binary,
// but only kube-apiserver's copy may have a file capability, so it needs its own image.
func (b Built) APIServerImage() Built {
	b.Name, b.Programs = APIServer, nil
	return b
}

// layout makes the images that tenants run match those of registry.k8s.io (build/server-image in k8s.io/kubernetes):
// programs in /usr/local/bin, root as the default user, and cap_net_bind_service=+ep on kube-apiserver alone.
func (b Built) layout() layout {
	if b.Name != Kubernetes && b.Name != Etcd && b.Name != APIServer {
		return b.plainLayout()
	}
	l := layout{
		folders: []string{"usr/", "usr/local/", "usr/local/bin/"}, suffix: officialSuffix,
		config: v1.Config{
			Entrypoint: []string{"/usr/local/bin/" + b.Name}, User: "0",
			Env: []string{usualPath},
		},
	}
	if b.Name == APIServer {
		l.xattrs = mayBindLowPorts()
	}
	return l
}

const usualPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// plainLayout returns the layout of all other images, which have the binary in the root directory.
func (b Built) plainLayout() layout {
	l := layout{config: v1.Config{Entrypoint: []string{"/" + b.Name}, User: nobody, Env: []string{"PATH=/"}}}
	switch {
	case b.Name == CoreDNS: // as the official image
		l.xattrs = mayBindLowPorts()
	case b.Root != nil:
		l.config.User, l.config.Env, l.config.Cmd = "0", []string{usualPath}, b.Root.Cmd
		if !b.hasProgram() {
			l.config.Entrypoint = nil
		}
	}
	return l
}

func mayBindLowPorts() map[string]string {
	return map[string]string{"SCHILY.xattr.security.capability": fileCapability(unix.CAP_NET_BIND_SERVICE)}
}

// headers lists the entries of the layer, the binary last.
func (l layout) headers(b Built, size int) []*tar.Header {
	all, folder := []*tar.Header{{Name: "tmp/", Typeflag: tar.TypeDir, Mode: 0o1777}}, ""
	for _, folder = range l.folders {
		all = append(all, &tar.Header{Name: folder, Typeflag: tar.TypeDir, Mode: 0o755})
	}
	for _, program := range b.Programs {
		all = append(all, &tar.Header{Name: folder + program, Typeflag: tar.TypeSymlink, Linkname: b.Name})
	}
	if size == 0 {
		return all
	}
	return append(all, &tar.Header{Name: folder + b.Name, Typeflag: tar.TypeReg, Mode: 0o755, Size: int64(size), PAXRecords: l.xattrs})
}

// fileCapability encodes one permitted and effective capability below 32 as struct vfs_cap_data (linux/capability.h).
func fileCapability(capability int) string {
	const revision2, effective = 0x02000000, 0x1
	var data []byte
	for _, word := range []uint32{revision2 | effective, 1 << capability, 0, 0, 0} {
		data = binary.LittleEndian.AppendUint32(data, word)
	}
	return string(data)
}
