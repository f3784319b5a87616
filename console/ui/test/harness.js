// What the browser tests and the benchmark share. Their Go side starts the servers and describes them in CONSOLE_TEST.
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium } from "playwright-core";

if (!process.env.CONSOLE_TEST) throw new Error("CONSOLE_TEST is not set; run make test-console");

export const settings = JSON.parse(process.env.CONSOLE_TEST);

export function launch() {
  const candidates = ["chromium", "chromium-browser", "google-chrome"].flatMap((name) =>
    process.env.PATH.split(delimiter).map((folder) => join(folder, name)),
  );
  const executablePath = process.env.CHROMIUM ?? candidates.find(existsSync);
  if (!executablePath) throw new Error("Chromium is not on the PATH; install it, or set CHROMIUM");
  return chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });
}

/** Applies a JSON patch to the status of an object, as an administrator. */
export async function patchStatus(path, values) {
  const response = await fetch(new URL(`${path}/status`, settings.apiServer), {
    method: "PATCH",
    headers: { Authorization: `Bearer ${settings.adminToken}`, "Content-Type": "application/json-patch+json" },
    body: JSON.stringify(
      Object.entries(values).map(([field, value]) => ({ op: "add", path: `/status/${field}`, value })),
    ),
  });
  const body = await response.text();
  if (!response.ok) throw new Error(`patching ${path}: ${body}`);
}

/** Makes a tenant report that it is not ready. Ready is the first condition in every fixture. */
export const failTenant = (namespace, name, message) =>
  patchStatus(`/apis/metapilot.io/v1alpha1/namespaces/${namespace}/tenantclusters/${name}`, {
    "conditions/0/status": "False",
    "conditions/0/reason": "PodsNotReady",
    "conditions/0/message": message,
  });
