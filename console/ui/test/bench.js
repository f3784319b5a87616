// Prints, as JSON, how many milliseconds the fleet page takes to appear and to show an update.
import { setTimeout as sleep } from "node:timers/promises";
import { failTenant, launch, settings } from "./harness.js";

const browser = await launch();
const results = { firstPage: [], update: [] };

const shown = (page, text) =>
  page.waitForFunction((wanted) => document.querySelector("main")?.textContent.includes(wanted), text, { polling: 10 });

async function timed(samples, action) {
  const start = performance.now();
  await action();
  samples.push(performance.now() - start);
}

let page;
for (let run = 0; run < 7; run++) {
  await page?.close();
  page = await browser.newPage(); // A new context, with an empty cache.
  // After a change the server cannot reuse the rows of the previous request.
  await failTenant("fleet", "tenant-00000", `before load ${run}`);
  await sleep(500);
  await timed(results.firstPage, async () => {
    await page.goto(settings.link, { waitUntil: "commit" });
    await shown(page, `1–50 of ${settings.tenants.toLocaleString("en-US")}`);
  });
}
for (let run = 1; run <= 20; run++) {
  await sleep(run * 53); // Spreads the updates over the polling interval.
  await timed(results.update, async () => {
    await failTenant("fleet", `tenant-${String(settings.tenants - run).padStart(5, "0")}`, `update ${run}.`);
    await shown(page, `update ${run}.`);
  });
}
await browser.close();
console.log(JSON.stringify(results));
