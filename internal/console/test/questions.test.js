// Three questions, answered from the first page with at most two clicks, by looking only: in the
// shop of `make run`, and for a test that is decided in the other one. The pictures of
// docs/console.md are made here: PICTURES=docs/console make browser-test
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fillShop, startBrowser, startNode } from "./node.js";

let node, shop, browser;
before(async () => {
  node = await startNode("--shop"); // first: a browser that is left over would keep the process from ending
  browser = await startBrowser();
  shop = await fillShop(node, "");
});
after(async () => {
  await browser?.stop();
  await node?.stop();
});

const root = new URL("../../../", import.meta.url).pathname;

async function picture(page, name) {
  await page.evaluate(() => scrollTo(0, 0));
  const buffer = await page.screenshot({ animations: "disabled", ...(process.env.PICTURES && { path: join(root, process.env.PICTURES, name + ".png") }) });
  assert.ok(buffer.length > 10000, `the picture ${name} is empty`);
}

/** Opens the first page, counts the clicks to the answer, and takes its picture. */
const question = (name, key, file, clicks, answer) => test(name, async () => {
  const page = await browser.open(node, key(), { height: 720 });
  try {
    await page.quiet();
    assert.ok(clicks.length <= 2);
    for (const link of clicks) await page.getByRole("link", { name: link, exact: true }).click();
    for (const text of [answer].flat()) await page.getByText(text).first().waitFor();
    await page.quiet();
    if (file) await picture(page, file);
    assert.deepEqual(page.faults, []);
  } finally {
    await page.done();
  }
});

const demo = () => node.demo;
// Whether one stands out there depends on the hour: the week has whole days and a part of today.
question("which offer should I push?", demo, "today", [], [/answers were a yes/, /stands out above the average/, "Leads of a partner"]);
question("is my challenger better, and may I stop?", demo, "", ["Tests", "Is naive Bayes as good?"], "Not decided yet: day 7 of 14");
question("is my other challenger better?", () => shop.keys.admin, "test", ["Tests", "Cards: logistic against Bayes"], "Cards, logistic is better, and you may stop");
question("what changed last night?", demo, "system", ["System"], /^Logistic regression in Shop offers became champion/);

// The picture of the README. 600 customers are enough for the bandit to be right most of the time.
test("what does a bandit learn from a crowd?", async () => {
  const page = await browser.open(node, node.demo, { hash: "play", height: 910 });
  try {
    await page.getByRole("button", { name: "Yes to Cashback Card", exact: true }).waitFor();
    for (let i = 0; i < 5; i++) {
      await page.getByRole("button", { name: "Let 100 more decide" }).click();
      await page.waitForFunction(() => ![...document.querySelectorAll("button")].some((b) => b.disabled));
    }
    await page.getByRole("button", { name: "Yes to Cashback Card", exact: true }).click();
    await page.getByText(/learned, and ranked again/).waitFor();
    await picture(page, "play");
    assert.deepEqual(page.faults, []);
  } finally {
    await page.done();
  }
});
