import assert from "node:assert/strict";
import { after, test } from "node:test";
import { failTenant, launch, patchStatus, settings } from "./harness.js";

const browser = await launch();
after(() => browser.close());

const markup = `<img src=x alt=injected> <b>bold</b> & "quoted"`;

/** Opens a page, and fails the test for any script error or violation of the content security policy. */
async function open(t, url) {
  const page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: { width: 1360, height: 860 } });
  page.setDefaultTimeout(60_000);
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.stack));
  page.on("console", (message) => {
    if (message.type() === "error" && !message.text().startsWith("Failed to load resource"))
      errors.push(message.text());
  });
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  await page.goto(url);
  return page;
}

const openLocal = (t, path = "/") => open(t, `${settings.local}${path}#token=${settings.localToken}`);

const see = (scope, text) => scope.getByText(text).filter({ visible: true }).first().waitFor();

const link = (scope, name) => scope.getByRole("link", { name, exact: true });

const listed = (page, names) =>
  page.waitForFunction(
    (wanted) => [...document.querySelectorAll("tbody .name")].map((name) => name.textContent).join(" ") === wanted,
    names,
    { polling: 50 },
  );

/** With SCREENSHOTS=<folder>, saves the page in both themes. */
async function screenshot(page, name) {
  for (const colorScheme of process.env.SCREENSHOTS ? ["dark", "light"] : []) {
    await page.emulateMedia({ colorScheme });
    await page.waitForTimeout(200);
    await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${colorScheme}.png`, fullPage: true });
  }
}

test("an OOM kill is followed from the fleet page to its record", async (t) => {
  const page = await openLocal(t);
  const row = page.getByRole("row").filter({ hasText: "ledger" });
  await see(row, "Auto / DryRun");
  assert.equal(await row.locator("strong.critical").count(), 0);
  assert.doesNotMatch(page.url(), /token/);

  const finishedAt = new Date().toISOString().replace(/\.\d+/, "");
  await patchStatus("/api/v1/namespaces/tc-ledger/pods/etcd-0", {
    "containerStatuses/0/lastState": {
      terminated: { reason: "OOMKilled", exitCode: 137, containerID: "containerd://first", finishedAt },
    },
    "containerStatuses/0/containerID": "containerd://second",
    "containerStatuses/0/restartCount": 1,
    "containerStatuses/0/state": { running: { startedAt: finishedAt } },
  });
  await see(row, "OOM kill: etcd");
  await screenshot(page, "fleet");

  await link(row, "ledger").click();
  await page.getByRole("link", { name: /OOM kill of etcd-0 at a limit of 512 MiB/ }).click();
  await page.getByRole("heading", { name: "Up: etcd" }).waitFor();
  await page.getByRole("row", { name: "Memory limit 512Mi 768Mi" }).waitFor();
  await page.reload();
  await see(page.getByRole("region", { name: "Evidence" }), "OOM-killed");
  await screenshot(page, "record");
});

test("the fleet is searched, filtered and sorted by keyboard, and the URL keeps the view", async (t) => {
  const page = await openLocal(t);
  await see(page, "checkout");
  await page.keyboard.press("/");
  await page.keyboard.type("search");
  await listed(page, "crawler images ranking suggest");
  await page.keyboard.press("Tab");
  await page.keyboard.type("tier=silver");
  await link(page, "Memory").press("Enter");
  await listed(page, "images suggest crawler");
  await page.reload();
  await listed(page, "images suggest crawler");
  await page.getByRole("link", { name: /^Critical/ }).press("Enter");
  await listed(page, "crawler");
  await page.goBack();
  await listed(page, "images suggest crawler");
  await page.getByLabel("Search tenants").fill("no such tenant");
  await see(page, "No tenants match");
  assert.equal(await page.getByRole("link", { name: "kvass" }).getAttribute("href"), "https://kvass.example.org");
});

test("a tenant's page explains its size, and shows user agents as text", async (t) => {
  const page = await openLocal(t);
  // Reaching a gateway needs a kubelet, so this one response is made up.
  const clients = [{ user: "exporter", userAgent: markup, resource: "pods", requests: 412, bytes: 9e8, seconds: 31 }];
  await page.route("**/clients?*", (route) => route.fulfill({ json: { data: { clients } } }));
  await link(page, "checkout").click();
  for (const text of ["(guard bounds", "Leak (80% confidence)", "from the WorkloadProfile", "pod-exporter", markup]) {
    await see(page, text);
  }
  await see(page.locator(".plot").first(), "3 GiB");
  assert.equal(await page.locator("main img, main b").count(), 0);
  await screenshot(page, "tenant");
});

test("savings are grouped, and come with evidence and a manifest", async (t) => {
  const page = await openLocal(t, "/savings");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.getByLabel("Group by label").fill("tier");
  await page.keyboard.press("Enter");
  await link(page, "silver").click();
  await page.locator("summary").filter({ hasText: "ranking" }).first().waitFor({ state: "detached" });
  await page.locator("summary").first().press("Enter");
  await see(page, "at most 819Mi needed");
  await page.getByRole("button", { name: "Copy" }).first().click();
  await see(page, "Copied");
  assert.match(await page.evaluate(() => navigator.clipboard.readText()), /down: Auto[\s\S]*name: kube-apiserver/);
  await screenshot(page, "savings");
  await page.getByRole("link", { name: /^Done in 7d/ }).click();
  await see(page, "wallet");
});

test("etcd clusters are shown, and their keys without the values of Secrets", async (t) => {
  const page = await openLocal(t, "/etcd");
  await see(page, "etcd-2 does not respond");
  await screenshot(page, "etcd");
  await link(page, "payments-store").click();
  for (const text of ["connection refused", "85% of its quota", "took 41s", "1,240 revisions", "2s, 17 revisions"]) {
    await see(page, text);
  }
  await screenshot(page, "etcd-cluster");
  await link(page, "Browse keys").click();
  await link(page, "Next").click();
  await link(page, "First page").waitFor();
  await page.getByLabel("Key prefix").fill("/registry/secrets/");
  await page.keyboard.press("Enter");
  await link(page, "/registry/secrets/payments/database").click();
  await see(page, "password: (hidden)");
  const content = await page.content();
  assert.ok(!content.includes(settings.password) && !content.includes(btoa(settings.password)));
  await screenshot(page, "keys");
});

test("node groups and the progress of a drain are shown", async (t) => {
  const page = await openLocal(t, "/nodes");
  await see(page, "control-planes");
  await see(page, "1 of 3 nodes");
  await screenshot(page, "nodes");
  await link(page, "retire-zone-c").click();
  await see(page, "node-6 → node-12");
  await screenshot(page, "drain");
  await patchStatus("/apis/metapilot.io/v1alpha1/namespaces/metapilot-system/nodeoperations/retire-zone-c", {
    "nodes/1/remainingPods": 0,
  });
  await see(page, "2 of 3 nodes");
});

test("a viewer of one namespace sees no other", async (t) => {
  const page = await open(t, settings.shared);
  const bodies = [];
  page.on("response", (response) => response.url().includes("/api/") && bodies.push(response.text().catch(() => "")));
  await page.getByLabel("Token").fill(settings.viewerToken);
  await screenshot(page, "sign-in");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "All tenants 5" }).waitFor();

  await failTenant("search", "images", "a foreign failure");
  await failTenant("payments", "wallet", markup);
  await see(page, markup);
  assert.equal(await page.locator("main img, main b").count(), 0);
  await link(page, "Savings").click();
  await see(page, "invoices");
  await link(page, "etcd").click();
  await listed(page, "payments-store");
  assert.doesNotMatch((await Promise.all(bodies)).join(), /search|ranking|crawler|foreign/);

  for (const path of [
    "/records/search/ranking-etcd",
    "/etcd/payments/payments-store/keys",
    "/tenants/search/ranking",
  ]) {
    await page.goto(settings.shared + path);
    await see(page, /^Forbidden$/);
  }
  await screenshot(page, "forbidden");
  await page.getByRole("button", { name: "Sign out" }).click();
  await page.getByLabel("Token").waitFor();
});

test("the theme follows the system until one is chosen", async (t) => {
  const page = await openLocal(t, "/nodes");
  const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const light = await background();
  await page.emulateMedia({ colorScheme: "dark" });
  assert.notEqual(await background(), light);
  await page.getByLabel("Theme").selectOption("Light");
  assert.equal(await background(), light);
});

test("a lost connection is shown with the last data, and recovers", async (t) => {
  const page = await openLocal(t);
  await see(page, "checkout");
  await page.context().setOffline(true);
  await see(page, "Disconnected.");
  await see(page, "checkout");
  await screenshot(page, "disconnected");
  await page.context().setOffline(false);
  await page.getByText("Disconnected.").waitFor({ state: "detached" });
});
