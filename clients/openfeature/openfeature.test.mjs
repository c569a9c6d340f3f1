// The OpenFeature SDK of servers and that of web pages get their variants from a node.
// Needs PRAETOR_URL and PRAETOR_KEY.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";
import { OFREPProvider } from "@openfeature/ofrep-provider";
import { OFREPWebProvider } from "@openfeature/ofrep-web-provider";
import { OpenFeature } from "@openfeature/server-sdk";
import { OpenFeature as Page } from "@openfeature/web-sdk";

const { PRAETOR_URL: url, PRAETOR_KEY: key } = process.env;
const headers = [["Authorization", `Bearer ${key}`]];

async function api(method, path, body) {
  const answer = await fetch(`${url}/api/${path}`, { method, headers: { "Content-Type": "application/json", Authorization: `Bearer ${key}` }, body: JSON.stringify(body) });
  assert.ok(answer.ok, `${method} ${path}: ${answer.status}`);
  return answer.json();
}

const name = "Signup page"; // the newest has the name
const factor = (name, levels) => ({ name, dtype: typeof levels[0] === "string" ? "str" : "bool", levels });
const optimization = (name, factors, more) => api("POST", "v2/optimizations", {
  name, model_type: "mab", ...more,
  training_data_config: { design_factors: factors, reward: { name: "signup", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 } },
});
const served = (id, visitor) => api("POST", `v2/optimizations/${id}/serve`, { anonymous_id: visitor, dry_run: true });

let page, badge;
before(async () => {
  page = await optimization(name, [factor("headline", ["short", "long"]), factor("badge", [false, true])], { public_serve: true, allowed_origins: ["*"] });
  badge = await optimization(`${name}, badge`, [factor("badge", [false, true])]);
});
after(() => Promise.all([OpenFeature.close(), Page.close()]));

test("a server", async () => {
  await OpenFeature.setProviderAndWait(new OFREPProvider({ baseUrl: url, headers }));
  const flags = OpenFeature.getClient();
  const details = await flags.getObjectDetails(name, {}, { targetingKey: "v1", device: "mobile" });
  const want = await served(page.id, "v1");
  assert.deepEqual([details.value, details.variant, details.reason], [want.variant, String(want.variant_number), "SPLIT"]);
  assert.equal(details.flagMetadata.optimization_id, page.id);
  assert.equal(await flags.getBooleanValue(badge.id, false, { targetingKey: "v1" }), (await served(badge.id, "v1")).variant.badge);

  const codes = await Promise.all([["none", { targetingKey: "v1" }], [name, {}]].map(async ([flag, context]) => (await flags.getObjectDetails(flag, {}, context)).errorCode));
  assert.deepEqual(codes, ["FLAG_NOT_FOUND", "TARGETING_KEY_MISSING"]);
});

test("a web page, without a key", async () => {
  await Page.setContext({ targetingKey: "v2", flags: [page.id] });
  await Page.setProviderAndWait(new OFREPWebProvider({ baseUrl: url, pollInterval: 0, cacheMode: "disabled" }));
  const details = Page.getClient().getObjectDetails(page.id, {});
  assert.deepEqual(details.value, (await served(page.id, "v2")).variant);
  const reward = await fetch(`${url}/api/v2/optimizations/${page.id}/reward`, {
    method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ token: details.flagMetadata.reward_token }),
  });
  assert.equal((await reward.json()).accepted, true);
});

/** Runs the docs' example of a page, and returns what it shows. */
async function openPage(baseUrl, visitor, id) {
  const [, example] = readFileSync(new URL("../../docs/openfeature.md", import.meta.url), "utf8").match(/```javascript\n(.*?)```/s);
  const AsyncFunction = (async () => {}).constructor;
  const open = new AsyncFunction("OpenFeature", "OFREPWebProvider", "visitor", "id", "show", "button", example.replace(/^import .*/gm, "").replaceAll("https://praetor.example", baseUrl));
  let shown;
  await Page.clearProviders();
  await open(Page, OFREPWebProvider, visitor, id, (value) => (shown = value), {});
  return shown;
}

test("the example of the docs shows its default when praetor cannot be reached", async () => {
  assert.deepEqual(await openPage("http://127.0.0.1:1", "v3", page.id), { headline: "short", badge: false });
});

// By default the provider begins a page with the flags that the visitor's last page stored.
test("the example of the docs shows its variant on a visitor's second page", async () => {
  const stored = new Map();
  const localStorage = { getItem: (k) => stored.get(k) ?? null, setItem: (k, v) => stored.set(k, v), removeItem: (k) => stored.delete(k) };
  Object.defineProperty(globalThis, "localStorage", { value: localStorage, configurable: true });

  const checkout = await optimization("Checkout", [factor("steps", ["one", "two"]), factor("seal", [false, true])], { public_serve: true, allowed_origins: ["*"] });
  for (const { id } of [page, checkout]) {
    assert.deepEqual(await openPage(url, "v3", id), (await served(id, "v3")).variant);
  }
});
