// The console as people meet it. Each test has a page of its own; what changes the shop comes last.
import assert from "node:assert/strict";
import { createServer, request } from "node:http";
import { after, before, test } from "node:test";
import { fillShop, generator, hostile, startBrowser, startNode } from "./node.js";

let node, shop, browser;
before(async () => {
  node = await startNode(); // first: a browser that is left over would keep the process from ending
  browser = await startBrowser();
  shop = await fillShop(node);
  Object.assign(shop.keys, { demo: node.demo, operator: node.operator });
});
after(async () => {
  await browser?.stop();
  await node?.stop();
});

/** A test with a page; it fails for any fault of the page, whatever else it looks at. */
const visit = (name, options, body) => test(name, async () => {
  const { role = "admin", ...rest } = options;
  const page = await browser.open(node, role && shop.keys[role], rest);
  try {
    if (role) await page.quiet();
    await body(page);
    assert.deepEqual(page.faults, []);
    assert.equal(await page.evaluate(() => window.ran), undefined, "text of the shop ran as a script");
  } catch (e) {
    console.log(`The page was:\n${await page.locator("body").innerText()}\n${page.faults.join("\n")}`);
    throw e;
  } finally {
    await page.done();
  }
});

const pages = () => ["today", "models", `models/${shop.logistic.id}`, `models/${shop.bandit.id}`, `models/${shop.marked.id}`, "tests", `tests/${shop.test.id}`, `tests/${shop.optimization.id}`, "customers", "customers/t1", "play", "play/models", "system"];
const button = (page, name) => page.getByRole("button", { name, exact: true });

for (const [theme, width, role] of [["light", 1280, "admin"], ["dark", 360, "viewer"], ["light", 2560, "editor"]]) {
  visit(`every page, ${theme}, ${width} pixels wide, as ${role}`, { theme, width, role }, async (page) => {
    for (const path of pages()) {
      await page.go(path);
      const wide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      assert.ok(wide <= 0, `${path} is ${wide} pixels too wide`);
      assert.equal(await page.locator("h1").count(), 1, `${path} opens with one answer`);
      assert.deepEqual(await page.violations(), [], path);
    }
  });
}

visit("sign in with the form, and out", { role: "", expected: /401/ }, async (page) => {
  await page.getByLabel("API key").fill("prk_wrong");
  await button(page, "Sign in").click();
  await page.getByText("the key is unknown, expired or revoked").waitFor();
  assert.deepEqual(await page.violations(), []);
  await page.getByLabel("API key").fill(shop.keys.viewer);
  await button(page, "Sign in").click();
  await page.getByText("as viewer").waitFor();
  await button(page, "Sign out").click();
  await page.getByLabel("API key").waitFor();
  assert.equal(await page.evaluate(() => sessionStorage.length + localStorage.length), 0);
});

visit("the link of serve --dev signs in and leaves no key in the address", { role: "" }, async (page) => {
  await page.goto(node.link);
  await page.getByText("as admin").waitFor();
  assert.ok(!page.url().includes("prk_"), page.url());
  await page.goBack().catch(() => {});
  assert.ok(!page.url().includes("prk_"), page.url());
});

visit("a link with another key asks before it signs in", { role: "viewer" }, async (page) => {
  const follow = () => page.evaluate((k) => { location.hash = `#key=${k}`; }, shop.keys.demo);
  await follow();
  await page.getByRole("heading", { name: /^Sign in to .* as admin\?$/ }).waitFor();
  assert.ok(!page.url().includes("prk_"), page.url());
  assert.deepEqual(await page.violations(), []);
  await button(page, "Do not sign in").click();
  await page.getByText("Shop, as viewer").waitFor();
  await follow();
  await button(page, "Sign in").click();
  await page.getByText("as admin").waitFor();
});

visit("a key that is revoked leads to the form, and back to the same page", { expected: /401/ }, async (page) => {
  const { id, key } = await node.api("POST", "v1/api-keys", { name: "short", role: "viewer" });
  await page.go("tests");
  await page.evaluate((k) => sessionStorage.setItem("praetor.key", k), key);
  await page.reload();
  await page.getByText("as viewer").waitFor();
  await node.api("DELETE", `v1/api-keys/${id}`);
  await page.getByText("Your key does not hold any more").waitFor();
  await page.evaluate((k) => sessionStorage.setItem("praetor.key", k), key); // as a tab that is opened again
  await page.reload();
  await page.getByText("Your key does not hold any more").waitFor();
  await page.getByLabel("API key").fill(shop.keys.viewer);
  await button(page, "Sign in").click();
  await page.getByRole("heading", { name: /tests? (is|are) running/ }).waitFor();
});

visit("text with markup in it is shown as text", {}, async (page) => {
  for (const path of ["today", "models", `models/${shop.marked.id}`, "tests", "play/models", "system"]) {
    await page.go(path);
    assert.ok((await page.locator("main").innerText()).includes(hostile), `${path} does not show it`);
  }
});

visit("a viewer sees what he may not do, and which role it needs", { role: "viewer" }, async (page) => {
  await page.go(`models/${shop.logistic.id}`);
  for (const [name, role] of [["Make champion", "admin"], ["Train", "editor"], ["Pause", "editor"], ["Reset learning", "editor"], ["Delete", "editor"]]) {
    const action = page.locator("header .act", { hasText: name }).last();
    assert.ok(await action.getByRole("button").isDisabled(), name);
    assert.ok((await action.innerText()).includes(`needs ${role}`), name);
  }
  await page.go("system");
  await page.getByText("All changes with what was there before, nodes and webhooks: this needs admin.").waitFor();
  await page.getByRole("heading", { level: 1, name: /changes since yesterday/ }).waitFor();
});

visit("an operator chooses a tenant, and another", { role: "operator" }, async (page) => {
  await page.getByRole("heading", { name: "Which tenant do you want to see?" }).waitFor();
  assert.deepEqual(await page.violations(), []);
  await button(page, "Shop").click();
  await page.getByText("Shop, as operator").waitFor();
  await page.getByRole("heading", { name: /answers were a yes/ }).waitFor();
  for (const path of ["models", "tests", "play", "system"]) await page.go(path);
  await button(page, "Other tenant").click();
  await button(page, "Demo").waitFor();
});

visit("a test that is decided waits on the first page", {}, async (page) => {
  const item = page.locator(".needs li", { hasText: "Cards: logistic against Bayes" });
  await item.getByText("Cards, logistic is better, and you may stop").waitFor();
  await item.getByText("This counts yeses, not what they are worth.").waitFor();
  await item.getByRole("link").click();
  await page.getByText("a variant with fewer yeses may earn more").waitFor();
  await button(page, "Make Cards, logistic the champion").waitFor();
});

/** Has the page sign in to a new tenant with `n` answers; answer(i, random) has what is not the same of all. */
async function answers(page, tenant, n, answer) {
  const key = await node.tenant(tenant), random = generator(3);
  const outcomes = Array.from({ length: n }, (_, i) => ({ customerId: `c${i}`, timestamp: new Date(Date.now() - 60000).toISOString(), ...answer(i, random) }));
  for (let i = 0; i < n; i += 700) await node.api("POST", "v1/respond/bulk", { outcomes: outcomes.slice(i, i + 700) }, key);
  await page.evaluate((k) => sessionStorage.setItem("praetor.key", k), key);
  await page.reload();
  await page.getByRole("heading", { name: /answers were a yes/ }).waitFor();
  await page.quiet();
}
const daysAgo = (n) => new Date(Date.now() - n * 86400e3).toISOString();

visit("of offers that are all the same none stands out", {}, async (page) => {
  await answers(page, "same", 10500, (i, random) => ({ offerId: `offer-${i % 150}`, outcome: random() < 0.1 ? "accept" : "dismiss" }));
  await page.getByText("no offer stands out above the average").waitFor();
  assert.doesNotMatch(await page.locator("h1").innerText(), /stands out/);
  assert.equal(await page.locator("svg.interval.more, svg.interval.less").count(), 0);
});

visit("an offer whose yeses get lost makes no other stand out", {}, async (page) => {
  await answers(page, "feed", 4200, (i) => {
    const old = i < 1200, lost = !old && i % 3 === 0;
    return { offerId: `offer-${i % 3}`, outcome: i % 5 === 0 && !lost ? "accept" : "dismiss", ...(old && { timestamp: daysAgo(9) }) };
  });
  await page.getByText("The average leaves out offer-0").waitFor();
  assert.doesNotMatch(await page.locator("h1").innerText(), /stands out/);
  assert.equal(await page.locator("svg.interval.more").count(), 0);
});

visit("a fall has its day and its offer", {}, async (page) => {
  await answers(page, "fall", 6000, (i, random) => {
    const days = random() * 13, offerId = ["gold", "silver", "bronze"][i % 3];
    return { offerId, timestamp: daysAgo(days), outcome: random() < (offerId === "gold" && days < 2 ? 0.02 : 0.25) ? "accept" : "dismiss" };
  });
  await page.getByText(/^Last 7 days.* Since \d+ \w+ it is .*, before it was .*: gold fell from 2\d\.\d\s%/).waitFor();
});

visit("a share says nothing where no no is recorded", {}, async (page) => {
  await answers(page, "yes", 60, (i) => ({ offerId: `offer-${i % 2}`, outcome: "accept" }));
  await page.getByText(/No answer was a no/).waitFor();
  assert.ok(!(await page.locator("main").innerText()).includes("150"), "a scale goes beyond 100 %");
});

/** Opens the test of two models in a new tenant: Old is accepted by 20 %, New by `rate`, and of its noes `lost` are not recorded. */
async function trial(page, tenant, rate, lost) {
  const key = await node.tenant(tenant), api = (method, path, body) => node.api(method, path, body, key), random = generator(4), models = [];
  for (const name of ["Old", "New"]) models.push(await api("POST", "v1/algorithm-models", { key: name.toLowerCase(), name, modelType: "scorecard", family: "cards" }));
  for (const [m, ...steps] of [[models[0], "challenger", "champion"], [models[1], "challenger"]]) {
    for (const status of steps) await api("POST", `v1/models/${m.id}/registry`, { status });
  }
  await api("POST", "v1/experiments", { key: tenant, name: "Old or new", status: "active", startedAt: daysAgo(5), championModelId: models[0].id, trafficSplit: { championPct: 50 }, challengers: [{ modelId: models[1].id, trafficPct: 50 }] });
  const outcomes = Array.from({ length: 2600 }, (_, i) => ({ customerId: `c${i}`, modelId: models[i % 2].id, outcome: random() < [0.2, rate][i % 2] ? "accept" : "dismiss" })).filter((o, i) => i % 2 === 0 || o.outcome === "accept" || random() >= lost);
  for (let i = 0; i < outcomes.length; i += 700) await api("POST", "v1/respond/bulk", { outcomes: outcomes.slice(i, i + 700) });
  await page.evaluate((k) => sessionStorage.setItem("praetor.key", k), key);
  await page.reload();
  await page.locator(".needs li", { hasText: "Old or new" }).getByRole("link").click();
  return async () => (await api("GET", "v1/families/cards")).champion.name;
}

visit("the winner of a test becomes the champion, and it is undone there", {}, async (page) => {
  const champion = await trial(page, "won", 0.35, 0);
  await button(page, "Make New the champion").click();
  await page.getByRole("dialog").getByRole("button", { name: "Make New the champion" }).click();
  await page.getByText("champion now").waitFor();
  assert.equal(await champion(), "New");
  assert.notEqual(await page.evaluate(() => document.activeElement.tagName), "BODY", "the focus is lost");
  await button(page, "Undo: make Old the champion again").click();
  assert.deepEqual(await page.violations(), []);
  await button(page, "Make Old the champion").click();
  await page.getByText("champion now").waitFor({ state: "detached" });
  assert.equal(await champion(), "Old");
});

visit("a challenger whose noes get lost has not won", {}, async (page) => {
  await trial(page, "lost", 0.2, 0.5);
  await page.getByRole("heading", { name: /^Not decided: one variant has more than its share of the answers/ }).waitFor();
  await page.getByRole("cell", { name: "no, answers may be missing" }).waitFor();
  assert.equal(await page.getByRole("button", { name: /the champion$/ }).count(), 0);
});

visit("without an answer of the node it says since when", { expected: /Failed to load|ERR_/ }, async (page) => {
  await page.context().setOffline(true);
  await page.getByText(/The node does not answer since \d\d:\d\d UTC/).waitFor();
  await page.context().setOffline(false);
  await page.getByText("The node does not answer").first().waitFor({ state: "detached" });
});

visit("a colleague's link to another tenant says so", { hash: "tests/exp_0000000000000000", role: "", expected: /404/ }, async (page) => {
  await page.getByLabel("API key").fill(shop.keys.viewer);
  await button(page, "Sign in").click();
  await page.getByText("It was deleted, or it is of another tenant than your key.").waitFor();
});

visit("by keyboard alone: to a model, into a dialog and out of it", {}, async (page) => {
  const focused = () => page.evaluate(() => document.activeElement.textContent);
  await page.keyboard.press("Tab");
  assert.equal(await focused(), "To the content");
  const tabTo = async (text, key = "Tab") => {
    for (let i = 0; i < 60; i++) {
      await page.keyboard.press(key);
      if ((await focused()) === text) return;
    }
    assert.fail(`Tab does not come to ${text}`);
  };
  await tabTo("Models");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "Cards, logistic" }).waitFor();
  await tabTo("Cards, logistic");
  await page.keyboard.press("Enter");
  await button(page, "Make champion").waitFor();
  await tabTo("Make champion");
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal(await focused(), "Make champion", "the focus is back where it was");
});

visit("an error stays in its panel, with the request's id", { expected: /500/ }, async (page) => {
  let broken = true;
  await page.route("**/monitoring*", (r) => (broken ? r.fulfill({ status: 500, json: { error: { message: "an internal error", status: 500, requestId: "req-1" } } }) : r.continue()));
  await page.go(`models/${shop.logistic.id}`);
  const panel = page.locator("section", { hasText: "Does what it promises come?" });
  await panel.getByText("an internal error").waitFor();
  assert.ok((await panel.innerText()).includes("req-1"));
  await page.getByText("What it looks at").waitFor();
  broken = false;
  await panel.getByRole("button", { name: "Try again" }).click();
  await panel.getByText("an internal error").waitFor({ state: "detached" });
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

visit("without a leader it says that figures may be old", {}, async (page) => {
  await page.route("**/api/v1/**", async (r) => { const a = await r.fetch(); await r.fulfill({ response: a, headers: { ...a.headers(), "X-Stale": "true" } }); });
  await page.getByText("No leader: figures may be old, changes wait.").waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.getByText("No leader").waitFor({ state: "detached" });
});

visit("an answer changes the page by itself", {}, async (page) => {
  const before = await page.locator("h1").innerText();
  await node.api("POST", "v1/respond/bulk", { outcomes: Array.from({ length: 400 }, (_, i) => ({ customerId: `late${i}`, offerId: "cashback", outcome: "accept" })) });
  await node.api("POST", "v1/algorithm-models", { key: "newcomer", name: "Newcomer", modelType: "bayesian" }); // an event
  await page.waitForFunction((text) => (document.querySelector("h1")?.innerText ?? text) !== text, before);
});

visit("an editor trains, pauses, restores, forgets and deletes", { role: "editor" }, async (page) => {
  await page.go(`models/${shop.logistic.id}`);
  await button(page, "Train").click();
  await page.getByText(/^trained, AUC/).waitFor();
  await page.getByRole("row", { name: /^1 its creation/ }).waitFor();
  await button(page, "Restore version 2").click();
  await page.getByRole("dialog").getByRole("button", { name: "Restore version 2" }).click();
  await page.getByText("a restore").first().waitFor();
  await button(page, "Pause").click();
  await button(page, "Pause Cards, logistic").click();
  await page.getByRole("heading", { name: "Cards, logistic is paused" }).waitFor();
  await button(page, "Resume").click();
  await page.getByRole("heading", { name: "Cards, logistic is paused" }).waitFor({ state: "detached" }); // it is fine, or an alert has opened

  await page.go(`models/${shop.spare.id}`);
  await button(page, "Reset learning").click();
  const forget = button(page, "Forget everything");
  assert.ok(await forget.isDisabled(), "the key has to be typed first");
  await page.getByRole("dialog").getByRole("textbox").fill("spare");
  await forget.click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await button(page, "Delete").click();
  await page.getByRole("dialog").getByRole("textbox").fill("spare");
  await button(page, "Delete the model").click();
  await page.getByRole("heading", { name: /models/ }).waitFor();
  assert.equal(await page.getByRole("link", { name: "Spare" }).count(), 0);
});

visit("an editor answers for a customer, and the model has learned it", { role: "editor" }, async (page) => {
  await page.go("play/models");
  await button(page, "No to Travel Card").click();
  await button(page, "Record the answer").click();
  await page.getByText("No to Travel Card: recorded. Cards, Bayes learns it with its next training.").waitFor();
  await page.getByLabel("Model").selectOption({ label: "Next best offer (contextual bandit)" });
  await page.getByText("as Next best offer sees them now").waitFor();
  await button(page, "No to First Card").click();
  await button(page, "Record the answer").click();
  await page.getByText(/^No to First Card: learned/).waitFor();
  assert.ok(await page.locator(".news").count() > 0, "no figure has changed");
});

visit("below a proxy's path", { role: "" }, async (page) => {
  const proxy = createServer((from, to) => {
    if (!from.url.startsWith("/tools/praetor/")) return to.writeHead(404).end();
    const ask = request(node.url + from.url.slice("/tools/praetor".length), { method: from.method, headers: from.headers }, (a) => { to.writeHead(a.statusCode, a.headers); a.pipe(to); });
    from.pipe(ask);
  });
  await new Promise((ready) => proxy.listen(0, "127.0.0.1", ready));
  try {
    await page.goto(`http://127.0.0.1:${proxy.address().port}/tools/praetor/`); // and is led to the console
    await page.getByLabel("API key").fill(shop.keys.viewer);
    await button(page, "Sign in").click();
    await page.getByRole("heading", { name: /answers were a yes/ }).waitFor();
  } finally {
    proxy.closeAllConnections();
    proxy.close();
  }
});

visit("a tenant without answers says how to begin", { role: "demo" }, async (page) => {
  await page.getByRole("heading", { name: "No answers yet" }).waitFor();
  assert.ok((await page.locator("pre").innerText()).includes(`PRAETOR_URL=${node.url} `));
  assert.deepEqual(await page.violations(), []);
});

visit("a crowd teaches a bandit who likes what", { role: "editor", hash: "play" }, async (page) => {
  const hits = async () => Number(/^\d+/.exec(await page.getByRole("heading", { name: /of the last 100 customers/ }).innerText())[0]);
  await button(page, "Yes to Cashback Card").waitFor();
  const before = await hits();
  assert.deepEqual(await page.violations(), []);
  for (let i = 0; i < 7; i++) {
    await button(page, "Let 100 more decide").click();
    await page.waitForFunction(() => ![...document.querySelectorAll("button")].some((b) => b.disabled));
  }
  const later = await hits();
  assert.ok(later >= 60 && later > before, `${before} of the first hundred were shown what they like most, ${later} of the eighth`);
  await button(page, "Yes to Cashback Card").click();
  await page.getByText(/^Yes to Cashback Card: learned/).waitFor();
  const { data } = await node.api("GET", "v1/monitoring");
  assert.ok(!data.some((m) => m.modelKey === "play"), "the crowd is not in its sandbox");
});

visit("an editor snoozes an alert, and has it shown again", { role: "editor" }, async (page) => {
  const leads = await node.api("POST", "v1/algorithm-models", { key: "leads", name: "Leads", modelType: "scorecard" });
  await node.api("POST", "v1/respond/bulk", { outcomes: Array.from({ length: 120 }, (_, i) => ({ customerId: `lead${i}`, outcome: "dismiss", modelId: leads.id })) });
  const snooze = page.getByRole("button", { name: /^Snooze: all 120 outcomes/ });
  await snooze.waitFor({ timeout: 180000 }); // the leader looks once a minute
  await snooze.click();
  await page.getByRole("dialog").getByLabel("For").selectOption({ label: "30 days" });
  assert.deepEqual(await page.violations(), []);
  await page.getByRole("dialog").getByRole("button", { name: "Snooze" }).click();
  await page.getByText("1 snoozed alert").click();
  await page.getByText(/Snoozed until .* by editor/).waitFor();
  assert.deepEqual(await page.violations(), []);
  await page.getByRole("button", { name: /^Show again/ }).click();
  await snooze.waitFor();
});

visit("an editor pauses, goes on with and ends a test, and an optimization", { role: "editor" }, async (page) => {
  await page.go(`tests/${shop.test.id}`);
  await button(page, "Pause").click();
  await button(page, "Pause the test").click();
  await page.getByText("Paused").or(page.getByText("and you may stop")).first().waitFor();
  await button(page, "Go on").click();
  await button(page, "End the test").click();
  await page.getByRole("dialog").getByRole("button", { name: "End the test" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await button(page, "End the test").waitFor({ state: "detached" });
  assert.equal((await node.api("GET", `v1/experiments/${shop.test.id}`)).status, "completed");
  await page.go(`tests/${shop.optimization.id}`);
  await button(page, "End the test").click();
  await page.getByRole("dialog").getByRole("button", { name: "End the test" }).click();
  await page.getByText("An optimization, completed").waitFor();
});

visit("an admin makes a champion, and takes it back", {}, async (page) => {
  await page.go(`models/${shop.logistic.id}`);
  await button(page, "Make champion").click();
  await page.getByRole("dialog").getByText("From now on all of cards get it").waitFor();
  assert.deepEqual(await page.violations(), []);
  await button(page, "Make Cards, logistic the champion").click();
  await button(page, "Undo").click();
  await button(page, "Make Cards, Bayes the champion").click();
  await button(page, "Make champion").waitFor();
  assert.equal((await node.api("GET", "v1/families/cards")).champion.modelId, shop.bayes.id);
  await page.go("system");
  await page.getByText("cards: the champion is now Cards, Bayes").first().waitFor();
});

visit("an admin is shown the breaches of the rollback guard, and may go on", { expected: /400/ }, async (page) => {
  await node.api("PUT", `v1/algorithm-models/${shop.logistic.id}`, { metrics: { auc: 0.3 } });
  await page.go(`models/${shop.logistic.id}`);
  await button(page, "Make champion").click();
  await button(page, "Make Cards, logistic the champion").click();
  await page.getByText(/AUC, relative drop/).waitFor();
  await page.getByText("By its figures it would be a worse champion.").waitFor();
  await button(page, "Make it the champion all the same").click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal((await node.api("GET", "v1/families/cards")).champion.modelId, shop.logistic.id);
});
