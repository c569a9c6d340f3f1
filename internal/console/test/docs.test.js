// The API's page at /docs: it is searched, and sends requests, also below a proxy's path.
import assert from "node:assert/strict";
import { createServer, request } from "node:http";
import { after, before, test } from "node:test";
import { startBrowser, startNode } from "./node.js";

let node, browser, proxy, page;
before(async () => {
  node = await startNode(); // first: a browser that is left over would keep the process from ending
  browser = await startBrowser();
  proxy = createServer((from, to) => {
    const ask = request(node.url + from.url.slice("/tools/praetor".length), { method: from.method, headers: from.headers }, (a) => { to.writeHead(a.statusCode, a.headers); a.pipe(to); });
    from.pipe(ask);
  });
  await new Promise((ready) => proxy.listen(0, "127.0.0.1", ready));
  page = await browser.open(node, undefined, { expected: /404|400/ });
});
after(async () => {
  await browser?.stop();
  proxy?.closeAllConnections();
  proxy?.close();
  await node?.stop();
});

const shown = () => page.locator("article:visible").count();

test("search", async () => {
  await page.goto(`${node.url}/docs`);
  const all = await shown();
  assert.ok(all > 100, `${all} operations`);
  await page.keyboard.press("/");
  await page.keyboard.type("respond bulk");
  const found = await shown();
  assert.ok(found > 0 && found < 10, `${found} operations for "respond bulk"`);
  assert.ok(await page.locator("#post-api-v1-respond-bulk").isVisible());
  assert.ok((await page.locator("#found").innerText()).startsWith(`${found} of ${all}`));
  assert.deepEqual(await page.violations(), []);
  await page.locator("#search").fill("");
  assert.equal(await shown(), all);
});

test("try it, below a proxy's path", async () => {
  await page.goto(`http://127.0.0.1:${proxy.address().port}/tools/praetor/docs`);
  await page.getByLabel("API key").fill(node.admin);
  const send = async (id, fill = {}) => {
    const operation = page.locator(id);
    await operation.getByText("Try it").click();
    for (const [label, text] of Object.entries(fill)) await operation.getByLabel(label, { exact: true }).fill(text);
    await operation.getByRole("button", { name: "Send" }).click();
    await page.waitForFunction((i) => /^\d{3} /.test(document.querySelector(`${i} pre[aria-label="answer"]`).textContent) && document.querySelector(`${i} button[type="button"]`).disabled, id);
    return operation.getByLabel("answer").innerText();
  };
  assert.match(await send("#post-api-v1-outcome-types", { body: '{"key":"applied","name":"Applied","classification":"positive"}' }), /^201 [^]*"key": "applied"/);
  assert.match(await send("#put-api-v1-outcome-types-key", { "key *": "applied", body: '{"name":"It\'s done"}' }), /^200 [^]*"name": "It's done"/);
  assert.match(await page.locator("#put-api-v1-outcome-types-key").getByLabel("the same with curl").innerText(), /^curl -X PUT '.*\/tools\/praetor\/api\/v1\/outcome-types\/applied'[^]*\$PRAETOR_KEY[^]*It'\\''s done/);
  assert.match(await send("#get-api-v1-outcome-types", { limit: "1" }), /^200 [^]*"hasMore": true/);
  await page.route("**/api/v1/me", (r) => r.fulfill({ body: '{"seed":18446744073709551615}' }));
  assert.match(await send("#get-api-v1-me"), /"seed": 18446744073709551615/);
  await page.getByLabel("API key").fill("");
  assert.doesNotMatch(await page.locator("#get-api-v1-me").getByLabel("the same with curl").innerText(), /Authorization/);
  assert.deepEqual(page.faults, []);
});
