// The interval that the verdict of an optimization follows, against simulated truth.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { generator } from "./node.js";

const out = mkdtempSync(join(tmpdir(), "praetor-stats-")), here = (path) => new URL(path, import.meta.url).pathname;
execFileSync(here("node_modules/.bin/tsc"), [here("../ui/src/stats.ts"), "--target", "es2022", "--module", "esnext", "--outDir", "."], { cwd: out });
const { apart, baseline, change, channelFalls, channelsToAsk, comparable, differ, expected, fall, falls, interval, leader, liftRange, lostNoes, merit, moved, quietDays, quietFor, shifted, together, totalOf, withoutNew } = await import("data:text/javascript," + encodeURIComponent(readFileSync(join(out, "stats.js"), "utf8")));
rmSync(out, { recursive: true });

/** Of 2000 optimizations with 900 visitors and 100 held out a day, the percentages that say so on some day. */
function verdicts(days, rates, amount) {
  const random = generator(3), said = { worse: 0, better: 0 };
  for (let run = 0; run < 2000; run++) {
    const sides = [900, 100].map((daily, i) => ({ daily, rate: rates[i], sum: 0, squares: 0 }));
    for (let day = 1; day <= days; day++) {
      const [[m, vm], [h, vh]] = sides.map((s) => {
        const gap = () => 1 + Math.floor(Math.log(1 - random()) / Math.log(1 - s.rate)), n = day * s.daily; // to the next who converts
        for (let i = gap(); i <= s.daily; i += gap()) { const x = amount?.(random) ?? 1; s.sum += x; s.squares += x * x; }
        return [s.sum / n, (s.squares / n - (s.sum / n) ** 2) / n];
      });
      if (!m || !h) continue; // the API has no p
      const [lower, upper] = liftRange(100 * (m / h - 1), 100 * Math.sqrt(vm / h ** 2 + (m * m * vh) / h ** 4), !!amount);
      if (lower > 0 || upper < 0) { said[lower > 0 ? "better" : "worse"]++; break; }
    }
  }
  return { worse: said.worse / 20, better: said.better / 20 };
}

const money = (random) => -50 * Math.log(1 - random());
for (const [rate, most, amount] of [[0.007, 5], [0.02, 5], [0.05, 5], [0.05, 5, money], [0.02, 5, money]]) {
  test(`equal sides at ${rate}${amount ? " with amounts" : ""} seldom differ in 14 daily looks`, (t) => {
    const got = verdicts(14, [rate, rate], amount);
    t.diagnostic(JSON.stringify(got));
    assert.ok(got.worse + got.better <= most);
  });
}

test("30 % against 0.7 % is found in a week", (t) => {
  const got = verdicts(7, [0.3, 0.007]);
  t.diagnostic(JSON.stringify(got));
  assert.ok(got.better > 98);
});

test("a loss of everything is worse", () => {
  for (const lift of [-120, -100, -99.9]) assert.ok(liftRange(lift, 10)[1] < 0);
});

test("equal variants are seldom apart in 14 daily looks", (t) => {
  const random = generator(4), normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  const percent = (variants) => Array.from({ length: 500 }, () => {
    const sums = Array(variants).fill(0);
    return Array.from({ length: 14 }, (_, i) => i + 1).some((day) => apart(sums.map((_, v) => {
      const mean = (sums[v] += normal()) / day, half = 1.96 / Math.sqrt(day);
      return { mean, lower: mean - half, upper: mean + half };
    })));
  }).filter(Boolean).length / 5;
  const got = [2, 6, 50].map(percent);
  t.diagnostic(JSON.stringify(got));
  assert.ok(Math.max(...got) <= 5);
});

test("customers who return widen the range of an offer", () => {
  const count = { responses: 1000, positives: 200 }, other = { responses: 1000, positives: 250 };
  assert.deepEqual(interval({ ...count, designEffect: 10 }), interval({ responses: 100, positives: 20 }));
  assert.deepEqual([differ(count, other), differ({ ...count, designEffect: 10 }, other)], [true, false]);
});

test("an offer that has stopped working is found, and a steady one is not", (t) => {
  const random = generator(9), draw = (responses, rate) => ({ responses, positives: Array.from({ length: responses }, random).filter((x) => x < rate).length });
  const found = (daily, rate, now) => Array.from({ length: 500 }, () => {
    const last = draw(2 * daily, now), rest = draw(5 * daily, rate);
    return fall({ responses: 7 * daily, positives: last.positives + rest.positives, previous: draw(7 * daily, rate) }, last, together(10));
  }).filter(Boolean).length;
  const got = { steady: found(10, 0.2, 0.2) + found(100, 0.2, 0.2), half: found(100, 0.2, 0.1), stopped: found(100, 0.2, 0) };
  t.diagnostic(JSON.stringify(got));
  assert.ok(got.steady === 0 && got.half <= 5 && got.stopped === 500);
});

test("an offer that has lost its noes is found, and one whose share has doubled is not", () => {
  const week = (last) => ({ responses: 1000 + last.responses, positives: 100 + last.positives, previous: { responses: 1400, positives: 140 } });
  const found = (responses, positives) => fall(week({ responses, positives }), { responses, positives }, together(10));
  assert.deepEqual([Math.round(found(40, 40).before.positives), found(3, 3), found(4000, 1000)], [240, undefined, undefined]);
});

const sum = (all) => ({ responses: all.reduce((n, c) => n + c.responses, 0), positives: all.reduce((n, c) => n + c.positives, 0) });
const drawer = (random) => (responses, rate) => {
  let positives = 0;
  for (let i = 0; i < responses; i++) positives += random() < rate;
  return { responses, positives };
};

test("offers are compared within their channels", (t) => {
  const draw = drawer(generator(6)), rates = { web: 0.05, branch: 0.3 };
  /** Of 500 weeks with six offers, each shown less on the web than the one before, the percentages. */
  const weeks = (lift) => {
    const got = { pooledOther: 0, other: 0, standsOut: 0, first: 0, pooledFirst: 0 };
    for (let run = 0; run < 500; run++) {
      const offers = [1800, 1500, 1200, 800, 500, 200].map((web, i) => {
        const channels = Object.entries({ web, branch: 2000 - web }).map(([channelId, n]) => ({ channelId, ...draw(n, rates[channelId] * (i ? 1 : lift)) }));
        return { ...sum(channels), channels };
      });
      const channels = ["web", "branch"].map((channelId, k) => ({ channelId, ...sum(offers.map((o) => o.channels[k])) })), all = sum(offers), mean = all.positives / all.responses;
      const of = (o) => expected(o, channels, mean), lower = (o) => interval(o, together(6))[0], others = offers.slice(lift > 1 ? 1 : 0);
      got.pooledOther += others.some((o) => lower(o) > mean);
      got.other += others.some((o) => lower(o) > of(o));
      got.standsOut += lower(offers[0]) > of(offers[0]);
      got.first += offers.every((o) => merit(o, of(o)) <= merit(offers[0], of(offers[0])));
      got.pooledFirst += offers.every((o) => lower(o) <= lower(offers[0]));
    }
    return Object.fromEntries(Object.entries(got).map(([name, n]) => [name, n / 5]));
  };
  const equal = weeks(1), better = weeks(1.5);
  t.diagnostic(JSON.stringify({ equal, better }));
  assert.ok(equal.other <= 2.5 && better.first > 95 && better.standsOut > 75);
});

test("channels are not compared where the yeses have one of their own", () => {
  const web = { channelId: "web", contacts: 1000, responses: 0, positives: 0 }, none = { channelId: "", responses: 100, positives: 100 };
  assert.deepEqual([[web, none], [web, { ...none, positives: 20 }], [web]].map(comparable), [false, true, false]);
});

test("channels are not compared where the silence has none", () => {
  const web = { channelId: "web", responses: 500, positives: 300 }, none = { channelId: "", responses: 1500, positives: 0 };
  assert.deepEqual([[web, none], [{ ...web, impressions: 2000 }, none], [web, { ...none, responses: 5 }], [web, { ...none, channelId: "mail" }]].map(comparable), [false, true, true, true]);
});

test("impressions whose yeses are still to come are no fall", () => {
  const day = { contacts: 1000, responses: 100, positives: 100 }, today = { contacts: 5000, responses: 40, positives: 40 }, slow = { ...today, awaited: 4400 };
  const found = (last) => [change([last, day, day], day).days, !!fall({ ...last, contacts: 7000, positives: 240, previous: day }, last, together(4))];
  assert.deepEqual([found(today), found(slow)], [[1, true], [0, false]]);
});

test("a loss of noes is found after it has ended, and steady days have none", (t) => {
  const draw = drawer(generator(8));
  const found = (daily, rate, lost) => Array.from({ length: 500 }, () => {
    const days = Array.from({ length: 7 }, (_, i) => {
      const { positives } = draw(daily, rate);
      return { positives, responses: i === 3 || i === 4 ? positives + draw(daily - positives, 1 - lost).positives : daily };
    });
    return lostNoes({ ...sum(days), previous: draw(7 * daily, rate) }, days, together(10));
  }).filter(Boolean).length;
  const got = { steady: found(5, 0.5, 0) + found(20, 0.2, 0) + found(200, 0.1, 0) + found(100, 0.9, 0), all: found(200, 0.1, 1), half: found(200, 0.1, 0.5) };
  t.diagnostic(JSON.stringify(got));
  assert.ok(got.steady <= 2 && got.all > 490);
});

test("the mix of channels explains a change only where it changed", (t) => {
  const random = generator(11), yeses = (n, rate) => Array.from({ length: n }, random).filter((x) => x < rate).length;
  const sum = (all) => ({ responses: all.reduce((n, c) => n + c.responses, 0), positives: all.reduce((n, c) => n + c.positives, 0) });
  /** In how many of 500 runs the app is named, after 11 days with 100 answers in each channel and 3 days as given. */
  const named = (sizes, factor) => Array.from({ length: 500 }).filter(() => {
    const draw = (size, times) => Object.entries({ app: 0.2, web: 0.08, mail: 0.04 }).map(([channelId, rate], i) => {
      const responses = yeses(2 * size[i], 0.5);
      return { channelId, responses, positives: yeses(responses, rate * times) };
    });
    const before = draw([1100, 1100, 1100], 1), since = draw(sizes, factor), all = before.map((c, i) => ({ ...c, ...sum([c, since[i]]) }));
    const found = shifted({ ...sum(all), channels: all }, { ...sum(since), channels: since.filter((c) => c.responses) }, 3 / 11);
    return sizes[0] ? found : found?.channelId === "app" && found.lost;
  }).length;
  const silent = named([0, 300, 300], 1), fell = named([300, 300, 300], 0.5);
  t.diagnostic(JSON.stringify({ silent, fell }));
  assert.ok(silent >= 490 && fell <= 5);
});

/** A report of two weeks that end today. An offer has its contacts and its rate by days ago; its yeses take `delay` days on
 *  average. With `shown` the contacts are impressions, else noes come at once. */
function report(random, offers, { delay = 0, shown = false } = {}) {
  const total = (all) => ({ ...sum(all), contacts: Math.max(sum(all).responses, all.reduce((n, c) => n + c.impressions, 0)), impressions: all.reduce((n, c) => n + c.impressions, 0) });
  const both = offers.map(([daily, rate]) => {
    const days = Array.from({ length: delay ? 20 : 14 }, () => ({ impressions: 0, responses: 0, positives: 0 }));
    days.forEach((day, ago) => {
      const n = daily(ago), gap = () => 1 + Math.floor(Math.log(1 - random()) / Math.log(1 - rate(ago)));
      day[shown ? "impressions" : "responses"] += n;
      for (let i = gap(); i <= n; i += gap()) {
        const then = days[ago - Math.floor(random() - delay * Math.log(1 - random()))];
        if (!shown) day.responses--;
        if (then) { then.positives++; then.responses++; }
      }
    });
    return days;
  });
  const split = (days) => ({ ...total(days.slice(0, 7)), previous: total(days.slice(7, 14)), days: days.slice(0, 7).map((d) => total([d])) });
  const all = split(both[0].map((_, i) => total(both.map((days) => days[i]))));
  return { total: all, previous: all.previous, days: all.days, data: both.map(split), pagination: { hasMore: false } };
}

// The figures in docs/console.md are those of WEEKS=1000.
test("offers that ran on other days are compared fairly", (t) => {
  const runs = Number(process.env.WEEKS ?? 50), random = generator(12), always = (x) => () => x, last = (days, x, before = 0) => (ago) => (ago < days ? x : before), weekly = (days) => (ago) => (days.includes(ago % 7) ? 800 : 0);
  /** Of `runs` weeks, the percentages in which the last offer or another stands out, the last is first or is shown as worse, and a change is
   *  reported; each also for a plain average of the week. */
  const weeks = (offers, options) => {
    const got = { last: [0, 0], first: [0, 0], other: [0, 0], worse: [0, 0], change: [0, 0] };
    for (let run = 0; run < runs; run++) {
      const all = report(random, offers, options), z = together(offers.length);
      [baseline(all), { of: () => all.total.positives / all.total.contacts, rank: (o) => interval(o)[0] }].forEach(({ of, rank }, plain) => {
        const more = all.data.map((o) => interval(o, z)[0] > of(o));
        got.last[plain] += more.pop();
        got.first[plain] += Math.max(...all.data.map(rank)) === rank(all.data.at(-1));
        got.other[plain] += more.includes(true);
        got.worse[plain] += interval(all.data.at(-1), z)[1] < of(all.data.at(-1));
        got.change[plain] += change((plain ? all : withoutNew(all)).days, all.previous).days > 0;
      });
    }
    return Object.fromEntries(Object.entries(got).map(([name, both]) => [name, both.map((n) => (100 * n) / runs)]));
  };
  const steady = Array(3).fill([always(300), always(0.1)]), peak = (times) => (ago) => times * (ago % 7 < 3 ? 0.16 : 0.08), peaks = Array(4).fill([always(800), peak(1)]);
  const got = {
    equal: weeks([...steady, steady[0]]),
    better: weeks([...steady, [always(300), always(0.13)]]),
    worseOnGoodDays: weeks([...peaks, [weekly([0, 1, 2]), peak(0.9)]]),
    newOnGoodDays: weeks([...peaks, [last(3, 800), peak(0.9)]]),
    betterOnGoodDays: weeks([...peaks, [weekly([0, 1, 2]), peak(1.3)]]),
    betterOnBadDays: weeks([...peaks, [weekly([3, 4, 5, 6]), peak(1.3)]]),
    newAndSlow: weeks([...steady, [last(2, 1500), always(0.15)]], { delay: 1.5 }),
    eightDaysAndSlow: weeks([...steady, [last(8, 300), always(0.1)]], { delay: 1.5 }),
    betterOfTwoNew: weeks([...steady, [last(3, 800), always(0.1)], [last(3, 800), always(0.15)]], { delay: 1.5 }),
    mailings: weeks([4, 5, 6].map((ago) => [weekly([ago]), always(0.1)]), { delay: 1.5, shown: true }),
  };
  for (const [name, figures] of Object.entries(got)) t.diagnostic(`${name} ${JSON.stringify(figures)}`);
  for (const [name, { other }] of Object.entries(got)) assert.ok(other[0] <= 6, name);
  for (const name of ["equal", "worseOnGoodDays", "newOnGoodDays", "mailings"]) assert.ok(got[name].last[0] <= 4, name);
  for (const name of ["better", "betterOnGoodDays", "betterOfTwoNew"]) assert.ok(got[name].last[0] >= 55, name);
  assert.ok(got.worseOnGoodDays.first[0] <= 6 && got.newAndSlow.worse[0] === 0 && got.newAndSlow.change[0] <= 4);
});

test("an offer without a yes, or without a no, does not differ from itself", () => {
  for (let n = 1; n < 300; n++) assert.deepEqual([interval({ responses: n, positives: 0 })[0], interval({ responses: n, positives: n })[1]], [0, 1]);
});

/** Makes reports of 14 days. `plan(offer, ago)` has the answers and the rate of each channel. */
function tenant(random, plan, ids = ["A", "B", "C"], recorded = (rows) => rows) {
  const yeses = (n, rate) => { // by the gaps between them
    let found = -1;
    for (let i = 0; i <= n; found++) i += rate ? 1 + Math.floor(Math.log(1 - random()) / Math.log(1 - rate)) : Infinity;
    return found;
  };
  const everything = recorded(ids.flatMap((offerId) => Array.from({ length: 14 }, (_, ago) =>
    Object.entries(plan(offerId, ago)).map(([channelId, [responses, rate]]) => ({ offerId, ago, channelId, responses, positives: yeses(responses, rate) }))).flat()));
  const channelsOf = (all) => [...new Set(all.map((r) => r.channelId))].map((channelId) => ({ channelId, ...sum(all.filter((r) => r.channelId === channelId)) }));
  const report = (k, rows) => {
    const of = (all) => {
      const now = all.filter((r) => r.ago < k), was = all.filter((r) => r.ago >= k && r.ago < 2 * k);
      return { ...sum(now), previous: sum(was), channels: channelsOf(now), previousChannels: channelsOf(was), days: Array.from({ length: k }, (_, ago) => sum(now.filter((r) => r.ago === ago))) };
    };
    return { ...of(rows), total: sum(rows.filter((r) => r.ago < k)), data: ids.map((offerId) => ({ offerId, ...of(rows.filter((r) => r.offerId === offerId)) })), pagination: { total: ids.length, hasMore: false } };
  };
  return (k) => {
    const all = report(k, everything);
    return k === 7 ? { ...all, ofChannels: channelsToAsk(all).map((channelId) => ({ channelId, ...report(k, everything.filter((r) => r.channelId === channelId)) })) } : all;
  };
}

// The figures in docs/console.md are those of WEEKS=200.
test("a change of the mix of channels is no loss of answers, and no offer wins because a better one is in doubt", (t) => {
  const runs = Number(process.env.WEEKS ?? 10), random = generator(13);
  /** The percentages of weeks in which A or another offer is named, an offer is left out of the average, has fallen, has lost noes or has moved. */
  const weeks = (plan) => {
    const got = { A: 0, other: 0, without: 0, fell: 0, noes: 0, moved: 0 }, z = together(3);
    for (let run = 0; run < runs; run++) {
      const report = tenant(random, plan), all = report(7), last = report(2), turn = change(all.days, all.previous).days;
      const winner = leader(all, last, turn ? report(turn) : undefined).winner?.offerId;
      got.A += winner === "A";
      got.other += !!winner && winner !== "A";
      got.without += baseline(all).without.length > 0;
      got.fell += falls(all, last).length > 0 || !!fall(totalOf(all), totalOf(last), together(1));
      got.noes += all.data.some((o) => lostNoes(o, o.days, z));
      got.moved += all.data.some((o) => moved(o, z));
    }
    return Object.fromEntries(Object.entries(got).map(([name, n]) => [name, (100 * n) / runs]));
  };
  /** A is the best in app and mail. `edit` changes its channels of a day. */
  const shop = (edit, merits = { A: 1.7, B: 1.2, C: 0.6 }, size = 1) => (id, ago) => {
    const usual = { app: [120 * size, 0.16 * merits[id]], mail: [30 * size, 0.02 * merits[id]] };
    return { ...usual, ...(id === "A" && edit(ago, usual)) };
  };
  const mailed = (day, n) => (ago, { mail }) => ago === day && { mail: [n, mail[1]] };
  const noYeses = (days) => (ago, { app, mail }) => ago < days && { app: [app[0], 0], mail: [mail[0], 0] };
  const harmless = {
    control: weeks(shop(() => {})),
    mailing: weeks(shop(mailed(3, 7000))),
    mailingYesterday: weeks(shop(mailed(1, 3000))),
    mailingLastWeek: weeks(shop(mailed(9, 7000))),
    mailedDaily: weeks(shop((_, { mail }) => ({ mail: [10000, mail[1]] }), { A: 1.7, B: 1.5, C: 0.6 }, 3)),
    newChannel: weeks(shop((ago) => ago < 2 && { sms: [3000, 0.01] })),
    goodChannel: weeks(shop((ago) => ago % 7 === 3 && { branch: [ago < 7 ? 1500 : 40, 0.8] })),
  };
  const losses = {
    yeses: weeks(shop(noYeses(2))),
    yesesOfTheWeek: weeks(shop(noYeses(7), undefined, 3)),
    yesesWithMailing: weeks(shop((ago, usual) => ({ ...mailed(1, 3000)(ago, usual), ...(ago < 2 && { app: [120, 0] }) }))),
    noes: weeks(shop((ago) => ago < 2 && { app: [33, 1], mail: [1, 1] })),
    earlierNoes: weeks(shop((ago) => [3, 4].includes(ago) && { app: [33, 1], mail: [1, 1] })),
  };
  const overtaken = weeks((id, ago) => ({ web: [300, { A: ago > 2 ? 0.24 : 0.12, B: 0.15, C: 0.12 }[id]] }));
  const onlyYeses = weeks((id) => ({ web: [300, 0.08], ...(id === "A" && { branch: [20, 1] }) }));
  const mostYeses = weeks(shop((ago, { app, mail }) => ago < 2 && { app: [app[0], app[1] / 4], mail: [mail[0], mail[1] / 4] }));
  for (const [name, got] of Object.entries({ ...harmless, ...losses, overtaken, onlyYeses, mostYeses })) {
    t.diagnostic(`${name} ${JSON.stringify(got)}`);
    assert.ok(got.other <= 5, name);
  }
  for (const [name, got] of Object.entries(harmless)) assert.ok(got.without + got.fell + got.noes <= 1 && got.moved <= 30, name);
  for (const name of ["control", "mailing", "mailingYesterday", "mailingLastWeek"]) assert.ok(harmless[name].A >= 80, name);
  for (const name of ["yeses", "yesesWithMailing", "noes"]) assert.ok(losses[name].fell >= 90, name);
  assert.ok(mostYeses.fell >= 30 && losses.yesesOfTheWeek.without >= 95 && losses.earlierNoes.noes >= 95 && overtaken.A <= 10 && onlyYeses.A <= 5);
});

// The figures in docs/console.md are those of WEEKS=200.
test("a sale that is over, or a change of last week, gets no wrong date and names no wrong offer", (t) => {
  const runs = Number(process.env.WEEKS ?? 40), random = generator(17);
  /** The percentages of weeks with a change within the week, with one that has ended, and with A or another offer in the heading. */
  const weeks = (factor) => {
    const got = { since: 0, ended: 0, A: 0, other: 0 };
    for (let run = 0; run < runs; run++) {
      const report = tenant(random, (id, ago) => ({ web: [400, { A: 0.15, B: 0.1, C: 0.05 }[id] * factor(ago)] })), all = report(7), turn = change(all.days, all.previous);
      const { winner, rival } = leader(all, report(2), turn.days ? report(turn.days) : undefined), named = (winner ?? rival)?.offerId;
      got.since += turn.days > 0;
      got.ended += !!turn.ended;
      got.A += named === "A";
      got.other += !!named && named !== "A";
    }
    return Object.fromEntries(Object.entries(got).map(([name, n]) => [name, (100 * n) / runs]));
  };
  const during = (newest, oldest, factor) => weeks((ago) => (ago >= newest && ago <= oldest ? factor : 1));
  const got = { saleLastWeek: during(9, 11, 2.5), saleAllLastWeek: during(7, 13, 2), fellLastWeek: during(0, 9, 0.5), sale: during(3, 4, 2.5), loss: during(3, 4, 0), fell: during(0, 3, 0.5) };
  for (const [name, figures] of Object.entries(got)) t.diagnostic(`${name} ${JSON.stringify(figures)}`);
  for (const [name, { other }] of Object.entries(got)) assert.ok(other <= 5, name);
  for (const name of ["saleLastWeek", "saleAllLastWeek", "fellLastWeek"]) assert.ok(got[name].since <= 15 && got[name].A >= 90, name);
  assert.ok(got.sale.ended >= 95 && got.loss.ended >= 95 && got.fell.since >= 95 && got.fell.ended <= 5);
});

/** Moves all yeses to one channel, as a checkout does that sends its own. The impressions stay where they were. */
const checkout = (channelId) => (rows) => Object.values(rows.reduce((days, r) => ((days[r.offerId + r.ago] ??= []).push(r), days), {})).flatMap((day) => {
  const { positives } = sum(day), shown = day.find((r) => r.channelId === channelId)?.responses ?? 0;
  return [...day.filter((r) => r.channelId !== channelId).map((r) => ({ ...r, positives: 0 })), { ...day[0], channelId, responses: Math.max(shown, positives), positives }];
});

/** A shop by chance: 3 to 7 offers in 1 to 4 channels, with even or uneven mixes, good and bad days, days off, and mailings.
 *  An offer's merit is the same in all channels. In half of the shops one is clearly the best: 1.4 times the next. */
function anyShop(random, kind) {
  const between = (a, b) => a * (b / a) ** random(), upTo = (n) => Math.floor(n * random()), seven = (f) => Array.from({ length: 7 }, f);
  const ids = [..."ABCDEFG"].slice(0, 3 + upTo(5)), merits = Object.fromEntries(ids.map((id) => [id, between(0.55, 1.3)])), best = random() < 0.5 && ids[upTo(ids.length)];
  if (best) merits[best] = 1.4 * Math.max(...ids.filter((id) => id !== best).map((id) => merits[id]));
  const uneven = between(1, 5), swing = between(1, 1.6), days = seven(() => between(1 / swing, swing)), traffic = seven(() => between(0.7, 1.4));
  const channels = ["web", "app", "store", "call"].slice(0, kind === "checkout" ? 2 + upTo(3) : 1 + upTo(4)).map((id) => {
    const size = between(40, 250);
    return { id, rate: between(0.03, 0.25), sizes: Object.fromEntries(ids.map((o) => [o, size * between(1 / uneven, uneven)])) };
  });
  const off = Object.fromEntries(ids.map((id) => [id, random() < 0.15 ? seven((_, d) => d > 0 && random() < 0.5) : []]));
  const mailings = Array.from({ length: { plain: 0, checkout: upTo(2) }[kind] ?? 1 + upTo(3) }, () => {
    const to = [ids[upTo(ids.length)], ...ids.filter(() => random() < 0.2)];
    return { to, day: upTo(7), every: random() < 0.7 ? 7 : 14, size: between(1000, 8000) };
  });
  const mailRate = kind === "deadMailings" ? 0 : between(0.005, 0.04);
  const report = tenant(random, (id, ago) => {
    const rate = (r) => Math.min(r * merits[id] * days[ago % 7], 0.9), mails = mailings.reduce((n, m) => n + (m.to.includes(id) && ago % m.every === m.day ? Math.round(m.size) : 0), 0);
    const usual = off[id][ago % 7] ? [] : channels.map((c) => [c.id, [Math.round(c.sizes[id] * traffic[ago % 7]), rate(c.rate)]]);
    return { ...Object.fromEntries(usual), ...(mails && { mail: [mails, rate(mailRate)] }) };
  }, ids, kind === "checkout" ? checkout("web") : undefined);
  return { report, best, merits, mean: ids.reduce((n, id) => n + merits[id], 0) / ids.length };
}

/** The offer that the page names, and its first row. */
function shown(report) {
  const all = report(7), turn = change(withoutNew(all).days, all.previous).days, { rank, atMix } = baseline(all);
  const top = (by) => all.data.reduce((a, b) => (by(b) > by(a) ? b : a)).offerId;
  return { named: leader(all, report(2), turn ? report(turn) : undefined).winner?.offerId, first: top(rank), earns: atMix(all.data[0]) && top((o) => atMix(o).share) };
}

// The figures in docs/console.md are those of WEEKS=500.
test("in any shop an offer below the average seldom leads, and a clear best one is found", (t) => {
  const runs = Number(process.env.WEEKS ?? 40), random = generator(15), percent = (n, of) => Math.round((1000 * n) / of) / 10;
  const got = Object.fromEntries(["plain", "mailings", "deadMailings", "checkout"].map((kind) => {
    const weeks = Array.from({ length: runs }, () => { const { report, ...shop } = anyShop(random, kind); return { ...shop, ...shown(report) }; }), clear = weeks.filter((w) => w.best);
    const poor = (as) => percent(weeks.filter((w) => w.merits[w[as]] < w.mean).length, runs), best = (as) => percent(clear.filter((w) => w[as] === w.best).length, clear.length);
    return [kind, { poorNamed: poor("named"), poorFirst: poor("first"), bestNamed: best("named"), bestFirst: best("first"), poorEarns: poor("earns"), bestEarns: best("earns") }];
  }));
  for (const [kind, figures] of Object.entries(got)) t.diagnostic(`${kind} ${JSON.stringify(figures)}`);
  for (const [kind, [poorFirst, bestNamed, bestFirst]] of Object.entries({ plain: [5, 85, 95], mailings: [5, 80, 95], deadMailings: [10, 35, 80], checkout: [20, 10, 60] })) {
    assert.ok(got[kind].poorNamed <= 2.5 && got[kind].poorFirst <= poorFirst && got[kind].bestNamed >= bestNamed && got[kind].bestFirst >= bestFirst, kind);
  }
});

test("the worst offer does not lead by a newsletter, or by the channel of the checkout", (t) => {
  const runs = Number(process.env.WEEKS ?? 10), random = generator(16), merits = { shoes: 1.3, bags: 1.15, coats: 1, hats: 1, socks: 0.55 };
  const newsletter = (id, ago) => ({ web: [90, 0.07 * merits[id]], app: [50, 0.16 * merits[id]], store: [15, 0.3 * merits[id]], ...(id === "socks" && ago % 7 === 4 && { mail: [4000, 0.015 * merits[id]] }) });
  const shop = { shoes: { web: [100, 0.1], app: [50, 0.2] }, bags: { web: [100, 0.06], app: [50, 0.12] }, hats: { web: [20, 0.05], app: [200, 0.1] } };
  const weeks = (worst, ...of) => {
    const all = Array.from({ length: runs }, () => shown(tenant(random, ...of))), percent = (f) => (100 * all.filter(f).length) / runs;
    return { worstNamed: percent((w) => w.named === worst), worstFirst: percent((w) => w.first === worst), bestNamed: percent((w) => w.named === "shoes"), bestFirst: percent((w) => w.first === "shoes") };
  };
  const got = [weeks("socks", newsletter, Object.keys(merits)), weeks("hats", (id) => shop[id], Object.keys(shop), checkout("web"))];
  t.diagnostic(JSON.stringify(got));
  for (const { worstNamed, worstFirst, bestFirst } of got) assert.ok(worstNamed === 0 && worstFirst <= 10 && bestFirst >= 60);
});

// The figures in docs/console.md are those of WEEKS=300.
test("an offer that suits one channel is compared at the mix of the shop", (t) => {
  const runs = Number(process.env.WEEKS ?? 20), random = generator(18);
  /** Gold is shown mostly in the app, Basic mostly on the web. The percentages of weeks in which Gold stands out, and has the higher figure. */
  const weeks = (ofWeb, rate) => {
    const shop = { gold: { app: [86, 0.35], web: [ofWeb, rate] }, basic: { app: [86, 0.2], web: [357, 0.2] } };
    const all = Array.from({ length: runs }, () => {
      const report = tenant(random, (id) => shop[id], Object.keys(shop)), week = report(7), { atMix } = baseline(week), [gold, basic] = week.data.map((o) => atMix(o).share);
      return { named: shown(report).named === "gold", ahead: gold > basic, gold };
    });
    const mean = (key) => Math.round((1000 * all.reduce((n, w) => n + w[key], 0)) / runs) / 10;
    return { named: mean("named"), ahead: mean("ahead"), gold: mean("gold") };
  };
  const got = { worse: weeks(21, 0.03), seldomOnWeb: weeks(6, 0.03), better: weeks(21, 0.35), betterInApp: weeks(21, 0.2) };
  t.diagnostic(JSON.stringify(got));
  assert.ok(got.worse.named === 0 && got.worse.ahead === 0 && Math.abs(got.worse.gold - 13) < 1 && got.seldomOnWeb.named <= 15);
  assert.ok(got.better.named >= 95 && got.better.ahead >= 95 && got.betterInApp.named >= 90);
});

test("an offer does not win because a better one repeats its impressions", () => {
  const report = tenant(generator(18), (id) => ({ web: [400, { A: 0.08, B: 0.16, C: 0.1 }[id]] })), all = report(7);
  for (const o of all.data) o.silent = o.responses - o.positives;
  const repeat = (o) => Object.assign(o, { impressions: o.responses, responses: o.positives, silent: 0, doubts: { repeatedImpressions: o.responses * 2 / 3 } });
  assert.equal(leader(all, report(2)).winner.offerId, "B");
  repeat(all.data.find((o) => o.offerId === "A"));
  assert.equal(leader(all, report(2)).rival.offerId, "A");
  repeat(all.data.find((o) => o.offerId === "B"));
  assert.equal(leader(all, report(2)).winner.offerId, "B");
});

test("an offer does not win by yeses that may count twice, or not at all", () => {
  for (const [id, doubt, part] of [["A", "uncountedPositives", 2], ["B", "repeatedPositives", 0.5], ["B", "uncountedNegatives", 10], ["A", "unjoinedPositives", 4]]) {
    const report = tenant(generator(18), (id) => ({ web: [400, { A: 0.11, B: 0.16, C: 0.05 }[id]] })), all = report(7), offer = all.data.find((o) => o.offerId === id);
    offer.doubts = { [doubt]: offer.positives / 50 };
    assert.equal(leader(all, report(2)).winner.offerId, "B");
    offer.doubts = { [doubt]: offer.positives * part };
    assert.equal(leader(all, report(2)).rival.offerId, "A");
  }
});

test("lost impressions are found where some customers say no", (t) => {
  const random = generator(20), draw = (n, p) => Array.from({ length: n }).filter(() => random() < p).length;
  const sum = (days) => Object.fromEntries(Object.keys(days[0]).map((k) => [k, days.reduce((n, d) => n + d[k], 0)]));
  const found = (impressions, noes = () => 0.15) => Array.from({ length: 200 }).filter(() => {
    const days = Array.from({ length: 14 }, (_, ago) => { const positives = draw(350, 0.1); return { impressions: impressions(ago), positives, responses: positives + draw(350 - positives, noes(ago)) }; });
    return lostNoes({ ...sum(days.slice(0, 7)), previous: sum(days.slice(7)) }, days.slice(0, 7), together(3));
  }).length;
  const lostFor = (days) => (ago) => (ago < days ? 0 : 350);
  const got = { none: found(lostFor(0)), two: found(lostFor(2)), four: found(lostFor(4)), noesInstead: found(lostFor(4), (ago) => (ago < 4 ? 1 : 0.15)), mailing: found((ago) => (ago % 7 === 6 ? 2450 : 0), () => 0.3) };
  t.diagnostic(JSON.stringify(got));
  assert.ok(got.none === 0 && got.two >= 180 && got.four === 200 && got.noesInstead <= 10 && got.mailing <= 10);
});

test("an offer does not win after another has taken its place", (t) => {
  const random = generator(21), wins = (days) => Array.from({ length: 100 }).filter(() =>
    shown(tenant(random, (id, ago) => ({ web: [600, id === "C" ? 0.21 : (id === "A") === ago < days ? 0.17 : 0.3] }))).named === "A").length;
  const got = { swapped: wins(2), steady: wins(0) };
  t.diagnostic(JSON.stringify(got));
  assert.deepEqual(got, { swapped: 0, steady: 100 });
});

test("an offer does not win because a better one had an outage", () => {
  const random = generator(19), rates = { A: 0.16, B: 0.125, C: 0.08, D: 0.08, E: 0.08, F: 0.08 };
  const wins = (offer, lost) => Array.from({ length: 100 }).filter(() =>
    shown(tenant(random, (id, ago) => ({ web: [200, id === "A" && lost.includes(ago) ? 0 : rates[id]] }), Object.keys(rates))).named === offer).length;
  const [wrong, right] = [wins("B", [3, 4, 5]), wins("A", [])];
  console.log(`with the outage B stands out in ${wrong} of 100 weeks; without it A in ${right}`);
  assert.ok(wrong <= 5 && right >= 90);
});

test("an offer does not win against one that it never met, by beating a poor neighbour", () => {
  const shop = { shoes: { web: [300, 0.16] }, bags: { web: [300, 0.1] }, warranty: { till: [300, 0.03] }, card: { till: [600, 0.005] } };
  const report = tenant(generator(17), (id) => shop[id], Object.keys(shop)), { winner, rival } = leader(report(7), report(2));
  assert.deepEqual([winner?.offerId, rival?.offerId], [undefined, "shoes"]);
});

test("a channel that has grown is named, and not one that has as many answers as before", () => {
  const report = tenant(generator(14), (_, ago) => ({ mail: [120, 0.05], ...(ago < 3 && { app: [120, 0.25] }) }));
  assert.deepEqual(shifted(totalOf(report(14)), totalOf(report(3)), 3 / 11), { channelId: "app", before: 0, since: 0.5, lost: false });
});

test("where the yeses have no channel, a loss is found only if the mix of channels is the same", () => {
  const of = (web, mail, positives) => ({ contacts: web + mail, responses: positives, positives, channels: [["web", web], ["mail", mail]].map(([channelId, contacts]) => ({ channelId, contacts, responses: 0, positives: 0 })).concat({ channelId: "", responses: positives, positives }) });
  const found = (mail, yeses) => !!fall({ ...of(7000, 500 + mail, 500 + yeses), previous: of(0, 0, 0) }, of(2000, mail, yeses), together(3));
  assert.deepEqual([found(200, 200), found(200, 10), found(20000, 300)], [false, true, false]);
});

test("days without an answer are reported, but no weekend", () => {
  const quiet = (answers) => quietDays([...answers].map((n) => ({ responses: 10 * n, positives: 0 })));
  assert.deepEqual(["00011111111111", "00111111111111", "00011111001111", "00000000011111", "00000000000000"].map(quiet), [3, 0, 0, 9, 0]);
});

test("with slow yeses a day is quiet only without impressions", () => {
  const of = (contacts, responses) => ({ contacts, responses, positives: responses }), days = [of(0, 0), of(0, 0), of(90, 0), of(90, 9)];
  assert.deepEqual([0, 50].map((awaited) => quietFor(days, { ...of(180, 9), awaited })), [3, 2]);
});

test("a channel that loses its yeses is named, and no other", (t) => {
  const runs = 500, random = generator(29);
  const named = (edit) => {
    const got = { app: 0, web: 0, mail: 0 };
    for (let run = 0; run < runs; run++) {
      const report = tenant(random, (id, ago) => ({ app: [50, 0.18], web: [150, 0.2], mail: [30, 0.02], ...edit(ago) }));
      for (const { since } of channelFalls(report(7), report(2))) got[since.channelId]++;
    }
    t.diagnostic(JSON.stringify(got));
    return got;
  };
  for (const harmless of [() => ({}), (ago) => ago === 1 && { mail: [5000, 0.02] }, (ago) => ago < 2 && { app: [50, 0.12] }]) assert.deepEqual(named(harmless), { app: 0, web: 0, mail: 0 });
  for (const days of [2, 4]) assert.deepEqual(named((ago) => ago < days && { app: [50, 0] }), { app: runs, web: 0, mail: 0 });
});

test("an offer does not win because only the others count their silent customers", () => {
  const winner = (silentOfC, channelOfC = "web") => {
    const report = tenant(generator(5), (id) => ({ A: { web: [200, 0.2] }, B: { web: [200, 0.2] }, C: { [channelOfC]: [40, 0.45] }, D: { phone: [200, 0.2] } })[id], [..."ABCD"]);
    const all = report(7);
    for (const o of all.data) o.silent = o.responses * ({ C: silentOfC, D: 0 }[o.offerId] ?? 0.7);
    return leader(all, report(2)).winner?.offerId;
  };
  assert.deepEqual([winner(0), winner(0.4), winner(0, "phone")], [undefined, "C", "C"]);
});

test("an offer does not win because most of its customers defer", () => {
  const report = tenant(generator(18), (id) => ({ web: [400, { A: 0.08, B: 0.16, C: 0.1 }[id]] })), all = report(7);
  const b = leader(all, report(2)).winner;
  b.neutral = 2 * b.responses;
  assert.equal(leader(all, report(2)).rival.offerId, "C");
});

test("the mark of an offer is an average, also next to a channel without a yes", () => {
  const none = { responses: 0, positives: 0 }, of = (channelId, responses, positives) => ({ channelId, responses, positives });
  const data = [of("web", 1000, 40), of("web", 1000, 360), of("partner", 420, 0)].map((c, i) => ({ ...c, offerId: "o" + i, previous: none, channels: [c], days: [c] }));
  const all = { data, total: { responses: 2420, positives: 400 }, previous: none, channels: [of("web", 2000, 400), of("partner", 420, 0)], days: [{ responses: 2420, positives: 400 }], pagination: {} };
  all.ofChannels = all.channels.map((c) => ({ total: c, days: [c], channels: [c], data: data.filter((o) => o.channelId === c.channelId), pagination: {} }));
  assert.ok(Math.abs(baseline(all).mark(data[0]) - 0.2) < 0.01, String(baseline(all).mark(data[0])));
});

test("an offer does not win because a robot sees a better one", () => {
  const report = tenant(generator(7), (id) => ({ web: { A: [388, 0.077], B: [100, 0.2], C: [100, 0.1] }[id] })), all = report(7);
  assert.equal(leader(all, report(2)).winner.offerId, "B");
  all.data.find((o) => o.offerId === "A").designEffect = 1500;
  assert.equal(leader(all, report(2)).rival.offerId, "A");
});

test("no offer stands out next to a new one that is twice as good", () => {
  const random = generator(54), rates = { silver: 0.14, tin: 0.05, lead: 0.05 };
  const named = (gold) => Array.from({ length: 10 }, () =>
    shown(tenant(random, (id, ago) => ({ web: id === "gold" ? [ago < 6 ? 100 : 0, gold] : [100, rates[id]] }), ["gold", ...Object.keys(rates)])).named).filter((id) => id === "silver").length;
  assert.equal(named(0.3), 0);
  assert.ok(named(0.05) >= 8);
});

test("an offer does not win by losing most of its noes for long", (t) => {
  const random = generator(23), rates = { A: 0.2, B: 0.12, C: 0.1, D: 0.07 }, left = 0.07 + 0.93 * 0.15;
  const named = (ofD) => Array.from({ length: 100 }, () => shown(tenant(random, (id, ago) => ({ web: (id === "D" && ofD(ago)) || [150, rates[id]] }), Object.keys(rates))).named);
  const wins = (offer, ofD) => named(ofD).filter((id) => id === offer).length, lost = (days) => (ago) => ago < days && [Math.round(150 * left), 0.07 / left];
  const got = { lost9: wins("D", lost(9)), lost11: wins("D", lost(11)), steady: wins("A", lost(0)), better: wins("D", (ago) => ago < 9 && [150, 0.33]), lessOften: wins("A", (ago) => ago < 9 && [30, 0.07]) };
  t.diagnostic(JSON.stringify(got));
  assert.ok(got.lost9 <= 2 && got.lost11 <= 2 && got.steady >= 98 && got.better >= 95 && got.lessOften >= 95);
});
