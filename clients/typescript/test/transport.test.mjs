// What the client gives to fetch, and makes of its answer.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "praetor-client";

function answering(body, headers) {
  const sent = [];
  const fetch = async (_, init) => (sent.push(init), new Response(body, { headers }));
  return { sent, client: new Client({ url: "http://n1.test", fetch }) };
}

test("a reward outlives its page", async () => {
  const { sent, client } = answering("{}");
  await client.reward("id", { token: "t" });
  assert.equal(sent[0].keepalive, true);
});

test("a set is a list, and an infinite number is refused", async () => {
  const { sent, client } = answering("{}");
  await client.score("m", { tags: new Set(["a", "b"]), age: NaN });
  assert.deepEqual(JSON.parse(sent[0].body).attributes, { tags: ["a", "b"], age: null });
  await assert.rejects(client.score("m", { ratio: 1 / 0 }), /ratio is infinite/);
});

test("an answer in another format is text", async () => {
  const lines = '{"a":1}\n{"a":2}\n';
  const { client } = answering(lines, { "Content-Type": "application/x-ndjson" });
  assert.equal(await client.request("get", "/api/v1/audit-logs/export"), lines);
});

test("a map is an object", async () => {
  const { sent, client } = answering("{}");
  await client.score("m", new Map([["age", 30], ["home", new Map([["city", "Graz"]])]]));
  assert.deepEqual(JSON.parse(sent[0].body).attributes, { age: 30, home: { city: "Graz" } });
});

test("a query leaves out what has no value", async () => {
  const urls = [];
  const client = new Client({ url: "http://n1.test", fetch: async (url) => (urls.push(url), new Response("{}")) });
  await client.request("get", "/api/v1/offers", { query: { channelId: undefined, family: null, days: 0 } });
  assert.deepEqual(urls, ["http://n1.test/api/v1/offers?days=0"]);
});

test("an amount of NaN and the id of a dry run are refused", async () => {
  const { sent, client } = answering("{}");
  await assert.rejects(client.respond("dec", "convert", { value: NaN }), /value is NaN/);
  await assert.rejects(client.rank("m", ["a", { id: "b", value: NaN }]), /value of the offer b is NaN/);
  await assert.rejects(client.respond("", "accept", { customer: "c" }), /dry run/);
  assert.equal(sent.length, 0);
});

test("a reward of NaN or null is refused", async () => {
  const { sent, client } = answering("{}");
  await assert.rejects(client.reward("id", { token: "t" }, NaN), /would count as 1/);
  await assert.rejects(client.reward("id", { token: "t" }, null), /null, which would count as 1/);
  assert.equal(sent.length, 0);
});

test("a bulk request that fails whole has the error of its first outcome", async () => {
  const body = JSON.stringify({ errors: [{ index: 0, error: { code: "CONFLICT", reason: "idempotency_key_reused", message: "used" } }] });
  const client = new Client({ url: "http://n1.test", fetch: async () => new Response(body, { status: 422 }) });
  await assert.rejects(client.request("post", "/api/v1/respond/bulk"), { message: "422 CONFLICT: used", reason: "idempotency_key_reused" });
});
