// A node of its own for the test, a small shop in it, and a browser that notices every fault.
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createRequire } from "node:module";
import { chromium } from "playwright-core";

const binary = process.env.PRAETOR ?? new URL("../../../bin/praetor", import.meta.url).pathname;
const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");

/** Text that would run as a script if a page took it for markup. */
export const hostile = `<img src=x onerror="window.ran=1"><script>window.ran=1</script>'"&amp;`;

/** With SLOW=300 each request of a page waits up to 300 ms. A test that fails then does not wait for what it asserts. */
const slow = Number(process.env.SLOW);

const operator = "an-operators-key-of-one-test-run";

/** Starts `praetor serve --dev`, waits for what it prints, and makes a tenant next to the demo's. */
export async function startNode(...flags) {
  const data = mkdtempSync(join(tmpdir(), "praetor-console-"));
  const child = spawn(binary, ["serve", "--dev", "--listen", "127.0.0.1:0", "--data", data, "--log-level", "error", ...flags], { stdio: ["ignore", "pipe", "inherit"], env: { ...process.env, PRAETOR_OPERATOR_KEY: operator } });
  let out = "";
  const link = await new Promise((resolve, reject) => {
    child.stdout.on("data", (part) => {
      const found = /http:\S+\/console\/#key=\S+/.exec((out += part));
      if (found) resolve(found[0]);
    });
    child.on("error", reject); // there is no such file, say
    child.on("exit", (code) => reject(new Error(`the node ended with ${code}: ${out}`)));
  });
  const url = link.split("/console/")[0];
  await request(url, "POST", "v1/tenants", { id: "shop", name: "Shop" }, operator);
  const admin = (await request(url, "POST", "v1/api-keys", { name: "console", role: "admin" }, operator, "shop")).key;
  return {
    url, link, admin, operator, demo: link.split("#key=")[1],
    api: (method, path, body, key = admin) => request(url, method, path, body, key),
    /** The admin's key of a new tenant. */
    async tenant(id) {
      await request(url, "POST", "v1/tenants", { id, name: id }, operator);
      return (await request(url, "POST", "v1/api-keys", { name: id, role: "admin" }, operator, id)).key;
    },
    async stop() {
      child.removeAllListeners("exit");
      const ended = new Promise((resolve) => child.on("exit", resolve));
      child.kill("SIGKILL");
      await ended;
      rmSync(data, { recursive: true, force: true });
    },
  };
}

async function request(url, method, path, body, key, tenant) {
  const answer = await fetch(`${url}/api/${path}`, { method, headers: { Authorization: `Bearer ${key}`, "Content-Type": "application/json", ...(tenant && { "X-Tenant-Id": tenant }) }, body: body && JSON.stringify(body) });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`);
  return text ? JSON.parse(text) : null;
}

/** The same numbers in every run (mulberry32). */
export function generator(seed) {
  return () => {
    seed = (seed + 0x6d2b79f5) | 0;
    let t = Math.imul(seed ^ (seed >>> 15), 1 | seed);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32;
  };
}

const segments = ["student", "family", "retired"];
const rates = { "travel-card": 0.3, cashback: 0.18, "first-card": 0.08, [hostile]: 0.15 };
const names = { "travel-card": "Travel Card", cashback: "Cashback Card", "first-card": "First Card" };

/** A family with a champion and a challenger, a running test, a bandit, an optimization, two weeks
 *  of answers, and `odd` as a name of everything that can have one. */
export async function fillShop({ api, admin }, odd = hostile) {
  const random = generator(7), pick = (list) => list[Math.floor(random() * list.length)];
  const keys = { admin };
  for (const role of ["viewer", "editor"]) keys[role] = (await api("POST", "v1/api-keys", { name: role, role })).key;
  const model = (key, name, modelType, family = "cards") => api("POST", "v1/algorithm-models", { key, name, modelType, family });
  const bayes = await model("cards-bayes", "Cards, Bayes", "bayesian");
  const logistic = await model("cards-logistic", "Cards, logistic", "logistic_regression");
  const bandit = await model("next-best-offer", "Next best offer", "contextual_bandit", "offers");
  const spare = await model("spare", "Spare", "bayesian", "spare");
  const marked = odd && (await model("marked", odd, "thompson_bandit", odd));

  const offers = Object.keys(rates).filter((id) => id !== hostile || odd === hostile);
  const customer = () => ({ segment: pick(segments), income: Math.round(20000 + random() * 80000), digital: random() < 0.6 });
  const yes = (offer, { segment, income }, luck) => luck < rates[offer] * { student: 0.6, family: 1.4, retired: 1 }[segment] * (income > 60000 ? 1.3 : 0.7);
  const respond = async (outcomes) => { for (let i = 0; i < outcomes.length; i += 700) await api("POST", "v1/respond/bulk", { outcomes: outcomes.slice(i, i + 700) }); };
  const began = new Date(Date.now() - 8 * 86400e3).toISOString(); // the test, which counts what is recorded from then on
  const history = Array.from({ length: 2800 }, (_, i) => {
    const offerId = pick(offers), attributes = customer(), more = random() < 0.16 && i % 2 === 1; // customers of the logistic model say yes more often
    return {
      customerId: `c${i}`, offerId, categoryId: offerId === hostile ? hostile : "cards", outcome: yes(offerId, attributes, random()) || more ? "accept" : "dismiss", modelId: [bayes, logistic][i % 2].id,
      timestamp: new Date(Date.now() - 60000 - random() * 13.9 * 86400e3).toISOString(), attributes,
    };
  });
  await respond(history.filter((o) => o.timestamp < began));
  for (const m of [bayes, logistic]) await api("POST", `v1/algorithm-models/${m.id}/train`);
  for (const [m, ...steps] of [[bayes, "challenger", "champion"], [logistic, "challenger"]]) {
    for (const status of steps) await api("POST", `v1/models/${m.id}/registry`, { status });
  }
  const experiment = (key, name, status) => api("POST", "v1/experiments", {
    key, name, status, ...(status === "active" && { startedAt: began }), championModelId: bayes.id, trafficSplit: { championPct: 50 }, challengers: [{ modelId: logistic.id, trafficPct: 50 }],
  });
  const test = await experiment("cards-test", "Cards: logistic against Bayes", "active");
  if (odd) await experiment("marked-test", odd, "draft");

  await respond(history.filter((o) => o.timestamp >= began));

  // Customers of today: the family decides for them, so their scores are monitored.
  const outcomes = [];
  for (let i = 0; i < 200; i += 20) {
    outcomes.push(...(await Promise.all(Array.from({ length: 20 }, async (_, k) => {
      const attributes = customer(), luck = random(); // drawn before the answer arrives, so in the same order in every run
      const ranking = await api("POST", "v1/families/cards/score-offer-set", { customerId: `t${i + k}`, customerAttributes: attributes, offers: offers.map((id) => ({ id, name: names[id], categoryId: "cards" })) });
      return { decisionId: ranking.decisionId, outcome: yes(ranking.scores[0].offerId, attributes, luck) ? "accept" : "dismiss" };
    }))));
  }
  await respond(outcomes);

  const optimization = await api("POST", "v2/optimizations", { name: "Signup page", model_type: "mab", holdout_percentage: 10, training_data_config: {
    design_factors: [{ name: "headline", dtype: "str", levels: ["short", "long"] }, { name: "badge", dtype: "bool", levels: [false, true] }],
    context_factors: [], reward: { name: "signup", type: "bool" }, attribution: { type: "last_touch", conversion_window_hours: 24 },
  } });
  return { keys, bayes, logistic, bandit, spare, marked, test, optimization };
}

/** A browser whose pages collect what went wrong: errors in the console, violations of the policy,
 *  exceptions, dialogs that only a script could have opened. */
export async function startBrowser() {
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox", "--disable-gpu"] });
  return {
    browser,
    async open(node, key, { width = 1280, height = 800, theme = "light", hash = "today", expected = /$^/ } = {}) {
      const context = await browser.newContext({ viewport: { width, height }, colorScheme: theme, reducedMotion: "reduce" });
      const page = await context.newPage(), faults = [];
      page.setDefaultTimeout(60000); // a busy machine is no fault
      page.on("console", (m) => { if (["error", "warning"].includes(m.type()) && !expected.test(m.text())) faults.push(`console: ${m.text()} ${m.location().url}`); });
      page.on("pageerror", (e) => faults.push(`exception: ${e.message}`));
      page.on("dialog", (d) => { faults.push(`dialog: ${d.message()}`); void d.dismiss(); });
      await context.addInitScript(() => addEventListener("securitypolicyviolation", (e) => console.error(`policy: ${e.violatedDirective} ${e.blockedURI}`)));
      if (slow) await context.route("**/api/**", (route) => setTimeout(() => route.continue().catch(() => {}), Math.random() * slow));
      if (key) await page.goto(`${node.url}/console/#key=${key}`);
      await page.goto(`${node.url}/console/#/${hash}`);
      return Object.assign(page, {
        faults,
        go: async (to) => { await page.evaluate((h) => { location.hash = h; }, `#/${to}`); await quiet(page); },
        quiet: () => quiet(page),
        violations: () => violations(page),
        done: () => context.close(),
      });
    },
    stop: () => browser.close(),
  };
}

/** Waits until the page has its heading and no part of it waits for data. */
async function quiet(page) {
  await page.waitForFunction(() => document.querySelector("h1") && !document.querySelector(".waiting"));
}

/** What axe-core finds, in words. It runs outside the page's own policy. */
async function violations(page) {
  await page.evaluate(axe);
  const result = await page.evaluate(() => window.axe.run(document, { runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"] }));
  return result.violations.map((v) => `${v.id}: ${v.nodes.map((n) => n.target.join(" ") + " " + (n.any[0]?.message ?? "")).slice(0, 3).join("; ")}`);
}
