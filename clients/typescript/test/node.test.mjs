// The client against a real node.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { ApiError, Client } from "praetor-client";

const binary = process.env.PRAETOR_BINARY ?? fileURLToPath(new URL("../../../bin/praetor", import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "praetor-"));
let node;
let client;
let url;

before(async () => {
  node = spawn(binary, ["serve", "--dev", "--listen", "127.0.0.1:0", "--data", join(folder, "data")], { stdio: ["ignore", "pipe", "ignore"] });
  const found = {};
  for await (const line of createInterface(node.stdout)) {
    const [, name, value] = /export (PRAETOR_\w+)=(\S+)/.exec(line) ?? [];
    if (name) found[name] = value;
    if (found.PRAETOR_KEY) break;
  }
  url = found.PRAETOR_URL;
  client = new Client({ url, key: found.PRAETOR_KEY });
});

after(async () => {
  const ended = new Promise((done) => node.once("exit", done));
  node.kill();
  await ended;
  rmSync(folder, { recursive: true });
});

test("a decision is learned", async () => {
  await client.request("post", "/api/v1/algorithm-models", { body: { key: "checkout", name: "Checkout", modelType: "contextual_bandit" } });
  const wants = { student: "cashback", family: "travel" };
  for (let n = 0; n < 300; n++) {
    const segment = n % 2 ? "student" : "family";
    const decision = await client.rank("checkout", ["travel", { id: "cashback", attributes: { fee: 0 } }], { customer: `C${n}`, attributes: { segment } });
    const recorded = await client.respond(decision, decision.best === wants[segment] ? "accept" : "dismiss");
    assert.equal(recorded.joined, true);
    assert.equal(recorded.offerId, decision.best);
  }
  for (const [segment, offer] of Object.entries(wants)) {
    const { offers } = await client.rank("checkout", ["travel", "cashback"], { attributes: { segment } });
    assert.equal([...offers].sort((a, b) => b.expected - a.expected)[0].offerId, offer);
  }
});

test("an answer to a forgotten decision with an own id stays in its family", async () => {
  const mail = await client.request("post", "/api/v1/algorithm-models", { body: { key: "mail", name: "mail", modelType: "thompson_bandit" } });
  const decision = await client.rank("mail", ["travel"], { customer: "late", decisionId: "order-1" });
  const recorded = await client.respond({ ...decision, id: "forgotten" }, "accept");
  assert.deepEqual([recorded.joined, recorded.modelId], [false, mail.id]);
  assert.equal((await client.respond("forgotten-too", "accept", { customer: "late", offer: "travel", model: "mail" })).modelId, mail.id);
});

test("a model that does not exist", async () => {
  await assert.rejects(client.score("no-such-model", {}), (e) => e instanceof ApiError && e.status === 404 && e.code === "NOT_FOUND");
});

test("an optimization serves a visitor the same variant again", async () => {
  const { id } = await client.request("post", "/api/v2/optimizations", {
    body: {
      name: "page", model_type: "mab",
      training_data_config: {
        design_factors: [{ name: "headline", dtype: "str", levels: ["short", "long"] }],
        reward: { name: "signup", type: "bool" },
        attribution: { type: "last_touch", conversion_window_hours: 24 },
      },
    },
  });
  const variant = await client.serve(id, "v1");
  assert.ok(["short", "long"].includes(variant.levels.headline));
  assert.deepEqual(await client.serve(id, "v1"), variant);

  // A page has no key, and reports the reward of what it was served.
  await client.request("patch", "/api/v2/optimizations/{id}", { params: { id }, body: { public_serve: true } });
  const page = new Client({ url });
  const served = await page.serve(id, "v2");
  assert.deepEqual([(await page.reward(id, served)).duplicate, (await page.reward(id, served)).duplicate], [false, true]);
});

test("a dry run is no decision", async () => {
  await client.request("post", "/api/v1/algorithm-models", { body: { key: "shadow", name: "Shadow", modelType: "contextual_bandit" } });
  const ranking = await client.rank("shadow", ["travel", "cashback"], { customer: "C1", explain: true, dryRun: true });
  assert.equal(ranking.id, "");
  assert.ok("reasons" in ranking.offers[0]);
  await assert.rejects(client.respond(ranking, "accept"), /dry run/);
});
