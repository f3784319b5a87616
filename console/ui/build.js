// Builds ../dist, which the Go package embeds. The output depends only on src and package-lock.json.
import { copyFile, readFile, rm, writeFile } from "node:fs/promises";
import { build } from "esbuild";

const outdir = "../dist";
await rm(outdir, { recursive: true, force: true });
await build({
  entryPoints: { app: "src/main.tsx", style: "src/styles/index.css" },
  outdir,
  bundle: true,
  minify: true,
  format: "esm",
  target: ["chrome123", "firefox124", "safari17.5"],
  logLevel: "warning",
});
for (const file of ["index.html", "icon.svg"]) await copyFile(`src/${file}`, `${outdir}/${file}`);

const { dependencies } = JSON.parse(await readFile("package.json", "utf8"));
const licenses = Object.keys(dependencies).map(
  async (name) => `${name}\n\n${await readFile(`node_modules/${name}/LICENSE`, "utf8")}`,
);
await writeFile(`${outdir}/licenses.txt`, (await Promise.all(licenses)).join("\n"));
