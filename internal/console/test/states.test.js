// What the console says must be true in every state. Each test has a tenant of its own.
// With SHOTS=directory it saves a picture of each state.
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { generator, hostile, startBrowser, startNode } from "./node.js";

let node, browser, tenants = 0;
before(async () => {
  node = await startNode();
  browser = await startBrowser();
});
after(async () => {
  await browser?.stop();
  await node?.stop();
});

const state = (name, body, expected) => test(name, async () => {
  const tenant = `state-${++tenants}`, key = await node.tenant(tenant), page = await browser.open(node, key, { hash: "system", expected });
  const api = (method, path, data) => node.api(method, path, data, key), text = () => page.locator("main").innerText();
  let shots = 0;
  /** Goes to a page, if one is named, and waits for all patterns. */
  const says = async (path, ...patterns) => {
    if (path) await page.go(path);
    for (const p of patterns) await page.waitForFunction((source) => new RegExp(source).test(document.querySelector("main")?.innerText ?? ""), p.source);
    await page.quiet();
    assert.doesNotMatch(await text(), /undefined|NaN|\bnull\b/);
    if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/${tenant}-${++shots}.png`, fullPage: true });
    return text();
  };
  try {
    await body({ page, api, says, click: (name) => page.getByRole("button", { name, exact: true }).last().click() });
    assert.deepEqual(await page.violations(), []);
    assert.deepEqual(page.faults, []);
  } catch (e) {
    console.log(`The page was:\n${await text()}\n${page.faults.join("\n")}`);
    throw e;
  } finally {
    await page.done();
  }
});

const times = (n, f) => Promise.all(Array.from({ length: n }, (_, i) => f(i)));

/** An optimization after 600 visitors. Of the baseline's visitors 20 % bring the reward, of the others all. */
async function optimization(api, type, value) {
  const o = await api("POST", "v2/optimizations", { name: "Page", model_type: "cmab", holdout_percentage: 40, training_data_config: {
    design_factors: [{ name: "headline", dtype: "str", levels: ["a", "b", "c"] }], context_factors: [{ name: "device", dtype: "str", levels: ["phone", "desk"] }],
    reward: { name: "order", type }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } });
  for (let round = 0; round < 6; round++) {
    const events = await times(100, async (i) => {
      const anonymous_id = `v${round}-${i}`, served = await api("POST", `v2/optimizations/${o.id}/serve`, { anonymous_id, context: { device: i % 2 ? "phone" : "desk" } });
      return served.variant_number > 1 || i % 5 === 0 ? [{ anonymous_id, name: "order", value }] : [];
    });
    await api("POST", "v2/ingest/rewards", { events: events.flat() });
  }
  return o;
}

state("an optimization is untrained, trained, decided and ended", async ({ api, says, click }) => {
  const path = `tests/${(await optimization(api, "bool")).id}`;
  await says("today", /You have 1 optimization/, /Not trained yet/);
  await says("tests", /Not trained yet/, /none is decided/);
  assert.doesNotMatch(await says(path, /at random until it is trained/, /held out\t.*\t60\.0\s%/), /Chance to be best/);
  await click("Train");
  await click("Train now");
  await says("", /Better than the baseline/, /It chooses by device/, /\t40\.0\s%/);
  await says("today", /To decide\s+Page\s+Better than/);
  await says(path, /Share now/);
  await click("End the test");
  await click("Train and end the test");
  await click("End it all the same"); // two variants are equally good
  await says("", /Ended: better than/, /now get/, /Share now/);
});

state("ending trains first, or says that the winner is an old one", async ({ page, api, says, click }) => {
  const o = await api("POST", "v2/optimizations", { name: "Page", model_type: "mab", holdout_percentage: 0, training_data_config: {
    design_factors: [{ name: "headline", dtype: "str", levels: ["a", "b"] }], reward: { name: "order", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } }), path = `v2/optimizations/${o.id}`;
  const timestamp = new Date(Date.now() - 3 * 86400e3).toISOString(); // in the first window, a winner has a warning
  const visits = async (n, winner) => {
    const events = await times(n, (i) => ({ anonymous_id: winner + i, timestamp, optimization_id: o.id, variant: { headline: "ab"[i % 2] } }));
    await api("POST", "v2/ingest/exposures", { events });
    await api("POST", "v2/ingest/rewards", { events: events.filter((e) => e.variant.headline === winner).map(({ anonymous_id }) => ({ anonymous_id, timestamp, name: "order" })) });
  };
  await visits(10, "a");
  await api("POST", `v2/models/${o.model_id}/train`, {});
  await visits(100, "b");
  await says(`tests/${o.id}`, /headline a leads, but is behind/, /train again/);
  await click("End the test");
  await page.getByLabel("Train first").uncheck();
  await says("", /which knew 10 visits/);
  assert.deepEqual(await page.violations(), []);
  await click("End the test");
  await says("", /now get headline a, the baseline/, /10 of 110 visits/);
  await api("PATCH", path, { status: "live" });
  await page.reload();
  await click("End the test");
  await click("Train and end the test");
  await says("", /now get headline b/);
  assert.equal((await api("POST", `${path}/serve`, { anonymous_id: "new" })).variant_number, 2);
});

state("ending asks again if the winner is not shown to be best", async ({ page, api, says, click }) => {
  const o = await api("POST", "v2/optimizations", { name: "Page", model_type: "mab", holdout_percentage: 0, training_data_config: {
    design_factors: [{ name: "headline", dtype: "str", levels: ["a", "b", "c"] }], reward: { name: "order", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } });
  await api("POST", "v2/ingest/exposures", { events: await times(200, (i) => ({ anonymous_id: `v${i}`, optimization_id: o.id, variant: { headline: "ab"[i % 2] } })) });
  await api("POST", "v2/ingest/rewards", { events: [{ anonymous_id: "v1", name: "order" }] });
  await says(`tests/${o.id}`, /Not trained yet/);
  await click("End the test");
  await click("Train and end the test");
  await says("", /The winner, headline b, is not shown to be best/, /still runs/);
  assert.deepEqual(await page.violations(), []);
  assert.equal((await api("GET", `v2/optimizations/${o.id}`)).status, "live");
  await click("End it all the same");
  await says("", /now get headline b/, /not shown to be best/);
});

/** A trained optimization without a holdout. Each group is [days ago, headline, visitors, orders, device]. */
async function imported(api, model_type, groups) {
  const o = await api("POST", "v2/optimizations", { name: "Page", model_type, holdout_percentage: 0, training_data_config: {
    design_factors: [{ name: "headline", dtype: "str", levels: ["a", "b"] }], context_factors: [{ name: "device", dtype: "str", levels: ["phone", "desk"] }],
    reward: { name: "order", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } });
  const visits = groups.flatMap(([ago, headline, n, orders, device], g) => Array.from({ length: n }, (_, i) => (
    { anonymous_id: `v${g}-${i}`, timestamp: new Date(Date.now() - ago * 86400e3).toISOString(), variant: { headline }, context: device && { device }, ordered: i < orders })));
  await api("POST", "v2/ingest/exposures", { events: visits.map(({ ordered, ...e }) => ({ ...e, optimization_id: o.id })) });
  await api("POST", "v2/ingest/rewards", { events: visits.filter((e) => e.ordered).map(({ anonymous_id, timestamp }) => ({ anonymous_id, timestamp, name: "order" })) });
  await api("POST", `v2/models/${o.model_id}/train`, {});
  return o;
}

state("a winner that the last days contradict is not called best", async ({ api, says, click }) => {
  const o = await imported(api, "mab", [[4, "a", 150, 30], [4, "b", 150, 130], [3, "a", 100, 30], [3, "b", 100, 2]]);
  await says("today", /Needs attention\s+Page\s+Not decided: headline b leads, but is behind/);
  assert.doesNotMatch(await says(`tests/${o.id}`, /headline b had 2\.0\s%, and headline a 30\.0\s%/), /is best/);
  await click("End the test");
  await click("Train and end the test");
  await says("", /not shown to be best: headline b leads, but is behind/, /still runs/);
  await click("End it all the same");
  await says(`tests/${(await imported(api, "mab", [[3, "a", 490, 2], [3, "b", 10, 0]])).id}`, /The winner is headline a/, /headline b is higher because less is known/);
});

state("a winner that is behind per visitor is not called best", async ({ api, says, click }) => {
  const o = await imported(api, "mab", [[3, "a", 100, 30], [3, "b", 100, 0]]), timestamp = new Date(Date.now() - 2.5 * 86400e3).toISOString();
  await api("POST", "v2/ingest/exposures", { events: await times(300, (i) => ({ anonymous_id: `v1-${i % 100}`, timestamp, optimization_id: o.id, variant: { headline: "b" } })) });
  await api("POST", "v2/ingest/rewards", { events: await times(40, (i) => ({ anonymous_id: `v1-${i}`, timestamp, name: "order" })) });
  await api("POST", `v2/models/${o.model_id}/train`, {});
  await says("today", /Needs attention\s+Page\s+Not decided: headline a leads per visit, but/);
  await says(`tests/${o.id}`, /0\.30 rewards in 1\.00 visits with headline a, and 0\.40 rewards in 4\.00 visits with headline b/, /per visitor another one may be best/, /“Rate” lies outside the expected range for headline a/);
  await click("End the test");
  await click("Train and end the test");
  await says("", /not shown to be best: the visitors of another variant return more often/, /still runs/);
});

state("a busier family does not replace the offers of Why?", async ({ page, api, says }) => {
  const [loans, news] = await times(2, async (i) => (await api("POST", "v1/algorithm-models", { key: `m${i}`, name: `M${i}`, family: `f${i}`, modelType: "contextual_bandit" })).id);
  const send = (modelId, name, offers, n) => api("POST", "v1/respond/bulk", { outcomes: Array.from({ length: n }, (_, i) => ({ customerId: `${name}${i}`, modelId, offerId: `${name}-${i % offers}`, attributes: { age: i }, outcome: "dismiss" })) });
  await send(loans, "loan", 2, 10);
  await send(news, "article", 12, 240);
  await says("customers/loan0", /Why\?/);
  await page.getByText("Why?").first().click();
  assert.doesNotMatch(await says("", /loan-1/), /article/);
});

state("opposite winners by context are a difference", async ({ page, api, says }) => {
  const o = await imported(api, "cmab", [[3, "a", 120, 80, "desk"], [3, "b", 120, 20, "desk"], [3, "a", 120, 20, "phone"], [3, "b", 120, 80, "phone"]]);
  await says("today", /To decide\s+Page\s+Each group of visitors has its winner/);
  assert.doesNotMatch(await says(`tests/${o.id}`, /the winner depends on device/, /device desk\t50\.0\s%\theadline a/), /no difference|Chance may explain/);
  const path = `v2/optimizations/${o.id}/results`, json = await api("GET", path);
  await page.route(`**/${path}*`, (r) => r.fulfill({ json }));
  const then = async (change, ...patterns) => { change(); await page.reload(); return says("", ...patterns); };
  const held = { ...(await api("GET", `v2/optimizations/${o.id}`)), holdout_percentage: 10 };
  await page.route(`**/v2/optimizations/${o.id}`, (r) => r.fulfill({ json: held }));
  await then(() => Object.assign(json.measured_lift, { lift_percent: 1, se: 9, p_value: 0.9 }), /Each group of visitors has its winner/, /not of the winner alone/);
  await then(() => (held.status = "completed"), /Ended: each group of visitors has its winner/);
  held.status = "live";
  await then(() => Object.assign(json.measured_lift, { lift_percent: -42, se: 3, p_value: 0 }), /Worse than the baseline by 42\.0\s% so far, but/, /Trying worse variants/);
  await then(() => Object.assign(json.winner, { warning: true, reason: "chance" }), /Trying worse variants can cost that much: compare/, /not of the winner alone/);
  await then(() => Object.assign(json.winner, { warning: true, reason: "late_rewards" }), /late rewards could change which is best/);
  await then(() => Object.assign(json.winner, { reason: "delays", slower_variant_number: 2 }), /slower rewards could change which is best/);
  await then(() => (json.winner.reason = "provisional"), /has a leader so far/, /Trying worse variants.*not of the winner alone/, /provisional: most visits are younger/, /still to come could change which is best/);
  await then(() => (json.variants[0].exposures += 2000), /It knew 480 of 2\s480 visits/);
  const day = (date, conversions) => ({ date, treated: { exposures: 200, conversions }, holdout: { exposures: 0 }, variants: [{ number: 1, exposures: 200, conversions }] });
  await then(() => (json.days = [day("2026-01-02", 0), day("2026-01-01", 40)]), /No reward for visits after 1 Jan/);
  await then(() => json.variants.forEach((v) => (v.conversions = 0)), /No reward has arrived/);
});

state("a factor without effect hides no difference", async ({ api, says }) => {
  const factor = (name, ...levels) => ({ name, dtype: "str", levels }), timestamp = new Date(Date.now() - 3 * 86400e3).toISOString();
  const o = await api("POST", "v2/optimizations", { name: "Page", model_type: "cmab", holdout_percentage: 0, training_data_config: {
    design_factors: [factor("headline", "a", "b"), factor("colour", "red", "green")], context_factors: [factor("device", "phone", "desk")],
    reward: { name: "order", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } });
  const events = await times(480, (i) => ({ anonymous_id: `v${i}`, timestamp, optimization_id: o.id, variant: { headline: "ab"[i % 2], colour: i & 2 ? "red" : "green" }, context: { device: i & 4 ? "phone" : "desk" } }));
  const orders = events.filter((e, i) => i >> 3 < ((e.variant.headline === "b") === (e.context.device === "phone") ? 45 : 10));
  await api("POST", "v2/ingest/exposures", { events });
  await api("POST", "v2/ingest/rewards", { events: orders.map(({ anonymous_id }) => ({ anonymous_id, timestamp, name: "order" })) });
  await api("POST", `v2/models/${o.model_id}/train`, {});
  assert.doesNotMatch(await says(`tests/${o.id}`, /the winner depends on device/, /device desk\t.*%\theadline a\n/, /device phone\t.*%\theadline b\n/), /no difference|Chance may explain/);
});

state("a context factor that nobody has, or that misleads a mab, needs somebody", async ({ api, says }) => {
  const o = await imported(api, "cmab", [[3, "a", 120, 20, "Phone"], [3, "b", 120, 80, "Phone"]]);
  await says("today", /Needs attention\s+Page\s+The context “device” is unknown for nearly all visitors/);
  assert.doesNotMatch(await says(`tests/${o.id}`, /Check the names and the levels/, /could have other winners/), /is best|It chooses by/);
  const mab = await imported(api, "mab", [[3, "a", 200, 120, "desk"], [3, "b", 20, 13, "desk"], [3, "a", 20, 2, "phone"], [3, "b", 200, 24, "phone"]]);
  assert.doesNotMatch(await says(`tests/${mab.id}`, /headline a leads, but had the better visitors/, /with the same device/), /is best/);
});

state("equal variants have no best one and no important factor", async ({ api, says }) => {
  const o = await api("POST", "v2/optimizations", { name: "Page", model_type: "mab", holdout_percentage: 0, training_data_config: {
    design_factors: ["headline", "button"].map((name) => ({ name, dtype: "str", levels: ["a", "b"] })), reward: { name: "order", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } });
  const timestamp = new Date(Date.now() - 3 * 86400e3).toISOString(); // without it, the pauses between requests are delays of rewards
  const visits = async (name, orders) => { // 100 of each variant
    const events = await times(400, (i) => ({ anonymous_id: name + i, timestamp, optimization_id: o.id, variant: { headline: "ab"[i % 2], button: "aabb"[i % 4] } }));
    await api("POST", "v2/ingest/exposures", { events });
    await api("POST", "v2/ingest/rewards", { events: events.filter((_, i) => i >> 2 < orders[i % 4]).map(({ anonymous_id }) => ({ anonymous_id, timestamp, name: "order" })) });
    await api("POST", `v2/models/${o.model_id}/train`, {});
  };
  await visits("first", [20, 24, 19, 22]);
  assert.doesNotMatch(await says(`tests/${o.id}`, /no difference between them is shown/), /What makes the difference|is best/);
  await visits("second", [20, 80, 20, 20]);
  await says("system");
  await says(`tests/${o.id}`, /headline b, button a is best/, /What makes the difference/);
});

state("a test ends in a family without a champion", async ({ api, says, click }) => {
  const [old, other] = await times(2, (i) => api("POST", "v1/algorithm-models", { key: `m${i}`, name: `M${i}`, family: "cards", modelType: "scorecard" }));
  const e = await api("POST", "v1/experiments", { key: "cards", name: "Cards", status: "active", championModelId: old.id, challengers: [{ modelId: other.id, trafficPct: 50 }] });
  await says("today", /Nothing\. No alert/);
  await says(`tests/${e.id}`);
  await click("End the test");
  await says("", /requests to the family get an error/);
  await click("End it all the same");
  await says("", /Ended with too few/);
  await says("today", /Critical\s+cards\s+Its test has ended and it has no champion/);
});

state("a tie of the best variants is not 'no difference'", async ({ page, api, says }) => {
  const o = await optimization(api, "numeric", 50), path = `v2/optimizations/${o.id}/results`;
  await api("POST", `v2/models/${o.model_id}/train`, {});
  const json = await api("GET", path);
  Object.assign(json.measured_lift, { lift_percent: 1, se: 10, p_value: 0.9 });
  json.winner = { variant_number: 2, prob_best: 0.5, warning: true, reason: "chance" };
  json.variants.forEach((v, i) => Object.assign(v, { expected_reward_lo: i ? 44 : 24, expected_reward_mean: i ? 45 : 25, expected_reward_hi: i ? 46 : 26 }));
  await page.route(`**/${path}*`, (r) => r.fulfill({ json }));
  assert.doesNotMatch(await says(`tests/${o.id}`, /The variants differ, but none is surely best/, /led with 44.*the baseline had 24/, /not of the winner alone/), /no difference/i);
});

state("money is no percentage, and the verdict follows its interval", async ({ page, api, says }) => {
  const o = await optimization(api, "numeric", 50), path = `v2/optimizations/${o.id}/results`;
  await api("POST", `v2/models/${o.model_id}/train`, {});
  const json = await api("GET", path);
  Object.assign(json.measured_lift, { lift_percent: 25, se: 10, ci_lower: 5.4, ci_upper: 44.6, p_value: 0.0124 });
  Object.assign(json.winner, { warning: true, reason: "chance" }); // b and c are equal
  json.days = [-5, 30].map((mean, i) => ({ date: `2026-01-0${2 - i}`, treated: { exposures: 100, conversions: 100 * mean }, holdout: { exposures: 100, conversions: 1000 }, variants: [] }));
  await page.route(`**/${path}*`, (r) => r.fulfill({ json }));
  assert.doesNotMatch(await says(`tests/${o.id}`, /The variants differ, but none is surely best/, /−3\.9 to \+62\.6\s% \(99\.9/, /Reward per visit\t/, /Reward per visit by day/, /−5\.00/), /\d{4}(\.\d)?\s%/);
  await says("tests", /The variants differ/);
  json.variants.forEach((v) => Object.assign(v, { expected_reward_lo: 0, expected_reward_mean: 30, expected_reward_hi: 60 }));
  await page.reload();
  await says("tests", /No difference shown yet/);
  Object.assign(json.measured_lift, { lift_percent: 4186, se: 4275, p_value: 0.0002 }); // 30 % against 1 of 143
  await says(`tests/${o.id}`, /Better than the baseline/);
  json.late_rewards = { treated: 5, holdout: 90, warning: true };
  await page.reload();
  await says("", /but late rewards could change that/, /90 of the held out came after the conversion window/);
  json.early_rewards = { count: 40, warning: true };
  await page.reload();
  await says("", /many rewards seem to have a wrong time/, /40 rewards came before/, /A clock seems wrong/);
  json.reading = { warnings: ["r.csv: no reward is credited to an exposure"] };
  await page.reload();
  await says("", /the warehouse may be misread/, /r\.csv: no reward is credited/);
  Object.assign(json.measured_lift, { lift_percent: null, se: null, p_value: null, reason: "holdout_not_positive" });
  await page.reload();
  await says("", /held out brought nothing/);
  await api("DELETE", `v2/models/${o.model_id}`);
  await says("today", /It serves nothing/);
  await api("PATCH", `v2/optimizations/${o.id}`, { status: "archived" });
  await says("tests", /Page\tArchived.*\toptimization\tarchived/);
});

/** A running test of scorecards with these rates in percent; the first is the champion. */
async function experiment(api, rates, answers, values = [], startedAt, promoted = true, modelType = "scorecard") {
  const ids = [];
  for (const name of Object.keys(rates)) {
    const { id } = await api("POST", "v1/algorithm-models", { key: name.toLowerCase(), name, family: "cards", modelType: name === "Bandit" ? "thompson_bandit" : modelType });
    for (const status of ids.length || !promoted ? ["challenger"] : ["challenger", "champion"]) await api("POST", `v1/models/${id}/registry`, { status });
    ids.push(id);
  }
  const e = await api("POST", "v1/experiments", { key: "cards", name: "Cards", status: "active", startedAt, championModelId: ids[0], challengers: ids.slice(1).map((modelId) => ({ modelId, trafficPct: 33.33 })) });
  for (const [k, rate] of Object.values(rates).entries()) {
    if (answers) await api("POST", "v1/respond/bulk", { outcomes: await times(answers, (i) => ({ customerId: `c${k}-${i}`, offerId: `offer-${k}`, modelId: ids[k], outcome: i % 100 < rate ? "accept" : "dismiss", conversionValue: values[k] })) });
  }
  return { ids, id: e.id };
}

state("answers that are lost in a sale make no winner, and a winner with more answers says so", async ({ page, api, says }) => {
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString(), { id, ids } = await experiment(api, { Old: 0, New: 0 }, 0, [], ago(5));
  const answer = async (k, day, n, rate) => api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `c${k}-${day}-${i}`, modelId: ids[k], timestamp: ago(day), outcome: i % 100 < rate ? "accept" : "dismiss" })) });
  await Promise.all([answer(0, 4, 800, 8), answer(1, 4, 400, 8), answer(1, 3, 400, 50)]); // the champion has two thirds of the customers
  await page.reload();
  await says("today", /Cards\s+Not decided: Old lacks answers on/);
  assert.doesNotMatch(await says(`tests/${id}`, /New had 400 answers then, and Old 0\./), /is better|Make New/);
  await Promise.all([answer(0, 2, 800, 8), answer(1, 2, 400, 50)]);
  await page.reload();
  await says("", /New is better/, /more than its share of the answers/, /A click is a yes/);
});

state("a lead that has faded makes no winner", async ({ page, api, says }) => {
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString(), { id, ids } = await experiment(api, { Old: 0, New: 0 }, 0, [], ago(6));
  const answer = async (k, day, n, rate) => api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `c${k}-${day}-${i}`, modelId: ids[k], timestamp: ago(day), outcome: i % 100 < rate ? "accept" : "dismiss" })) });
  await Promise.all([4, 3, 2, 1].flatMap((day) => [answer(0, day, 800, 10), answer(1, day, 400, day === 4 ? 50 : 10)]));
  await page.reload();
  assert.doesNotMatch(await says(`tests/${id}`, /Not decided: the lead of New has faded/, /At first New had 50/), /is better|Make New/);
});

state("the winner of an ended test waits until it is the champion", async ({ page, api, says }) => {
  const { id, ids } = await experiment(api, { Old: 10, New: 40 }, 300);
  await api("PUT", `v1/experiments/${id}`, { status: "completed" });
  await page.reload();
  await says("today", /To decide\s+Cards\s+It has ended and Old is still the champion, so nobody gets the winner\. New is better/);
  await api("POST", `v1/models/${ids[1]}/registry`, { status: "champion" });
  await page.reload();
  await says("today", /Nothing\. No alert is due/);
});

state("a test names the decisions that an endpoint did not make", async ({ page, api, says }) => {
  const { id } = await experiment(api, { Old: 10, New: 40 }, 300), json = await api("GET", `v1/experiments/${id}/results?by=day`);
  json.variants[0].endpoint = { decisions: 300, degraded: 250 };
  Object.assign(json.variants[1], { degradedWarning: true, anytime: { lower: -0.1, upper: 0.7, pValue: 1, conclusive: false } });
  await page.route(`**/${id}/results*`, (r) => r.fulfill({ json }));
  const text = await says(`tests/${id}`, /Not decided: an endpoint gave no usable score/, /250 of 300 decisions of Old/, /no, an endpoint failed/);
  assert.doesNotMatch(text, /Make New the champion/);
});

state("a test says that a challenger was paused", async ({ page, api, says }) => {
  const { id } = await experiment(api, { Old: 10, New: 11 }, 300), json = await api("GET", `v1/experiments/${id}/results?by=day`);
  Object.assign(json.variants[1], { replaced: 250, replacedWarning: true });
  await page.route(`**/${id}/results*`, (r) => r.fulfill({ json }));
  await says(`tests/${id}`, /Not decided: New could not answer/, /in 250 decisions/);
});

state("a young test waits for slow yeses", async ({ page, api, says }) => {
  const { id } = await experiment(api, { Old: 10, New: 40 }, 300), json = await api("GET", `v1/experiments/${id}/results?by=day`);
  Object.assign(json.variants[1], { earlyUntil: "2030-01-01T00:00:00.000Z", anytime: { lower: -0.1, upper: 0.7, pValue: 1, conclusive: false } });
  await page.route(`**/${id}/results*`, (r) => r.fulfill({ json }));
  const text = await says(`tests/${id}`, /Not decided: yeses may still come/, /Let the test run/, /no, yeses may still come/);
  assert.doesNotMatch(text, /Make New the champion/);
});

state("a test shows its uncounted values", async ({ page, api, says }) => {
  const { id } = await experiment(api, { Old: 10, New: 40 }, 300), json = await api("GET", `v1/experiments/${id}/results?by=day`);
  json.variants[0].value = { mean: 10, uplift: 0, uncounted: { sum: 0, mean: 10, warning: false } };
  json.variants[1].value = { mean: 40, uplift: 30, anytime: { lower: -9, upper: 40, pValue: 1, conclusive: false }, uncounted: { sum: -9900, mean: 7, warning: true } };
  await page.route(`**/${id}/results*`, (r) => r.fulfill({ json }));
  const text = await says(`tests/${id}`, /New is accepted more; uncounted values put what it earns in doubt/, /it is 7\S* against 10/, /7\S* with uncounted/);
  assert.doesNotMatch(text, /Make New the champion/);
});

state("a bandit that learns from its rival is named from the start", async ({ api, says }) => {
  const { id } = await experiment(api, { Bandit: 0, New: 0 }, 0);
  await says(`tests/${id}`, /Not decided yet/, /modelIdOnly of Bandit/);
});

state("a bandit that learns from its rival has not lost", async ({ api, says }) => {
  const { id } = await experiment(api, { Bandit: 10, New: 40 }, 300);
  const text = await says(`tests/${id}`, /New is ahead, but the test may be unfair to Bandit/, /modelIdOnly of Bandit/, /the bandit may be misled/);
  assert.doesNotMatch(text, /you may stop|Make New the champion/);
});

state("a harmful challenger next to an equal one needs somebody", async ({ page, api, says }) => {
  const { id, ids } = await experiment(api, { Old: 25, Bad: 5, Same: 25 }, 700);
  await api("POST", "v1/respond", { customerId: "one", offerId: "rare", outcome: "dismiss" });
  await says("today", /Bad is worse than the champion/, /same customers answer again/);
  assert.equal(await page.locator(".beyond").count(), 1, "a range beyond the scale has an arrow");
  await says(`tests/${id}`, /Same is not decided/, /yes, worse/);
  await says(`models/${ids[1]}`, /Bad is worse than the champion in its test\n/, /From the test “Cards”/);
  await says(`models/${ids[2]}`, /Same is fine/);
});

state("a model with one score for all is not fine", async ({ page, api, says }) => {
  const { ids } = await experiment(api, { Old: 25, Same: 25 }, 100);
  const path = `v1/algorithm-models/${ids[0]}/monitoring`, json = await api("GET", path);
  Object.assign(json.total, { auc: 0.5, calibration: [{ from: 0.5, to: 0.6, samples: 4, positives: 2, meanScore: 0.5, rate: 0.5 }] });
  await page.route(`**/${path}*`, (r) => r.fulfill({ json }));
  await says(`models/${ids[0]}`, /Old gives everybody about the same score/, /too few answers to say/);
});

state("each of five variants has a line", async ({ page, api, says }) => {
  const ids = await times(5, async (i) => (await api("POST", "v1/algorithm-models", { key: `m${i}`, name: `M${i}`, family: "cards", modelType: "scorecard" })).id);
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString();
  const e = await api("POST", "v1/experiments", { key: "cards", name: "Cards", status: "active", startedAt: ago(3), championModelId: ids[0], challengers: ids.slice(1).map((modelId) => ({ modelId, trafficPct: 25 })) });
  await api("POST", "v1/respond/bulk", { outcomes: await times(100, (i) => ({ customerId: `c${i}`, modelId: ids[i % 5], outcome: i < 10 * (1 + i % 5) ? "accept" : "dismiss", timestamp: ago(1 + i % 2) })) });
  await says(`tests/${e.id}`, /Accepted by day/);
  const strokes = await page.locator(".stroke").evaluateAll((all) => all.map((e) => getComputedStyle(e)).filter((s) => s.stroke !== "none").map((s) => s.stroke + s.strokeDasharray));
  assert.equal(new Set(strokes).size, 5);
});

state("a test has no winner where rate and value disagree", async ({ api, says }) => {
  const { id, ids } = await experiment(api, { Old: 30, Dear: 12, Cheap: 60 }, 700, [10, 100, 1]);
  await api("PUT", `v1/experiments/${id}`, { autoPromote: true });
  await api("POST", "v1/respond/bulk", { outcomes: await times(100, () => ({ customerId: "heavy", modelId: ids[2], outcome: "dismiss" })) });
  const text = await says(`tests/${id}`, /Dear earns more, but is accepted less/, /earns 12\.00 against the champion's 3\.00/, /Cheap earns less, but is accepted more/, /Value to champion/);
  assert.match(text, /becomes the champion by itself from \d+ \w+ on[^]*\+\d+ left out[^]*Answers are left out/);
  assert.match(text, /Dear is not promoted by itself: its rate is lower[^]*Cheap is not promoted by itself: its rate is higher, but it is not shown to earn more/);
  assert.doesNotMatch(text, /you may stop|better|worse|Make \w+ the champion/);
  await says("today", /Dear earns more/);
});

state("of several winners the one that earns most is offered, also after the end", async ({ api, says, click }) => {
  const { id } = await experiment(api, { Old: 10, Often: 60, Rich: 40 }, 400, [10, 10, 30]);
  await api("PUT", `v1/experiments/${id}`, { status: "paused" });
  await says("today", /To decide\s+Cards\s+It is paused, so everybody gets the champion\. Rich is better/);
  await says(`tests/${id}`, /paused now/, /Rich is better, and you may stop/, /Often is better than the champion too \(60\.0\s% accepted, earns 6\.00\)/, /Make Rich the champion/);
  await click("End the test");
  await says("", /Ending does not make Rich the champion/);
  await click("End the test");
  await says("", /Rich is better\n/, /Old is still the champion/, /Make Rich the champion/);
});

state("a challenger that only earns more needs somebody, and a promotion shows its test", async ({ page, api, says, click }) => {
  const { ids } = await experiment(api, { Old: 30, Dear: 30 }, 400, [10, 40]);
  await page.reload();
  await says("today", /To decide\s+Cards\s+Dear earns more; its rate is not decided/);
  await says(`models/${ids[1]}`);
  await click("Make champion");
  await says("", /Last 14 days[^]*Dear earns more/, /Last 14 days[^]*earns 12\.00 against the champion's 3\.00/);
});

state("no challenger wins next to one that earns more", async ({ api, says, click }) => {
  const { id } = await experiment(api, { Old: 30, Often: 70, Dear: 30 }, 400, [10, 10, 60]);
  assert.doesNotMatch(await says(`tests/${id}`, /Dear has earned most/, /Dear: 30\.0\s% accepted, earns 18\.00\. Often: 70\.0\s% accepted, earns 7\.00/), /Make Often the champion|you may stop/);
  await click("End the test");
  await says("", /A challenger earns more, and ending does not/);
});

state("a channel that loses its yeses needs somebody", async ({ page, api, says }) => {
  for (const [channelId, n, rate, ago] of [["app", 500, 20, 4], ["web", 1000, 20, 4], ["app", 300, 0, 0], ["web", 900, 20, 0]]) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `${channelId}-${ago}-${i}`, offerId: "card", channelId, outcome: i % 100 < rate ? "accept" : "dismiss", timestamp: new Date(Date.now() - ago * 86400e3).toISOString() })) });
  }
  await page.reload();
  await says("today", /Needs attention\s+The channel app\s+Since yesterday 0\.0\s% of 300 were a yes, before it was 20\.0/);
});

state("an offer that fell in the last days does not stand out", async ({ page, api, says }) => {
  const answers = (offerId, n, rate, ago) => times(n, (i) => ({ customerId: `${offerId}-${ago}-${i}`, offerId, outcome: i % 100 < rate ? "accept" : "dismiss", timestamp: new Date(Date.now() - ago * 86400e3).toISOString() }));
  for (const of of [["star", 300, 40, 4], ["star", 100, 0, 0], ["gone", 300, 60, 4], ["plain", 1000, 10, 4], ["plain", 1000, 17, 0]]) await api("POST", "v1/respond/bulk", { outcomes: await answers(...of) });
  await page.reload();
  const text = await says("today", /Needs attention\s+[Ss]tar\s+Since yesterday 0\.0\s% of 100 were a yes, before it was 40\.0/, /star fell to 0\.0\s% since yesterday/);
  assert.doesNotMatch(text, /star stands out|plain fell|gone stands out/);
  assert.match(text, /\nplain\s[^]*\ngone no answer since yesterday/);
});

state("a fall of nine days ago is not dated yesterday", async ({ page, api, says }) => {
  for (const [ago, rate] of [[11, 25], [8, 0], [4, 0], [0, 0]]) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(600, (i) => ({ customerId: `${ago}-${i}`, offerId: i < 300 ? "loan" : "card", outcome: i % 100 < (i < 300 ? rate : 12) ? "accept" : "dismiss", timestamp: new Date(Date.now() - ago * 86400e3).toISOString() })) });
  }
  await page.reload();
  await says("today", /the fall began before yesterday/, /loan fell to 0\.0\s%, and was low before yesterday too/);
});

state("a challenger without answers is named", async ({ page, api, says }) => {
  const { id } = await experiment(api, { Old: 30, Dead: 30 }, 400);
  await page.route(`**/experiments/${id}/results*`, async (route) => {
    const json = await (await route.fetch()).json();
    Object.assign(json.variants.find((v) => v.variant !== "__champion__"), { samples: 0, positives: 0, open: 0, insufficientData: true });
    await route.fulfill({ json: { ...json, answers: { ...json.answers, warning: true } } });
  });
  await says(`tests/${id}`, /Not decided: Dead has no answers/);
});

state("a sale that is over is not said to last", async ({ page, api, says }) => {
  for (const [ago, every] of [[9, 10], [6, 10], [3, 2], [1, 10]]) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(500, (i) => ({ customerId: `${ago}-${i}`, offerId: "a", outcome: i % every ? "dismiss" : "accept", timestamp: new Date(Date.now() - ago * 86400e3).toISOString() })) });
  }
  await page.reload();
  await says("today", /For a while from \d+ \w+ it was 50\.0\s%, before it was 10\.0\s%\. Since \d+ \w+ it is 10\.0/);
});

state("all offers lose their yeses, and no two of them are blamed alone", async ({ page, api, says }) => {
  for (const [n, every, ago] of [[1000, 10, 3], [150, 30, 1], [150, 30, 0]]) {
    for (const offerId of "abcd") await api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `${offerId}-${ago}-${i}`, offerId, outcome: i % every ? "dismiss" : "accept", timestamp: new Date(Date.now() - ago * 86400e3).toISOString() })) });
  }
  await page.reload();
  await says("today", /Needs attention\s+All offers\s+Since yesterday 3\.3\s% of 1\s200 were a yes, before it was 10\.0/, /to 3\.3\s%\. Other offers fell too\./);
});

state("an offer with slow yeses that is shown less does not stand out", async ({ page, api, says }) => {
  for (let ago = 13; ago >= 0; ago--) {
    const at = (days) => new Date(Date.now() - days * 86400e3).toISOString();
    const outcomes = [["cut", ago > 6 ? 400 : 40], ["steady", 400]].flatMap(([offerId, n]) => Array.from({ length: n }, (_, i) => {
      const id = `${offerId}-${ago}-${i}`, o = { customerId: id, decisionId: id, offerId }, delay = i % 20 ? 2.5 : 0;
      return [{ ...o, outcome: "impression", timestamp: at(ago) }, ...(i % 10 || delay > ago ? [] : [{ ...o, outcome: "accept", timestamp: at(ago - delay) }])];
    }).flat());
    await api("POST", "v1/respond/bulk", { outcomes });
  }
  await page.reload();
  assert.doesNotMatch(await says("today", /of 3\s080 impressions were a yes/, /Yeses take time/, /no offer stands out/), /fell|rose|Needs attention/);
});

state("an offer whose noes get lost does not stand out", async ({ page, api, says }) => {
  const answers = (offerId, n, rate, ago) => times(n, (i) => ({ customerId: `${offerId}-${ago}-${i}`, offerId, outcome: i % 100 < rate ? "accept" : "dismiss", timestamp: new Date(Date.now() - ago * 86400e3).toISOString() }));
  for (const of of [["loan", 200, 10, 4], ["loan", 50, 100, 0], ["card", 500, 12, 4], ["card", 500, 12, 0]]) await api("POST", "v1/respond/bulk", { outcomes: await answers(...of) });
  await page.reload();
  const text = await says("today", /Needs attention\s+[Ll]oan\s+Since yesterday 100\.0\s% of 50 were a yes, before it was 10\.0\s%\. Check that its noes/, /loan rose to 100\.0\s% since yesterday/);
  assert.doesNotMatch(text, /loan stands out|shown seldom/);
});

state("an offer that is better in each channel is first, and values are compared", async ({ page, api, says, click }) => {
  for (const [offerId, channelId, n, rate] of [["good", "web", 900, 10], ["good", "branch", 100, 50], ["poor", "web", 900, 2], ["poor", "branch", 900, 30], ["lucky", "branch", 900, 31]]) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `${offerId}-${channelId}-${i}`, offerId, channelId, outcome: i % 100 < rate ? (i ? "accept" : "convert") : "dismiss" })) });
  }
  await page.reload();
  const text = await says("today", /What works/, /same customers answer again/);
  assert.match(text, /good stands out above the average of its channels[^]*\ngood\s+branch 50\.0\s% of 100\s+web 10\.0\s% of 900[^]*\nlucky\s[^]*\npoor\s/);
  assert.match(text, /an offer with fewer yeses may earn more/);
  await says("", /“convert” and “accept” count the same/);
  await click("Compare by value");
  await says("", /not the price of a purchase/);
  await page.getByLabel("Value of a yes to poor").fill("50,00");
  await says("", /as shown 800\.00/, /web 2\.0\s% of 900, earns 100\.00/);
  await page.setViewportSize({ width: 390, height: 800 });
  await says("");
});

state("a mailing does not put the worst offer first, nor does it make the best earn less", async ({ page, api, says, click }) => {
  const rows = [...[0, 1, 3].flatMap((ago) => [["best", "web", 200, 24, ago], ["fair", "web", 200, 16, ago], ["poor", "web", 200, 8, ago]]), ["poor", "mail", 1000, 1, 3], ["best", "mail", 1000, 3, 3]], now = Date.now();
  for (const [offerId, channelId, n, rate, ago] of rows) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `${offerId}-${channelId}-${ago}-${i}`, offerId, channelId, outcome: i % 100 < rate ? "accept" : "dismiss", timestamp: new Date(now - ago * 86400e3).toISOString() })) });
  }
  await page.reload();
  await says("today", /best stands out above the average of its channels[^]*\nbest\s[^]*\nfair\s[^]*\npoor\s/);
  await click("Compare by value");
  for (const name of ["best", "fair"]) await page.getByLabel(`Value of a yes to ${name}`).fill("10");
  await says("", /\s12\d\.\d\d\s+as shown 108\.75/, /\s8\d\.\d\d\s+a guess for mail\s+as shown 160\.00/);
});

state("an offer that suits one channel does not stand out, and earns less at the mix of the shop", async ({ page, api, says, click }) => {
  for (const [offerId, channelId, n, rate] of [["gold", "app", 300, 50], ["gold", "web", 100, 1], ["basic", "app", 300, 20], ["basic", "web", 900, 20]]) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `${offerId}-${channelId}-${i}`, offerId, channelId, outcome: i % 100 < rate ? "accept" : "dismiss" })) });
  }
  await page.reload();
  assert.doesNotMatch(await says("today", /no offer stands out: gold is better than basic in app and basic is better than gold in web/), /gold stands out/);
  await click("Compare by value");
  for (const name of ["gold", "basic"]) await page.getByLabel(`Value of a yes to ${name}`).fill("1");
  await says("", /\s19\.[34]\d\s+as shown 37\.75/, /\s(19\.9|20\.0)\d\s+as shown 20\.00/);
});

state("no offer stands out by the channel of the checkout", async ({ page, api, says }) => {
  for (const [offerId, channelId, n, rate] of [["shoes", "web", 600, 10], ["shoes", "app", 300, 20], ["hats", "web", 100, 5], ["hats", "app", 800, 10]]) {
    const of = (i) => ({ customerId: `${offerId}-${channelId}-${i}`, offerId }), all = Array.from({ length: n }, (_, i) => i);
    await api("POST", "v1/respond/bulk", { outcomes: [...all.map((i) => ({ ...of(i), channelId, outcome: "impression" })), ...all.filter((i) => i % 100 < rate).map((i) => ({ ...of(i), channelId: "web", outcome: "convert" }))] });
  }
  await page.reload();
  await says("today", /no offer stands out[^]*No yes is recorded in app\.[^]*\nshoes\s[^]*\nhats\s/);
});

state("channels without impressions, good days and new offers mislead nobody", async ({ page, api, says }) => {
  const now = Date.now(), rows = [["fresh", 300, 2, 0], ["peak", 100, 18, 8], ["peak", 500, 29, 0], ...["card", "loan"].flatMap((id) => [[id, 100, 20, 8], [id, 500, 10, 4], [id, 200, id === "card" ? 32 : 30, 0]]), ...[..."abcde"].map((id) => [id, 1, 0, 8])];
  // The web has impressions and yeses, the call centre yeses and noes.
  const outcomes = rows.flatMap(([offerId, n, rate, ago]) => Array.from({ length: n }).flatMap((_, i) => {
    const of = (outcome) => ({ customerId: `${offerId}-${ago}-${i}`, offerId, channelId: i % 2 ? "web" : "call", outcome, timestamp: new Date(now - ago * 86400e3).toISOString() });
    return [...(i % 2 ? ["impression"] : []), ...(i % 100 < rate ? ["accept"] : i % 2 ? [] : ["dismiss"])].map(of);
  }));
  for (let i = 0; i < outcomes.length; i += 1000) await api("POST", "v1/respond/bulk", { outcomes: outcomes.slice(i, i + 1000) });
  await page.reload();
  const text = await says("today", /same customers answer again/);
  assert.match(text, /^17\.0\s% of 2\s200 impressions and answers were a yes\n[^]*Without the new offer fresh, whose answers may still come, it is 19\.4\s%/);
  assert.match(text, /no offer stands out[^]*\ncard\s[^]*\d+ answers, 700 shown\s+16\.3\s%[^]*\npeak\s/);
  assert.match(text, /fresh new since \d+ \w+, answers may still come/);
  await page.setViewportSize({ width: 390, height: 800 });
  assert.ok(await page.getByLabel("Order").evaluate((menu) => menu.getBoundingClientRect().right <= 390), "the menu fits a phone");
  assert.equal(await page.locator("svg.interval.more, svg.interval.less").count(), 0);
});

state("an offer whose noes were lost some days ago does not stand out", async ({ page, api, says }) => {
  const answers = (offerId, n, rate, ago) => times(n, (i) => ({ customerId: `${offerId}-${ago}-${i}`, offerId, outcome: i % 100 < rate ? "accept" : "dismiss", timestamp: new Date(Date.now() - ago * 86400e3).toISOString() }));
  for (const of of [["loan", 200, 10, 5], ["loan", 60, 100, 3], ["loan", 200, 10, 0], ["card", 500, 12, 4], ["card", 500, 12, 0]]) await api("POST", "v1/respond/bulk", { outcomes: await answers(...of) });
  await page.reload();
  const text = await says("today", /same customers answer again/);
  assert.match(text, /loan may be too high: 100\.0\s% were a yes on \d+ \w+, as if noes or impressions got lost/);
  assert.doesNotMatch(text, /loan stands out/);
});

state("a test may not be stopped when one variant gets no yes any more", async ({ page, api, says }) => {
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString(), { id, ids } = await experiment(api, { Old: 0, New: 0 }, 1, [], ago(5));
  for (const [days, rates] of [[3, [30, 30]], [1, [0, 30]]]) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(900, (i) => {
      const k = Number(i >= 600);
      return { customerId: `c${days}-${i}`, offerId: "card", modelId: ids[k], outcome: i % 100 < rates[k] ? "accept" : "dismiss", timestamp: ago(days) };
    }) });
  }
  await page.reload();
  assert.doesNotMatch(await says(`tests/${id}`, /Points to champion/), /you may stop|Make New the champion|judge by the whole/);
  for (const path of ["", "today"]) await says(path, /Not decided: Old has had no yes since/);
});

state("a test without answers for days says so", async ({ api, says }) => {
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString(), { id, ids } = await experiment(api, { Old: 0, Same: 0, Third: 0 }, 0, [], ago(6));
  await says(`tests/${id}`, /Not decided: no answer since/, /ask for the assignment first/);
  await api("POST", "v1/respond/bulk", { outcomes: await times(30, (i) => ({ customerId: `c${i}`, offerId: "card", modelId: ids[i % 3], outcome: "dismiss", timestamp: ago(4) })) });
  assert.doesNotMatch(await says(`tests/${id}`, /Not decided: no answer since/), /Let it run/);
  await says("today", /Not decided: no answer since/);
});

state("a variant does not earn more because the other sends no values", async ({ api, says }) => {
  const { id } = await experiment(api, { Old: 10, New: 30, Same: 10 }, 700, [undefined, 20, 20]);
  assert.doesNotMatch(await says(`tests/${id}`, /No yes of Old has a value/, /New is accepted more/), /earns more|you may stop|Let it run|champion's 0/);
});

state("a loser is named in the list of models and in its dialog", async ({ page, api, says, click }) => {
  const { ids } = await experiment(api, { Old: 20, Bad: 5, Good: 40 }, 700);
  await says("models", /Bad\s.*is worse than the champion in its test/, /1 of 3 models needs attention/);
  await says(`models/${ids[1]}`);
  await click("Make champion");
  await says("", /Last 14 days/);
  assert.match(await page.getByRole("dialog").innerText(), /the champion\?\s+Bad is worse than the champion in its test\.[^]*Good is better/);
});

state("a winner of another family, or one that was reset, says why it has no button", async ({ page, api, says, click }) => {
  const { id, ids } = await experiment(api, { Old: 20, New: 40, Same: 20 }, 700, [], undefined, true, "bayesian");
  await api("PUT", `v1/algorithm-models/${ids[1]}`, { family: "loans" });
  assert.doesNotMatch(await says("today", /New is better/), /Choose one/);
  await says(`models/${ids[0]}`, /From the test “Cards”: New is better/);
  await says(`tests/${id}`, /New is better/, /New is of the family loans, so it cannot become the champion of cards/);
  await api("PUT", `v1/algorithm-models/${ids[1]}`, { family: "cards" });
  await page.reload();
  await says("", /Make New the champion/);
  await api("POST", `v1/algorithm-models/${ids[1]}/reset-learning`);
  await page.reload();
  assert.doesNotMatch(await says("", /Not decided: New was reset or replaced/), /you may stop|Make New the champion/);
  await says(`models/${ids[1]}`);
  await click("Make champion");
  await says("", /New was reset or replaced on \d+ \w+, after most answers of its test\./);
  await api("PUT", `v1/algorithm-models/${ids[0]}`, { modelState: {} });
  await page.reload();
  await says(`tests/${id}`, /Not decided: the champion was reset or replaced/);
});

state("a winner that is paused says so", async ({ api, says }) => {
  const { ids } = await experiment(api, { Old: 20, New: 40, Same: 20 }, 700);
  await api("PUT", `v1/algorithm-models/${ids[1]}`, { status: "paused" });
  await says("today", /New is better, and you may stop\. But New is paused/);
});

state("a test without noes says that impressions do not count", async ({ api, says }) => {
  const { id } = await experiment(api, { Old: 100, New: 100, Same: 100 }, 30);
  await says(`tests/${id}`, /Not decided: no answer was a no[^]*Impressions do not count/);
});

state("a test has no loser where late answers could change that", async ({ api, says }) => {
  const { id, ids } = await experiment(api, { Old: 30, Slow: 5, Same: 30 }, 700, [], new Date(Date.now() - 86400e3).toISOString());
  // A value that follows the label of a decision that no node remembers is late.
  for (const [outcome, conversionValue] of [["dismiss"], ["accept", 10]]) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(200, (i) => ({ decisionId: `d${i}`, customerId: `late-${i}`, modelId: ids[1], outcome, conversionValue })) });
  }
  const text = await says(`tests/${id}`, /Not decided: late answers could change the result/, /matter for Slow/, /no, late answers could change it/, /value 2\.22/);
  assert.doesNotMatch(text, /you may stop|worse/);
});

state("paused models need somebody, and few answers show nothing", async ({ api, says, click }) => {
  const { id, ids } = await experiment(api, { Old: 1, New: 20, Third: 1 }, 20);
  for (const model of ids.slice(0, 2)) await api("PUT", `v1/algorithm-models/${model}`, { status: "paused" });
  await says("today", /The champion of cards is paused/, /That spoils the test/);
  await says("models", /1 of 3 models needs attention/);
  await says(`tests/${id}`, /Old is paused, so its customers get an error/, /New is paused, so its customers get the champion/);
  await says(`models/${ids[1]}`);
  await click("Make champion");
  await says("", /New is paused\. While it is, requests to the family would get an error/);
  await click("Cancel");
  await api("PUT", `v1/experiments/${id}`, { status: "completed" });
  await says(`tests/${id}`, /Ended with too few answers/);
});

state("the champion of a test stands in for a family's that was never promoted", async ({ page, api, says, click }) => {
  const { ids: [old, cheap] } = await experiment(api, { Old: 30, Cheap: 60, Same: 30 }, 400, [10, 1, 10], undefined, false);
  await says(`models/${cheap}`, /Cheap in its test earns less/);
  await click("Make champion");
  await says("", /The test “Cards” ends/, /Old\t400\t[^]*Cheap earns less, but is accepted more/);
  await click("Cancel");
  await click("Pause");
  await says("", /It takes part in “Cards”, so this spoils the test/);
  await click("Cancel");
  await says(`models/${old}`);
  await click("Pause");
  await says("", /It is the champion of cards\. Until somebody resumes it, requests to the family get an error/);
  await click("Pause Old");
  await says("", /Old is paused/);
  await says("models", /1 of 3 models needs attention/);
  await says("today", /Critical\s+Old\s+The champion of cards is paused/);
});

state("the winner of an ended test is offered to a family without a champion", async ({ api, says, click }) => {
  const { id, ids } = await experiment(api, { Old: 60, Bad: 10, Worse: 5 }, 200, [], undefined, false);
  await api("PUT", `v1/experiments/${id}`, { status: "completed" });
  await says(`models/${ids[1]}`, /Bad lost its last test/);
  await says(`tests/${id}`, /cards has no champion: requests to the family get an error/);
  await click("Make Old the champion");
  await says("", /From the test “Cards”: Old is better/);
});

const promote = (api, id) => api("POST", `v1/models/${id}/registry`, { status: "champion", bypassRollbackGuard: true });

state("a loser that was promoted needs somebody, until it is tested again", async ({ page, api, says }) => {
  const { id, ids: [old, bad] } = await experiment(api, { Old: 20, Bad: 5, Good: 40 }, 700);
  await promote(api, bad);
  await says(`models/${bad}`, /Bad lost its last test\n/, /From the test “Cards”: Good is better/);
  await says("models", /1 of 3 models needs attention/, /Bad\s.*Needs attention lost its last test/);
  await says("today", /Needs attention\s+Cards\s+Bad is the champion, although it lost this test/);
  await says(`tests/${id}`, /Bad is the champion, although it lost this test/, /Make Good the champion/);
  await api("POST", "v1/experiments", { key: "again", name: "Again", status: "active", championModelId: bad, challengers: [{ modelId: old, trafficPct: 50 }] });
  await page.reload();
  await says("today", /Nothing\. No alert is due/);
});

state("a champion that has lost needs nobody when the winner is gone", async ({ page, api, says }) => {
  const { id, ids: [old, good] } = await experiment(api, { Old: 20, Good: 40, Same: 20 }, 700);
  await says(`models/${old}`, /Old is worse than a challenger in its test\n/);
  await api("PUT", `v1/experiments/${id}`, { status: "completed" });
  const json = await api("GET", "v1/experiments");
  json.data[0].endedAt = new Date(Date.now() - 30 * 86400e3).toISOString();
  await page.route("**/v1/experiments?*", (r) => r.fulfill({ json }));
  await page.reload();
  await says("today", /Old is still the champion, so nobody gets the winner/);
  await api("DELETE", `v1/algorithm-models/${good}`);
  await page.reload();
  await says("today", /Nothing\. No alert is due/);
  await says(`models/${old}`, /Old is fine/);
});

state("a former champion's lost test is on its page and in its dialog", async ({ page, api, says, click }) => {
  const { ids: [old, good] } = await experiment(api, { Old: 20, Good: 40, Same: 20 }, 700);
  const { id: other } = await api("POST", "v1/algorithm-models", { key: "other", name: "Other", family: "cards", modelType: "scorecard" });
  await api("POST", `v1/models/${other}/registry`, { status: "challenger" });
  await promote(api, good);
  await says(`models/${good}`, /Good is fine/);
  for (const champion of ["Good", "Other"]) {
    if (champion === "Other") await promote(api, other);
    await page.reload();
    await says(`models/${old}`, /Old lost its last test\n/);
    await click("Make champion");
    await says("", new RegExp(`the champion\\?\\s+Old lost its last test\\.[^]*${champion} becomes a challenger[^]*From the test “Cards”: Good is better`));
  }
});

state("an ended test names the model that was its champion", async ({ api, says }) => {
  const { id, ids } = await experiment(api, { Old: 40, Bad: 5, Worse: 4 }, 300);
  await says(`tests/${id}`, /The champion is better, and you may stop/);
  await promote(api, ids[1]);
  assert.doesNotMatch(await says("tests", /Old is better/), /champion/);
});

state("a loser is not fine after a change of the split", async ({ page, api, says, click }) => {
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString(), { id, ids } = await experiment(api, { Old: 0, Bad: 0, Same: 0 }, 0, [], ago(3));
  for (const [k, rate] of [25, 5, 25].entries()) {
    await api("POST", "v1/respond/bulk", { outcomes: await times(700, (i) => ({ customerId: `c${k}-${i}`, offerId: "card", modelId: ids[k], outcome: i % 100 < rate ? "accept" : "dismiss", timestamp: ago(2) })) });
  }
  const split = (...shares) => api("PUT", `v1/experiments/${id}`, { trafficSplit: { championPct: 50 }, challengers: shares.map(([k, trafficPct]) => ({ modelId: ids[k], trafficPct })) });
  await split([1, 10], [2, 40]);
  await says(`models/${ids[1]}`, /Bad has no verdict since the split of its test was changed\n/, /before the split was changed, Old had 25\.0\s% of 700, Bad had 5\.0\s% of 700/);
  await split([2, 50]);
  await page.reload();
  await says("", /Bad was taken out of its last test\n/, /bad had 5\.0\s% of 700/);
  await click("Make champion");
  await says("", /the champion\?\s+Bad was taken out of its last test\./);
});

state("an undo does not replace a newer promotion", async ({ page, api, says, click }) => {
  const { id, ids } = await experiment(api, { Old: 20, Good: 40, Third: 20 }, 700);
  await says(`tests/${id}`, /Make Good the champion/);
  await click("Make Good the champion");
  await says("", /Last 14 days/);
  await click("Make Good the champion");
  await click("Undo: make Old the champion again");
  await promote(api, ids[2]);
  await click("Make Old the champion");
  await says("", /Nothing was undone: Third has become the champion since/);
  assert.equal((await api("GET", "v1/families/cards")).champion.name, "Third");
  await click("Cancel");
  await page.getByRole("button", { name: /^Undo/ }).waitFor({ state: "detached" });
});

state("a decided test says that its answers, or its yeses, have stopped", async ({ page, api, says }) => {
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString(), { id, ids } = await experiment(api, { Old: 0, New: 0, Same: 0 }, 0, [], ago(8));
  const answer = async (day, n, rates) => {
    for (const [k, rate] of rates.entries()) await api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `c${k}-${day}-${i}`, modelId: ids[k], outcome: i % 100 < rate ? "accept" : "dismiss", timestamp: ago(day) })) });
    await page.reload();
  };
  await answer(6, 700, [10, 40, 10]);
  assert.doesNotMatch(await says(`tests/${id}`, /New is better, but no answer has come since \d+ \w+\n/), /you may stop/);
  await answer(1, 3, [0, 0, 0]); // too few to miss a yes
  await says("", /New is better, and you may stop/);
  await answer(2, 100, [0, 0, 0]);
  await says("today", /New is better, but no yes has come since \d+ \w+\./, /Check that your application/);
});

state("refusals have the words of the pages", async ({ page, api, says, click }) => {
  const { ids } = await experiment(api, { Old: 0, New: 0 }, 10);
  const second = await api("POST", "v1/experiments", { key: "second", name: "Second", championModelId: ids[0], challengers: [{ modelId: ids[1], trafficPct: 50 }] });
  await says(`tests/${second.id}`);
  await click("Start");
  await says("", /Another test of this family is running/);
  await says(`models/${ids[1]}`);
  await click("Train");
  await says("", /A training needs 50 recorded outcomes\. There are 20\./);
  await click("Delete");
  await page.getByLabel(/to confirm/).fill("new");
  await click("Delete the model");
  await says("", /End the test first/);
}, /409|422/);

const offers = [{ id: "gold", value: 200, attributes: { fee: 95 } }, { id: "basic", value: 20, attributes: { fee: 0 } }];
const request = { channelId: "app", customerAttributes: { segment: "student", age: 24, tags: ["new"] }, context: { device: "phone" }, offers };

/** A bandit within its reward window: gold is accepted less and worth more. */
async function bandit(api) {
  const { id } = await api("POST", "v1/algorithm-models", { key: "cards", name: "Cards", modelType: "contextual_bandit" }), random = generator(5);
  const rank = (customerId, query = "") => api("POST", `v1/algorithm-models/${id}/score-offer-set${query}`, { ...request, customerId });
  const decisions = await times(200, (i) => rank(i ? `c${i}` : hostile));
  await api("POST", "v1/respond/bulk", { outcomes: decisions.map(({ decisionId }, i) => ({ decisionId, offerId: offers[i % 2].id, outcome: random() < [0.2, 0.6][i % 2] ? "accept" : "dismiss" })) });
  return { id, rank };
}

state("Play has the rates and the order that the application gets", async ({ page, api, says }) => {
  const { id, rank } = await bandit(api), { scores } = await rank("new", "?dryRun=true");
  await says(`models/${id}`, /until the reward window is over/);
  await says("play/models", /a yes most likely for basic/, /Ranked without values/, /channel/, ...scores.map((s) => new RegExp(`${s.offerId}\\s+fee \\d+\\s+${(100 * s.expected).toFixed(1)}`)));
  for (const o of offers) await page.getByLabel(`Value of ${o.id}`).fill(String(o.value));
  await page.setViewportSize({ width: 390, height: 800 });
  await says("", /the most value from gold/, /speaks for it/);
});

state("a customer is looked up, and nothing is recorded", async ({ page, api, says, click }) => {
  const { id } = await bandit(api), writes = [];
  await api("POST", "v1/respond", { customerId: hostile, offerId: "letter", outcome: "impression" });
  page.on("request", (r) => r.method() !== "GET" && !r.url().includes("dryRun=true") && writes.push(r.url()));
  // Names of offers are replicated in the background.
  await page.route("**/v1/offers?*", (r) => r.fulfill({ json: { data: [{ offerId: "letter", name: "Spring letter" }, { offerId: "basic", name: "basic" }] } }));
  await says("customers/nobody", /Nothing is recorded of nobody/);
  await page.getByLabel("Customer id").fill(hostile);
  await click("Look up");
  await click("Why gold?");
  await says("", /has 2 recorded outcomes/, /decision dec_\w+ of Cards/, /segment student/, /Not known here/, /gold \(this one\)/);
  assert.deepEqual(await page.violations(), []);
  await click("Why Spring letter?");
  assert.doesNotMatch(await says("", /Spring letter letter\t/, /names no model/), /Ranked again/);
  await api("DELETE", `v1/algorithm-models/${id}`);
  await page.reload();
  await click("Why gold?");
  await says("", /which is not found now/);
  assert.deepEqual(writes, []);
});

state("Why finds the other offers behind a large mailing", async ({ page, api, says, click }) => {
  await bandit(api);
  // The engine answers so when the rows that it scanned had no match.
  await page.route("**/v1/interaction-history?*offerId=*", (r) => {
    const [url, cursor] = r.request().url().split("&cursor=");
    return cursor ? r.continue({ url }) : r.fulfill({ json: { data: [], pagination: { hasMore: true, cursor: "more" } } });
  });
  await says("customers/nobody");
  await page.getByLabel("Customer id").fill(hostile);
  await click("Look up");
  await click("Why gold?");
  await says("", /gold \(this one\)/, /basic\s+fee \d+/);
});

state("a leader that nobody answers any more is no winner", async ({ page, api, says }) => {
  const ago = (days) => new Date(Date.now() - days * 86400e3).toISOString(), { id, ids } = await experiment(api, { Old: 0, New: 0 }, 0, [], ago(6));
  const answer = async (k, day, n, rate) => api("POST", "v1/respond/bulk", { outcomes: await times(n, (i) => ({ customerId: `c${k}-${day}-${i}`, modelId: ids[k], timestamp: ago(day), outcome: i % 100 < rate ? "accept" : "dismiss" })) });
  await Promise.all([answer(0, 1, 200, 10), ...[4, 3, 2].flatMap((day) => [answer(0, day, 800, 10), answer(1, day, 400, 30)])]);
  await page.reload();
  assert.doesNotMatch(await says(`tests/${id}`, /Not decided: New leads, but lacks answers since/), /is better|Make New/);
});

state("a reason says that its rule does not apply", async ({ api, says, click }) => {
  const { id } = await api("POST", "v1/algorithm-models", { key: "rules", name: "Rules", modelType: "scorecard", config: { rules: [{ id: "high-risk", field: "risk", operator: "gt", value: 5, points: -20 }] } });
  for (const [customerId, offer, risk] of [["bob", "fund", 7], ["ann", "saver", 1]]) {
    const { decisionId } = await api("POST", `v1/algorithm-models/${id}/score-offer-set`, { customerId, offers: [{ id: offer, attributes: { risk } }] });
    await api("POST", "v1/respond", { decisionId, outcome: "accept" });
  }
  await says("customers/ann");
  await click("Why saver?");
  await says("", /high-risk does not apply\s+speaks for it/, /high-risk\s+speaks against it/);
});

state("a reason says that its input is not known", async ({ page, api, says, click }) => {
  const { id } = await api("POST", "v1/algorithm-models", { key: "cards", name: "Cards", modelType: "contextual_bandit" });
  // Only those without an income like the starter card.
  await api("POST", "v1/respond/bulk", { outcomes: await times(600, (i) => ({
    customerId: `c${i}`, modelId: id, offerId: ["starter", "gold"][i % 2], attributes: { age: 20 + i % 7, ...(i % 4 < 2 && { income: 1000 + i }) }, outcome: i % 4 === 1 || i % 4 === 2 ? "accept" : "dismiss",
  })) });
  await page.route("**/v1/offers?*", (r) => r.fulfill({ json: { data: [{ offerId: "starter", name: "Starter Card" }, { offerId: "gold", name: "gold" }] } }));
  await says("customers/c598");
  await click("Why Starter Card?");
  assert.match(await says("", /Scored without income/), /income is not known\s+speaks for it/);
  assert.match(await says(`models/${id}`, /Offers it learns[^]*Evidence/), /Starter Card starter\t/);
  await page.waitForFunction(() => document.title === "Cards · Models · praetor");
});

state("models that have learned nothing are not fine and have no favourite", async ({ page, api, says }) => {
  for (const o of offers) await api("POST", "v1/respond", { customerId: "c", offerId: o.id, outcome: "impression", timestamp: new Date(Date.now() - 20 * 86400e3).toISOString() });
  await says("today", /No yes or no to an offer for 14 days/);
  for (const type of ["scorecard", "bayesian", "logistic_regression", "gradient_boosted", "thompson_bandit", "epsilon_greedy", "contextual_bandit", "neural_cf", "online_learner"]) {
    const { id } = await api("POST", "v1/algorithm-models", { key: type, name: type, modelType: type });
    await says(`models/${id}`, /has no answers to be judged by/);
    await page.go("play/models");
    await page.waitForFunction((name) => document.querySelector("main")?.textContent.includes(name), type);
    if (type !== "scorecard") await page.getByLabel("Model").selectOption(id);
    await says("", new RegExp(`${type} has no favourite`), type === "scorecard" ? /\tScore\t/ : /Likely yes/);
  }
});

state("an alert about the outcomes of a family is listed once", async ({ page, api, says, click }) => {
  const models = await times(3, (i) => api("POST", "v1/algorithm-models", { key: `m${i}`, name: `M${i}`, family: i < 2 ? "cards" : "loans", modelType: "scorecard" }));
  const alert = (i, rule, message) => ({ id: rule + i, modelId: models[i].id, family: models[i].family, rule, severity: "warning", message, snoozedUntil: null });
  const data = [0, 1, 2].flatMap((i) => [alert(i, "no_responses", `no outcome for ${2 + i} days`), alert(i, "score_psi", "its scores moved")]), snoozed = [];
  await page.route("**/v1/alerts?*", (r) => r.fulfill({ json: { data, pagination: {} } }));
  await page.route("**/snooze", (r) => { snoozed.push(r.request().url().split("/").at(-2)); return r.fulfill({ json: {} }); });
  const text = await says("today", /outcome for 4 days/);
  assert.match(text, /cards\s+M0 and M1: no outcome for 2 days\. The figures are of M0\./);
  assert.deepEqual([/outcome for/g, /scores moved/g].map((p) => text.match(p).length), [2, 3]);
  await click("Snooze: no outcome for 2 days");
  await click("Snooze");
  await says("");
  assert.deepEqual(snoozed.sort(), ["no_responses0", "no_responses1"]);
});

state("snoozed alerts are grouped, and one that closes says so", async ({ page, api, says }) => {
  const { id } = await api("POST", "v1/algorithm-models", { key: "m", name: "M", modelType: "scorecard" });
  const alert = (rule, more) => ({ id: rule + more.field, modelId: id, family: "m", rule, severity: "warning", snoozedUntil: null, ...more });
  const data = [...["age", "income"].map((field) => alert("predictor_psi", { field, snoozedUntil: "2099-01-02T00:00:00.000Z" })), alert("score_psi", { message: "its scores moved", closing: true })];
  await page.route("**/v1/alerts?*", (r) => r.fulfill({ json: { data, pagination: {} } }));
  await page.go("today");
  await page.getByText("2 snoozed alerts").click();
  const text = await says("");
  assert.match(text, /[Aa]ge and income look different from what it was trained on\. Snoozed until 2 Jan/);
  assert.match(text, /Worth knowing\s+M\s+No longer true.* When it opened: its scores moved/);
});

state("a training shows how far it is, and an endpoint has nothing to reset", async ({ page, api, says, click }) => {
  const { id } = await api("POST", "v1/algorithm-models", { key: "m", name: "M", modelType: "bayesian" });
  const job = { jobId: "job_1", status: "running", progress: 0 };
  await page.route("**/train?async=true", (r) => r.fulfill({ status: 202, json: job }));
  await page.route("**/v1/jobs/job_1", (r) => r.fulfill({ json: job }).then(() => { job.progress = 0.5; }));
  await page.route("**/v1/events?*", (r) => r.fulfill({ json: { data: [] } }));
  await says(`models/${id}`, /Reset learning/);
  await click("Train");
  await page.waitForFunction(() => document.querySelector("progress")?.value === 0.5, null, { timeout: 10000 }); // the page is loaded again after 15 s
  job.status = "succeeded";
  await page.getByText("trained", { exact: true }).waitFor();
  const endpoint = await api("POST", "v1/algorithm-models", { key: "e", name: "E", modelType: "external_endpoint", config: { endpoint: "https://example.com" } });
  assert.doesNotMatch(await says(`models/${endpoint.id}`, /external endpoint/), /Reset learning/);
});

/** Four days of two equal offers: 40 % say yes in the app, 4 % to a mail. */
async function twoChannels(api, arrives) {
  const now = Date.now();
  for (const ago of [2, 3, 4, 5]) {
    const outcomes = await times(400, (i) => ({
      customerId: `c${ago}-${i}`, offerId: ["gold", "basic"][i % 2], channelId: i < 200 ? "app" : "mail", outcome: i % 200 < (i < 200 ? 80 : 8) ? "accept" : "dismiss", timestamp: new Date(now - ago * 86400e3).toISOString(),
    }));
    await api("POST", "v1/respond/bulk", { outcomes: outcomes.filter((o) => arrives(ago, o)) });
  }
}

state("offers do not fall because a channel is silent, and the last answer has its day", async ({ api, says }) => {
  await twoChannels(api, (ago, o) => ago > 3 || o.channelId === "mail");
  const text = await says("today", /before it was 22\.0\s%[:.] \S/);
  assert.match(text, /The last answer is of \d+ \w+\./);
  assert.match(text, /The mix of channels explains most of that: app had 50\.0\s% of the answers, and none since\./);
  assert.doesNotMatch(text, /fell from/);
});

state("the warning of a training stays on the model's page, and a failed one names what it trained", async ({ page, api, says }) => {
  const [rare, empty] = await times(2, (i) => api("POST", "v1/algorithm-models", { key: `m${i}`, name: ["Rare", "Empty"][i], modelType: "bayesian" }));
  await api("POST", "v1/respond/bulk", { outcomes: await times(400, (i) => ({ customerId: `c${i}`, modelId: rare.id, offerId: "gold", attributes: { region: `r${i % 3}` }, outcome: i % 20 ? "dismiss" : "accept" })) });
  await api("POST", `v1/algorithm-models/${rare.id}/train`);
  assert.match(await says(`models/${rare.id}`, /of 400 answers were a yes/), /Rare has a warning from its training[^]*set config\.smoothing/);

  const signup = await api("POST", "v2/optimizations", { name: "Signup", model_type: "mab", training_data_config: {
    design_factors: [{ name: "badge", dtype: "bool", levels: [false, true] }], context_factors: [], reward: { name: "signup", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } });
  for (const path of [`v1/algorithm-models/${empty.id}`, `v2/models/${signup.model_id}`]) await assert.rejects(api("POST", `${path}/train`));
  await says("today", /Needs you 2/);
  for (const [name, href] of [["Empty", `#/models/${empty.id}`], ["Signup", `#/tests/${signup.id}`]]) {
    assert.match(await page.locator(`.needs li:has(a[href="${href}"])`).allInnerTexts().then(String), new RegExp(`The training of ${name} failed`));
  }
});

state("the dialog of a promotion leaves out the days before the challenger began", async ({ page, api, says, click }) => {
  const { ids } = await experiment(api, { Old: 10, New: 20, Same: 10 }, 300);
  await api("POST", "v1/respond/bulk", { outcomes: await times(500, (i) => ({ customerId: `early${i}`, offerId: "card", modelId: ids[0], outcome: "accept", timestamp: new Date(Date.now() - 10 * 86400e3).toISOString() })) });
  await says(`models/${ids[1]}`);
  await click("Make champion");
  await says("", /Last \d days?\s[^]*Old\s+\d/);
  assert.ok(Number(/Old\s+(\d+)/.exec(await page.getByRole("dialog").locator("table").innerText())[1]) < 500);
});

state("a model that is restored to before its training is not fine", async ({ api, says, click }) => {
  const { id } = await api("POST", "v1/algorithm-models", { key: "m", name: "Cards", modelType: "logistic_regression" });
  await api("POST", "v1/respond/bulk", { outcomes: await times(300, (i) => ({ customerId: `c${i}`, modelId: id, attributes: { age: i % 7 }, outcome: i % 3 ? "dismiss" : "accept" })) });
  await api("POST", `v1/algorithm-models/${id}/train`);
  await says(`models/${id}`, /trained on 300/);
  await click("Restore version 1");
  await says("", /This version comes from no training/);
  await click("Restore version 1");
  await says("", /Cards is untrained again/);
});

state("an offer without answers has no rate", async ({ page, api, says }) => {
  const m = await api("POST", "v1/algorithm-models", { key: "m", name: "M", modelType: "contextual_bandit" });
  const path = `v1/algorithm-models/${m.id}/monitoring`, json = await api("GET", path);
  json.bandit.arms = [{ offerId: "pen", served: 0, share: 0, rate: 0.5, lower: 0.025, upper: 0.975, evidence: 0, probabilityBest: 0.9 }];
  await page.route(`**/${path}*`, (r) => r.fulfill({ json }));
  assert.doesNotMatch(await says(`models/${m.id}`, /What it has seen[^]*pen\t.*\tno answers yet/), /Chance to be best/);
});

state("a list that grows stays current after 200 other pages", async ({ page, says }) => {
  await says("customers");
  await page.evaluate(async () => {
    const real = fetch;
    for (let i = 0; i < 200; i++) await new Promise((next) => {
      window.fetch = (url, options) => (url.includes("/events") ? real(url, options) : (url.endsWith(`=c${i}`) && next(), Response.json({ data: [], pagination: {} })));
      history.replaceState(null, "", `#/customers/c${i}`);
      dispatchEvent(new Event("hashchange"));
    });
    window.fetch = real;
  });
  let names, message;
  await page.route("**/v1/experiments?*", (r) => r.fulfill({ json: { data: names.map((name) => ({ id: name, name, status: "active", createdAt: new Date(0) })), pagination: {} } }));
  await page.route("**/results?*", (r) => r.fulfill({ status: 503, json: { error: { message } } })); // shown as the verdict
  await page.route("**/v1/events?*", (r) => r.fulfill({ json: { data: [{}] } }));
  for ([names, message] of [[["A"], "First"], [["A", "B"], "Second"], [["A", "B"], "Third"]]) await says("tests", ...names.map((name) => new RegExp(`${name}\\s+${message}`)));
}, /503/);

state("answers of nodes with and without a leader cause no flood of requests", async ({ page, says }) => {
  await says("models", /There are no models yet/);
  const loads = await page.evaluate(() => new Promise((done) => {
    const real = fetch;
    let stale = false, polls = 0, loads = 0;
    window.fetch = async (url, options) => {
      if (url.includes("/monitoring")) loads++;
      if (loads > 5 || (url.includes("/events") && ++polls === 4)) { window.fetch = real; done(loads); }
      return new Response(await (await real(url, options)).text(), { headers: { "X-Stale": (stale = !stale) } });
    };
  }));
  assert.ok(loads <= 5, `${loads} loads for at most three polls`);
});

state("Play ranks again when it starts over after its first hundred", async ({ page, says, click }) => {
  await says("play", /Likely yes/);
  await click("Yes to Home Loan");
  await says("", /Yes to Home Loan: /);
  await Promise.all([page.waitForResponse(/dryRun=true/), click("Start over")]);
  assert.doesNotMatch(await says(""), /Yes to Home Loan: /);
});

state("the end of a certificate has its year", async ({ page, api, says }) => {
  const json = await api("GET", "v1/cluster");
  json.nodes[0].certificates = [{ of: "node", expires: "2036-01-02T00:00:00Z" }];
  await says("models", /There are no models yet/);
  await page.route("**/v1/cluster", (r) => r.fulfill({ json }));
  assert.match(await says("system", /node 2 Jan/), /node 2 Jan 2036/);
});

state("the first page says that a server lost noes", async ({ page, api, says }) => {
  await api("POST", "v1/respond", { customerId: "c", offerId: "gold", outcome: "accept" });
  assert.doesNotMatch(await says("today", /Last 7 days/), /noes may be missing/);
  await says("system");
  await page.route(/\/v1\/offers\?/, async (route) => route.fulfill({ json: { ...await (await route.fetch()).json(), decisionsLostAt: new Date().toISOString() } }));
  await page.reload();
  await says("today", /a server failed or went away. Some noes may be missing/);
});
