// What a test has shown, in a sentence. It follows the interval that holds however often somebody
// looks, so a verdict does not flicker and may be acted on at any time.
import { useGet } from "./api";
import { amount, day, days, field, list, num, pct, plural, points, signed } from "./format";
import { withSharedLearning } from "./shared-learning";
import { apart, liftRange, sure } from "./stats";

export const ends = (e: any): number => (e.startedAt ? Date.parse(e.startedAt) + e.promoteAfterDays * 86400e3 : Infinity);

/** The test that answers for a family: the active one, else a paused one. */
export const openTest = (family: string, tests: any[] = []): any =>
  ["active", "paused"].map((status) => tests.find((e) => e.family === family && e.status === status)).find(Boolean);

/** Whether a model answers as its family's champion. That of an open test does, also if nobody promoted it. */
export const actsAsChampion = (m: any, tests?: any[]): boolean =>
  m.registryStatus === "champion" || openTest(m.family, tests)?.championModelId === (m.modelId ?? m.id);

export const challenges = (e: any, modelId: string): boolean => !!e.challengers?.some((c: any) => c.modelId === modelId);

export const takesPart = (e: any, modelId: string): boolean => e.championModelId === modelId || challenges(e, modelId);

export const isOpen = (e: any): boolean => e.status === "active" || e.status === "paused";

/** Of the tests that have started, the last one. */
export const latest = (tests: any[]): any => tests.filter((e) => e.startedAt).sort((a, b) => b.startedAt.localeCompare(a.startedAt))[0];

/** The days say when the last answer came. */
export const resultsOf = (id: string): string => `v1/experiments/${encodeURIComponent(id)}/results?by=day`;

/** Without a winner, `earner` is the challenger that is shown to earn more than the champion. */
export interface Conclusion { answer: string; text: string; winner?: any; earner?: any; decided: boolean; broken?: boolean; harmful?: boolean }

export const variantName = (v: string): string => (v === "__champion__" ? "Champion" : v === "__holdout__" ? "Holdout" : v);

/** The names of all models by their ids. */
export function useNames(): Map<string, string> {
  return new Map((useGet<any[]>("+v1/families").data ?? []).flatMap((f) => f.members).map((m: any) => [m.modelId, m.name]));
}

/** 1 where a comparison shows more than the champion, −1 where less, else 0. */
const direction = (anytime: any): number => (anytime?.conclusive ? Math.sign(anytime.lower) : 0);

/** The direction of a variant's rate. Where the test has values, they must show the same. */
const agreed = (v: any): number => (!v.late?.warning && (!v.value || direction(v.value.anytime) === direction(v.anytime)) ? direction(v.anytime) : 0);

/** What rate and value show if that is not the same, else nothing. */
export function disagreement(v: any): string {
  const rate = direction(v.anytime), value = direction(v.value?.anytime);
  const doubted = v.value?.uncounted?.warning;
  if (!v.value || (rate === value && !doubted) || v.late?.warning) return "";
  const accepted = `is accepted ${rate > 0 ? "more" : "less"}`, earns = `earns ${value > 0 ? "more" : "less"}`;
  if (doubted) return `${rate ? accepted : "is not decided"}; uncounted values put what it earns in doubt`;
  return !value ? `${accepted}; what it earns is not decided` : rate ? `${earns}, but ${accepted}` : `${earns}; its rate is not decided`;
}

/** The result of a challenger, unless the test cannot be trusted. */
const resultOf = (r: any, modelId: string): any =>
  !r.srm.warning && !r.mixedSplits && r.variants.find((x: any) => x.modelId === modelId && !x.variant.startsWith("__"));

function isWorse(r: any, modelId: string): boolean {
  const v = resultOf(r, modelId);
  return !!v && agreed(v) < 0;
}

/** Whether a challenger is shown to be behind in its rate or in its value. */
export function isBehind(r: any, modelId: string): boolean {
  const v = resultOf(r, modelId);
  return !!v && Math.min(direction(v.anytime), direction(v.value?.anytime)) < 0;
}

const championOf = (r: any): any => r.variants.find((v: any) => v.variant === "__champion__");

/** The ids of the models that a test shows to be better than this one. Challengers are compared only with the champion. */
export function lostTo(r: any, modelId: string): string[] {
  const champion = championOf(r)?.modelId;
  if (modelId !== champion) return isWorse(r, modelId) ? [champion] : [];
  return r.variants.filter((v: any) => v === resultOf(r, v.modelId) && agreed(v) > 0).map((v: any) => v.modelId);
}

/** Whether the reset that a challenger's result names is that of the champion. */
const byChampion = (r: any, v: any): boolean => r.variants.some((c: any) => c.variant === "__champion__" && c.resetAt === v.resetAt);

/** What a test shows against one of its models, as the end of a sentence; empty if nothing. */
export function against(e: any, r: any, modelId: string): string {
  if (modelId === e.championModelId && lostTo(r, modelId).length) {
    return championOf(r).sharedLearning ? "is behind in a test that may be unfair to it" : isOpen(e) ? "is worse than a challenger in its test" : "lost its last test";
  }
  const v = resultOf(r, modelId);
  if (!v) return "";
  if (v.resetAt && agreed(v) >= 0) return `${byChampion(r, v) ? "was compared with a champion that " : ""}was reset or replaced on ${day(v.resetAt)}, after most answers of its test`;
  if (v.daysWarning?.rival.variant === v.variant) return `is behind in its ${isOpen(e) ? "" : "last "}test, but some days put that in doubt`;
  if (v.sharedLearningWarning && v.sharedLearning && agreed(v) < 0) return "is behind in a test that may be unfair to it";
  if (agreed(v) < 0) return isOpen(e) ? "is worse than the champion in its test" : "lost its last test";
  if (isOpen(e) && v.lastDays && v.lastDays.rate < v.lastDays.championRate) return "is behind on the last days of its test";
  if (r.countedSince && !direction(v.anytime) && !direction(v.value?.anytime)) return `has no verdict since the split of its ${isOpen(e) ? "" : "last "}test was changed`;
  return disagreement(v) && isBehind(r, modelId) ? `in its ${isOpen(e) ? "" : "last "}test ${disagreement(v)}` : "";
}

/** What to say instead of a verdict that some days put in doubt. */
function inDoubt(w: any, byDay: any[], name: (variant: string) => string): { answer: string; text: string } {
  const leader = name(w.leader.variant), rival = name(w.rival.variant), behind = w.reason === "leader_behind";
  const when = w.from === w.to ? `on ${day(w.from)}` : `from ${day(w.from)} to ${day(w.to)}`;
  if (w.reason === "rival_missing") {
    return {
      answer: `Not decided: ${rival} lacks answers ${when}`,
      text: `${leader} had ${plural(w.leader.samples, "answer")} then, and ${rival} ${num(w.rival.samples)}. The other days show no winner. Check that the answers of both arrive, and none from outside the test.`,
    };
  }
  if (w.reason === "leader_missing") {
    return {
      answer: `Not decided: ${leader} leads, but lacks answers since ${day(w.from)}`,
      text: `${leader} has had ${plural(w.leader.samples, "answer")} since then, and ${rival} ${num(w.rival.samples)}. Check that its offers are shown, and that its answers arrive.`,
    };
  }
  if (w.reason === "value_changed") {
    return {
      answer: `Not decided: what the variants earn was different ${when}`,
      text: `Then an answer earned ${amount(w.leader.mean ?? 0)} with ${leader}, and ${amount(w.rival.mean ?? 0)} with ${rival}. On the other days it was ${amount(w.leader.otherMean ?? 0)} and ${amount(w.rival.otherMean ?? 0)}. Check that the values of both arrive.`,
    };
  }
  if (w.reason === "lead_faded") {
    return {
      answer: `Not decided: the lead of ${leader} has faded`,
      text: `At first ${leader} had ${pct(w.leader.otherRate)}, and ${rival} ${pct(w.rival.otherRate)}. They had ${pct(w.leader.rate)} and ${pct(w.rival.rate)} ${when}, which shows no winner.`,
    };
  }
  const lasts = !byDay.some((d) => d.date > w.to && d.variants.some((v: any) => v.variant === w.rival.variant && v.positives));
  const since = lasts ? `since ${day(w.from)}` : when;
  const found = behind ? `${leader} leads over the whole test, but is behind` : w.rival.rate ? `${rival} had far fewer yeses` : `${rival} ${lasts ? "has had" : "had"} no yes`;
  return {
    answer: `Not decided: ${found} ${since}`,
    text: `${leader} had ${pct(w.leader.rate)} of ${plural(w.leader.samples, "answer")} ${when}, and ${rival} ${pct(w.rival.rate)} of ${num(w.rival.samples)}.` +
      (behind ? "" : ` On the other days ${rival} had ${pct(w.rival.otherRate)}, and they show no winner.`) + " Check that both work and that their yeses arrive.",
  };
}

/** Names the variants whose yeses have no values, although others have some; empty if there are none. */
export function withoutValues(r: any, names: Map<string, string>): string {
  const lacking = r.variants.filter((v: any) => v.value?.missing && v.positives && !v.value.mean);
  const named = lacking.map((v: any) => (v.variant === "__holdout__" ? "the holdout" : names.get(v.modelId) ?? variantName(v.variant)));
  return named.length ? `No yes of ${list(named)} has a value, so what ${named.length > 1 ? "they earn" : "it earns"} cannot be compared.` : "";
}

/** Says how many decisions of each variant its endpoint did not make; empty if there are none. */
export function degraded(r: any, names: Map<string, string>): string {
  const named = (v: any): string => (v.variant === "__holdout__" ? "the holdout" : names.get(v.modelId) ?? variantName(v.variant));
  const counts = r.variants.filter((v: any) => v.endpoint?.degraded).map((v: any) => `${num(v.endpoint.degraded)} of ${plural(v.endpoint.decisions, "decision")} of ${named(v)}`);
  return counts.length ? `The endpoint gave no usable score in ${list(counts)}.` : "";
}

/** The shares before the last change of the split. They are no verdict: they may be of several splits. */
export function beforeChange(r: any, names: Map<string, string>): string {
  const figures: any[] = (r.days ?? []).filter((d: any) => r.countedSince && d.date < r.countedSince.slice(0, 10)).flatMap((d: any) => d.variants);
  const variants = [...new Set<string>(["__champion__", ...figures.map((f) => f.variant)])].filter((v) => v !== "__holdout__");
  const shares = variants.flatMap((variant) => {
    const sum = (of: string): number => figures.reduce((n, f) => n + (f.variant === variant ? f[of] : 0), 0);
    const name = names.get(r.variants.find((v: any) => v.variant === variant)?.modelId) ?? variantName(variant);
    return sum("samples") ? [`${name} had ${pct(sum("positives") / sum("samples"))} of ${num(sum("samples"))}`] : [];
  });
  return shares.length ? `On the days before the split was changed, ${list(shares)}. The verdict does not count these answers.` : "";
}

/** Answers may pause for so many days, as from Friday to Monday. */
const quietDays = 3;

/** Says that the answers of an active test have stopped, or the yeses of all its variants; empty if they come. */
function silence(e: any, r: any): string {
  const byDay: any[] = r.days ?? [], last = byDay.findIndex((d) => d.variants.some((v: any) => v.positives));
  if (e.status !== "active" || !byDay.length) return "";
  if (days(byDay[0].date) > quietDays) return `no answer has come since ${day(byDay[0].date)}`;
  if (last < 1 || days(byDay[last].date) <= quietDays) return "";
  const sum = (of: any[], count: string): number => of.flatMap((d) => d.variants).reduce((n, v) => n + v[count], 0), before = byDay.slice(last);
  const yeses = sum(before, "positives"), expected = (yeses / sum(before, "samples")) * sum(byDay.slice(0, last), "samples");
  return Math.min(expected, yeses) >= missedRewards ? `no yes has come since ${day(byDay[last].date)}` : "";
}

/** A verdict allows for missing answers as far as totals and days show them. A better variant may also have more answers, so it stands. */
export function conclusion(e: any, r: any, names: Map<string, string>): Conclusion {
  const shown = withSharedLearning(verdictOf(e, r, names), r, names, isOpen(e)), silent = !shown.broken && silence(e, r);
  const said = silent ? { ...shown, answer: `${shown.answer}, but ${silent}`, text: `${shown.text} Check that your application works and that its answers arrive.`, broken: true } : shown;
  if (!r.answers?.warning || !(said.decided || said.harmful)) return said;
  return { ...said, text: `${said.text} One variant has more than its share of the answers. More yeses can cause that. Before you act, check that no answers get lost.` };
}

function verdictOf(e: any, r: any, names: Map<string, string>): Conclusion {
  const over = e.status === "completed" || e.status === "archived", stop = over || silence(e, r) ? "" : ", and you may stop";
  const champion = championOf(r);
  const challengers = r.variants.filter((v: any) => v !== champion && v.variant !== "__holdout__");
  if (r.srm.warning) {
    return { answer: "This test cannot be trusted", text: "Customers are not divided as planned, so its groups cannot be compared. Look for requests that skip the test, then start a new one.", decided: false, broken: true };
  }
  if (r.mixedSplits) return { answer: "This test cannot be trusted", text: "It has counted over several splits. End it, and ask whoever made it for a new one.", decided: false, broken: !over };
  const name = (v: any): string => names.get(v.modelId) ?? v.variant;
  // After the end another model may be the champion, even the loser.
  const former = over && names.get(e.championModelId), base = former || `the champion${over ? " of the test" : ""}`, Base = former || `T${base.slice(1)}`;
  const are = (vs: any[]): string => `${list(vs.map(name))} ${vs.length > 1 ? "are" : "is"}`;
  const [won, ...also] = challengers.filter((v: any) => agreed(v) > 0).sort((a: any, b: any) => (champion?.value ? b.value.mean - a.value.mean : b.rate - a.rate));
  const lost = challengers.filter((v: any) => agreed(v) < 0);
  const mixed = challengers.filter(disagreement).sort((a: any, b: any) => b.value.mean - a.value.mean);
  const uncounted = (vs: any[]): string => (champion.value.uncounted ? ` With the uncounted values, such as further purchases or refunds, it is ${list(vs.map((v) => amount(v.value.uncounted.mean)))} against ${amount(champion.value.uncounted.mean)}.` : "");
  const earned = (vs: any[]): string => (vs.some((v) => v.value?.missing) ? ` ${withoutValues(r, names)}` : champion?.value ? ` An answer earns ${list(vs.map((v) => amount(v.value.mean)))} against ${base}'s ${amount(champion.value.mean)}.${uncounted(vs)}` : "");
  const figures = (v: any): string => `${pct(v.rate)} accepted${v.value ? `, earns ${amount(v.value.mean)}` : ""}`;
  const choose = " Decide by what matters to you. The page of a model has “Make champion”.";
  const yesesOnly = champion?.value ? "" : " This counts yeses, not what they are worth.";
  const doubted = challengers.filter((v: any) => v.late?.warning);
  const others = (vs: any[]): string => vs.map((v) => ` ${name(v)} ${disagreement(v)}.`).join("") + (lost.length ? ` ${are(lost)} worse than ${base}.` : "");
  const allLost = lost.length > 0 && lost.length === challengers.length;
  const turned = challengers.filter((v: any) => v.daysWarning);
  const replaced = challengers.filter((v: any) => v.replacedWarning && v !== won);
  if (replaced.length) {
    return {
      answer: `Not decided: ${list(replaced.map(name))} could not answer for some time`, decided: false, broken: isOpen(e), harmful: lost.length > 0,
      text: `${Base} answered instead in ${list(replaced.map((v: any) => num(v.replaced)))} decisions, as during a pause. That hides a difference.` +
        `${won ? ` ${name(won)} is better than ${base}, but may not be the best.` : ""}${others(mixed)} Start a new test.`,
    };
  }
  const richer = won && mixed.find((v: any) => direction(v.value.anytime) > 0 && v.value.mean > won.value.mean);
  if (richer) {
    return {
      answer: `${name(richer)} has earned most, and ${name(won)} is better than ${base}`, decided: true, earner: richer,
      text: `${[richer, won, ...also].map((v) => `${name(v)}: ${figures(v)}.`).join(" ")} ${Base}: ${figures(champion)}. Each earns more than ${base}; the test does not compare them with each other.` +
        others(mixed.filter((v: any) => v !== richer)) + (over ? "" : choose),
    };
  }
  const nameOf = (variant: string): string => name(r.variants.find((v: any) => v.variant === variant));
  if (won && r.orderWarning) {
    const said = inDoubt(r.orderWarning, r.days ?? [], nameOf);
    return { answer: said.answer, text: `${are([won, ...also])} better than ${base}, but it is not known which challenger is best. ${said.text}${over ? "" : choose}`, decided: false, broken: isOpen(e), harmful: lost.length > 0 };
  }
  if (won) {
    return {
      answer: `${name(won)} is better${stop}`, winner: won, decided: true,
      text: `${pct(won.rate)} accepted against ${base}'s ${pct(champion?.rate)}: ${points(won.anytime.lower)} to ${points(won.anytime.upper)} points.` + earned([won]) +
        (won.replacedWarning ? ` Its lead may be larger: ${base} often answered for it.` : "") +
        (also.length ? ` ${are(also)} better than ${base} too (${also.map(figures).join("; ")}); the test does not say which of them is best.` : "") + others(mixed) +
        challengers.filter((v: any) => !v.anytime.conclusive && v.rate > won.rate).map((v: any) => ` ${name(v)} has more, ${pct(v.rate)}, but is not decided.`).join("") +
        (doubted.length ? ` Late answers could change the result of ${list(doubted.map(name))}.` : "") +
        (turned.length ? ` Some days put the result of ${list(turned.map(name))} in doubt.` : "") + yesesOnly,
    };
  }
  const reset = challengers.filter((v: any) => v.resetAt && !v.anytime.conclusive && !(e.endedAt && Date.parse(e.endedAt) < Date.parse(v.resetAt)));
  if (reset.length) {
    const changed = [...new Set(reset.map((v: any) => (byChampion(r, v) ? champion : v)))];
    return {
      answer: `Not decided: ${list(changed.map((v) => (v === champion ? base : name(v))))} ${changed.length > 1 ? "were" : "was"} reset or replaced`, decided: false, broken: isOpen(e), harmful: lost.length > 0,
      text: `Most answers are from before that, so they say little about what customers get now.${others(mixed)}${over ? "" : " Start a new test."}`,
    };
  }
  if (challengers.some((v: any) => v.degradedWarning)) {
    return {
      answer: "Not decided: an endpoint gave no usable score for some customers", decided: false, broken: isOpen(e), harmful: lost.length > 0,
      text: `${degraded(r, names)} That could explain or hide a difference.${others(mixed)}${over ? "" : " Repair the endpoint, then let the test run on or start a new one."}`,
    };
  }
  if (challengers.some((v: any) => v.repeatWarning)) {
    return {
      answer: "Not decided: the lead rests on repeated yeses", decided: false, broken: isOpen(e), harmful: lost.length > 0,
      text: `Without a decision id, a click and its purchase count as two yeses.${others(mixed)} Have the decision id sent with each answer, then start a new test.`,
    };
  }
  if (challengers.some((v: any) => v.excessWarning)) {
    return {
      answer: "Not decided: the most frequent customers prefer the variant that is behind", decided: false, broken: isOpen(e), harmful: lost.length > 0,
      text: `They count only in part here. With all their answers the result is the opposite. If they are no robots, decide by the figures by day, which have them.${others(mixed)}`,
    };
  }
  if (turned.length) {
    const w = turned[0].daysWarning, said = inDoubt(w, r.days ?? [], nameOf);
    return { answer: said.answer, text: said.text + (over ? "" : " If this stays, start a new test.") + others(mixed), decided: false, broken: isOpen(e), harmful: lost.length > 0 };
  }
  if (doubted.length) {
    return {
      answer: "Not decided: late answers could change the result", decided: false, broken: !over, harmful: lost.length > 0,
      text: `Answers after the reward window do not count, and they matter for ${list(doubted.map(name))} against ${base}.${others(mixed)} Make the window longer, then start a new test. A yes after a no to the same page is late too: then have closed offers reported as neutral.`,
    };
  }
  if (challengers.some((v: any) => v.earlyUntil)) {
    return {
      answer: "Not decided: yeses may still come", decided: false, harmful: lost.length > 0,
      text: `The variant that is behind may have customers who take longer to say yes.${others(mixed)} ${over ? "The test ended too early to know." : "Let the test run."}`,
    };
  }
  if (r.variants.every((v: any) => v.positives === v.samples && !v.open) && r.variants.some((v: any) => v.samples >= 30)) {
    return { answer: "Not decided: no answer was a no", text: "Impressions do not count in a test. Record the noes too, or let the models learn silence as a no. Then start a new test.", decided: false, broken: isOpen(e) };
  }
  if (mixed.length) {
    const [v, ...rest] = mixed, shown = direction(v.value.anytime);
    return {
      answer: `${name(v)} ${disagreement(v)}`, decided: shown !== 0, earner: shown > 0 ? v : undefined, broken: v.value.missing && !over,
      harmful: lost.length > 0 || mixed.some((m: any) => (direction(m.value.anytime) || direction(m.anytime)) < 0),
      text: `${pct(v.rate)} accepted against ${base}'s ${pct(champion?.rate)}.` + earned([v]) + others(rest) + (over ? "" : shown ? choose : v.value.missing ? " Send them with all variants, and start a new test." : v.value.uncounted?.warning ? " If this stays, decide by these figures, unless they come from retries." : " Let it run if the value matters to you."),
    };
  }
  if (allLost) return { answer: `${Base} is better${stop}`, text: "Every challenger is accepted less, by more than chance explains." + earned(lost) + yesesOnly, decided: true, winner: champion };
  if (lost.length) {
    return {
      answer: `${are(lost)} worse than ${base}`, decided: false, harmful: true,
      text: `${list(lost.map((v: any) => pct(v.rate)))} accepted against ${base}'s ${pct(champion?.rate)}: more than chance explains. ${are(challengers.filter((v: any) => !lost.includes(v)))} not decided.` + yesesOnly +
        (over ? "" : " End the test. To go on with the others, ask whoever made it for a new one: the console cannot make tests."),
    };
  }
  const unanswered = r.variants.filter((v: any) => v.variant !== "__holdout__" && !v.samples && !v.open);
  if (r.answers?.warning && unanswered.length) {
    return { answer: `Not decided: ${list(unanswered.map(name))} ${unanswered.length > 1 ? "have" : "has"} no answers`, text: "The other variants have theirs. Check that its customers get an offer and that their answers arrive. Then start a new test.", decided: false, broken: !over };
  }
  if (r.answers?.warning) {
    return { answer: "Not decided: one variant has more than its share of the answers", text: "If answers of the others get lost, or only their noes, or if it gets answers from outside the test, repair that and start a new test. If its customers just answer more often, let it run.", decided: false, broken: !over };
  }
  if (!e.startedAt) return { answer: "Not started", text: over ? "Nobody took part." : "Nobody takes part yet.", decided: false };
  const early = r.variants.some((v: any) => v.variant !== "__holdout__" && v.insufficientData);
  if (over && early) return { answer: "Ended with too few answers", text: "Each variant needs 100 answers before it can be compared.", decided: false };
  const turn = r.variants.find((v: any) => v.lastDays);
  if (turn) {
    const { from, rate, championRate } = turn.lastDays;
    return {
      answer: `Not decided, but ${name(turn)} is ${rate < championRate ? "behind" : "ahead"} since ${day(from)}`, decided: false, broken: isOpen(e),
      text: `It had ${pct(rate)} since then, and ${base} ${pct(championRate)}: more than chance explains. The earlier days hide that. Check that both work; the yeses of one may also be slower.${over ? "" : " Let the test run on, or start a new one."}`,
    };
  }
  if (over) return { answer: "No difference was shown", text: "The variants differ by no more than chance explains.", decided: false };
  if (e.status === "paused") return { answer: "Paused, and not decided yet", text: "Everybody gets the champion, and nothing counts until the test goes on.", decided: false };
  const silentSince = r.days?.[0]?.date ?? e.startedAt.slice(0, 10);
  const whatCounts = r.variants.some((v: any) => v.samples || v.open) ? "" : " Answers count for customers whom the test has served or assigned: if your application chooses the model itself, it must ask for the assignment first.";
  if (days(silentSince) > quietDays) return { answer: `Not decided: no answer since ${day(silentSince)}`, text: "Waiting does not help. Check that your application asks the family for scores, and that its answers arrive." + whatCounts, decided: false, broken: true };
  if (r.countedSince && days(r.countedSince) < e.promoteAfterDays) return { answer: "Not decided yet", text: "The counts started again when the split was changed. Let it run.", decided: false };
  const end = ends(e), passed = e.startedAt ? days(e.startedAt) + 1 : 0;
  if (Date.now() < end) {
    return { answer: `Not decided yet: day ${passed} of ${e.promoteAfterDays}`, text: `${early ? "Each variant needs 100 answers before it can be compared." : "Chance still explains the difference."} Let it run; the verdict says when you may stop.${whatCounts}`, decided: false };
  }
  if (early) return { answer: "Too few answers, though its time is up", text: "Each variant needs 100 answers before it can be compared. Check that answers arrive." + whatCounts, decided: false };
  const ahead = challengers.filter((v: any) => v.significant && v.uplift > 0);
  if (ahead.length) return { answer: "Not decided, though its time is up", text: `${are(ahead)} ahead, but not yet clearly enough for a test that is looked at every day. Let it run on.`, decided: false };
  return { answer: "No difference shown, though its time is up", text: `After ${plural(days(r.countedSince ?? e.startedAt), "day")} chance still explains the difference. Keep the champion, or let it run on.`, decided: false };
}

/** Of how many tests of a kind a list reads the results. */
export const mostResults = 20;

export const trainsItself = (o: any): boolean => !!(o.auto_train?.every_observations || o.auto_train?.every_minutes);

const numeric = (o: any): boolean => o.training_data_config.reward.type === "numeric";

export const describe = (variant: Record<string, unknown>): string =>
  Object.entries(variant).map(([name, level]) => (level === true ? field(name) : level === false ? `no ${field(name)}` : `${field(name)} ${level}`)).join(", ");

export const named = (results: any, number: number): string => describe(results.variants.find((v: any) => v.number === number).variant);

export const visitsOf = (results: any): number => results.variants.reduce((n: number, v: any) => n + v.exposures, 0);

/** Whether most visits came after the last training. */
export const outdated = (o: any, results: any): boolean => o.summary.exposures < visitsOf(results) / 2;

/** For lists, which ask for many: results cost the node a look at every visitor. The days say when the last reward came. */
export const resultsOfOptimization = (id: string): string => `~v2/optimizations/${id}/results?by=day`;

/** What the days of a winner's warning show. */
export function doubtfulDays(o: any, results: any): { found: string; text: string } {
  const w = results.winner.days_warning, show = numeric(o) ? amount : pct, leader = named(results, w.leader.variant_number), rival = named(results, w.rival.variant_number);
  const when = w.from === w.to ? `on ${day(w.from)}` : `from ${day(w.from)} to ${day(w.to)}`, behind = w.reason === "leader_behind";
  if (w.reason === "lead_faded") {
    return {
      found: `the lead of ${leader} has faded`,
      text: `At first ${leader} had ${show(w.leader.other_rate)}, and ${rival} ${show(w.rival.other_rate)}. They had ${show(w.leader.rate)} and ${show(w.rival.rate)} ${when}, which shows no winner. Only a new test can compare them again.`,
    };
  }
  if (collapsed(results)) {
    return {
      found: `${leader} fell from ${show(w.leader.other_rate)} to ${show(w.leader.rate)} on ${day(w.from)}`,
      text: `Before that, ${rival} had ${show(w.rival.other_rate)}, and it is not shown to have fallen too. Check that the winner works and that its rewards arrive. If they do, only a new test can compare them again.`,
    };
  }
  const stale = o.summary?.exposures < visitsOf(results);
  return {
    found: `${behind ? `${leader} leads, but is behind` : `${rival} had ${w.rival.rate ? "far fewer rewards" : "no reward"}`} ${when}${w.context ? ` for visitors with ${describe(w.context)}` : ""}`,
    text: `${results.winner.variant_number ? "Then" : "Where it is the winner,"} ${leader} had ${show(w.leader.rate)}, and ${rival} ${show(w.rival.rate)}.` +
      (behind ? "" : ` On the other days ${rival} had ${show(w.rival.other_rate)}, and they do not show that it is worse.`) +
      ` Check that both work and that their rewards arrive${stale ? ", and train again" : ""}.`,
  };
}

/** The figures of a winner's warning that a rival's visitors return more often. */
export function perVisitor(o: any, results: any): string {
  const { leader, rival } = results.winner.visits_warning;
  const brings = (v: any) => `${amount(v.reward_per_visitor)}${numeric(o) ? "" : " rewards"} in ${amount(v.exposures_per_visitor)} visits`;
  return `${results.winner.variant_number ? "On average" : "Where it leads,"} a visitor brings ${brings(leader)} with ${named(results, leader.variant_number)}, and ${brings(rival)} with ${named(results, rival.variant_number)}.`;
}

/** Names the context factors that nearly no visitor has. The names are as the application must send them. */
export function unknownFactors(results: any): string {
  const names: string[] = results.unknown_context_factors;
  return `${list(names.map((name) => `“${name}”`))} ${names.length > 1 ? "are" : "is"} unknown for nearly all visitors`;
}

/** So many rewards must be missing before that is said. Of 10 that are expected, none comes once in 22 000 times. */
const missedRewards = 10;

/** Says that no reward has arrived: never in 500 visits that are past their window, or not on the last days. */
function unrewarded(o: any, results: any): string {
  if (results.variants.every((v: any) => !v.conversions)) return visitsOf(results) - results.immature_exposures >= 500 ? "No reward has arrived" : "";
  const byDay: any[] = results.days ?? [], last = byDay.findIndex((d) => d.variants.some((v: any) => v.conversions));
  const sum = (of: any[], f: (v: any) => number) => of.flatMap((d) => d.variants).reduce((n, v) => n + f(v), 0), before = byDay.slice(last, last + 7);
  if (last < 1) return "";
  // Amounts do not say how many rewards there were. Each variant that has some on a day had one at least.
  const rewards = sum(before, (v) => (numeric(o) ? Number(!!v.conversions) : v.conversions));
  const expected = (rewards / sum(before, (v) => v.exposures)) * sum(byDay.slice(0, last).filter((d) => !d.immature), (v) => v.exposures);
  return Math.min(expected, rewards) >= missedRewards ? `No reward for visits after ${day(byDay[last].date)}` : "";
}

/** Whether the winner's rate has collapsed, or its lead has faded. No training changes that warning. */
export const collapsed = (results: any): boolean => ["leader_fell", "lead_faded"].includes(results?.winner?.days_warning?.reason);

/** Whether the last training shows that some variants differ. */
export const variantsDiffer = (results: any): boolean => apart(results.variants.filter((v: any) => v.expected_reward_mean != null)
  .map((v: any) => ({ mean: v.expected_reward_mean, lower: v.expected_reward_lo, upper: v.expected_reward_hi })));

/** What an optimization has shown: by its results or, without them, by its last training. */
export function finding(o: any, results?: any): Conclusion {
  const live = o.status === "live", ended = o.status === "archived" ? "Archived" : "Ended", m = results?.measured_lift;
  const lift = m ? m.lift_percent : o.summary?.lift, tested = (m ? m.p_value : o.summary?.confidence) != null;
  const decided = tested && (m ? liftRange(lift, m.se, numeric(o)).every((end) => end * lift > 0) : o.summary.confidence >= sure(numeric(o))), harmful = decided && lift < 0;
  const shown = (decided ? `${harmful ? "worse" : "better"} than the baseline by ${Math.abs(lift).toFixed(1)}\u202f%` : (tested ? "no difference shown" : "lift not measured") + (live && o.holdout_percentage ? " yet" : "")) + (m ? "" : ", at its last training");
  const late = results?.late_rewards?.warning && results.late_rewards, early = results?.early_rewards, misread: string[] = results?.reading?.warnings ?? [];
  const text = (m ? measured(o, m) : "") + (late ? ` ${num(late.treated)} rewards of visitors and ${num(late.holdout)} of the held out came after the conversion window, and do not count.` : "") +
    (early ? ` ${plural(early.count, "reward")} came before the visitor's first visit and cannot count.${early.warning ? " A clock seems wrong: check the timestamps that your application sends." : ""}` : "") +
    misread.map((w) => ` Check ${w}.`).join("");
  if (o.model_status === "archived" && o.status !== "archived") return { answer: "It serves nothing: its model is archived", text: "Requests get an error until it has a new model.", decided: false, broken: live };
  const silent = live && results && !late && !early?.warning && unrewarded(o, results);
  if (silent) return { answer: silent, text: `Visitors come, but it cannot learn from them. Check that your application sends the reward “${o.training_data_config.reward.name}”, with the visitor's id.`, decided: false, broken: true };
  if (live && results?.unknown_context_factors) {
    return { answer: `The context ${unknownFactors(results)}`, text: `It cannot choose by what it does not know. Check the names and the levels that your application sends; case and spaces matter. ${text}`, decided: false, harmful, broken: true };
  }
  if (!o.summary && o.model_status !== "archived") {
    if (!live) return { answer: `${ended} without a training`, text: `It knows no winner. ${text}`, decided: false };
    return {
      answer: `Not trained yet${harmful ? `, and ${shown}` : ""}`, decided: false, harmful, broken: !trainsItself(o) && m?.treated_users >= 100,
      text: `Visitors get variants at random until it is trained. It ${trainsItself(o) ? "will" : "does not"} train by itself. ${text}`,
    };
  }
  const w = results?.winner;
  const said = w?.days_warning && (live || collapsed(results)) && doubtfulDays(o, results);
  if (said) return { answer: `${live ? "Not decided" : ended}: ${said.found}`, text: `${said.text} ${text}`, decided: false, broken: live };
  if (live && w?.visits_warning) {
    const remedy = o.training_data_config.attribution.type === "first_touch" ? "" : " To compare visitors, ask whoever made it for a new one with “first_touch”.";
    return {
      answer: `Not decided: ${named(results, w.visits_warning.leader.variant_number)} leads per visit, but is not shown to lead per visitor`, decided: false, harmful, broken: true,
      text: `${perVisitor(o, results)} It chooses by the reward per visit, so it can prefer the variant that brings less.${remedy} ${text}`,
    };
  }
  if (live && w?.reason === "confounded") {
    const factor = field(w.confounding_factor);
    return { answer: `Not decided: ${named(results, w.variant_number)} leads, but had the better visitors`, text: `Among visitors with the same ${factor} its lead is not shown. A mab ignores ${factor}: import the visits into a cmab. ${text}`, decided: false, harmful, broken: true };
  }
  const answer = live ? shown[0].toUpperCase() + shown.slice(1) : `${ended}: ${shown}${decided && m ? " while it ran" : ""}`;
  const ofAll = "The lift is of all visits so far, not of the winner alone.";
  if (w && o.summary && !outdated(o, results) && !w.warning && !early?.warning && !misread.length) {
    const wins = w.variant_number ? `${named(results, w.variant_number)} is best` : "each group of visitors has its winner";
    if (harmful) return { answer: `${answer}${live ? " so far" : ""}, but ${wins}`, text: `Trying worse variants can cost that much. ${ofAll} ${text}`, decided, harmful: w.variant_number === 1 };
    if (!decided) {
      const trained = `That is from its training on ${num(o.summary.exposures)} of ${plural(visitsOf(results), "visit")}.`;
      return { answer: live ? wins[0].toUpperCase() + wins.slice(1) : `${ended}: ${wins}`, text: `${trained} ${tested ? `${ofAll} ` : ""}${text}`, decided: true };
    }
  }
  if (!decided && w?.reason === "chance" && !early?.warning && !misread.length && variantsDiffer(results)) {
    const show = numeric(o) ? amount : pct, range = (number: number) => {
      const v = results.variants.find((v: any) => v.number === number);
      return v?.expected_reward_lo == null ? "no figure" : `${show(v.expected_reward_lo)} to ${show(v.expected_reward_hi)}`;
    };
    const leads = w.variant_number > 1 ? `At its last training, ${named(results, w.variant_number)} led with ${range(w.variant_number)}; the baseline had ${range(1)}. ` : "";
    return {
      answer: `${live ? "The" : `${ended}: the`} variants differ, but none is surely best`, decided: false,
      text: `${leads}The best ones may be equal, as when a factor has no effect: more visits would then not separate them. ${tested ? `${ofAll} ` : ""}${text}`,
    };
  }
  if (live && w?.reason === "provisional" && !misread.length) {
    const leads = w.variant_number ? `${named(results, w.variant_number)} leads` : "each group of visitors has a leader";
    return { answer: `${answer}${harmful && results.variants?.length > 2 ? ", over all variants tried" : ""}; ${leads} so far`, text: `That is provisional: most visits are younger than the conversion window. Later rewards, as after a free trial, could change it. ${harmful ? "Trying worse variants can cost that much. " : ""}${decided ? `${ofAll} ` : ""}${text}`, decided, harmful };
  }
  return { answer: answer + (misread.length ? ", but the warehouse may be misread" : early?.warning ? ", but many rewards seem to have a wrong time" : late ? ", but late rewards could change that" : harmful && live && w && results.variants?.length > 2 ? ", over all variants tried" : ""), text: decided && w ? `${text} ${harmful ? "Trying worse variants can cost that much: compare the variants. " : ""}${ofAll}` : tested && w ? `${text} ${ofAll}` : text, decided, harmful };
}

/** The interval that the verdict follows, or why there is none. */
function measured(o: any, m: any): string {
  const from = `${plural(m.treated_users, "visitor")} and ${num(m.holdout_users)} held out`;
  if (m.p_value != null) return `Against the baseline: ${liftRange(m.lift_percent, m.se, numeric(o)).map((end) => signed(end, 1)).join(" to ")}\u202f% (${(100 * sure(numeric(o))).toFixed(1)}\u202f% sure), from ${from}.`;
  if (!o.holdout_percentage) return "Nobody is held out, so no lift can be measured.";
  if (m.reason === "holdout_not_comparable") return `Its ${from} cannot be compared: too few were held out while the others came. Imported visits can cause that.`;
  if (Math.min(m.treated_users, m.holdout_users) < 100) return `A lift needs 100 visitors on each side; it has ${from}.`;
  if (m.reason === "holdout_not_positive") return `The ${num(m.holdout_users)} held out brought nothing, or a loss, so there is no lift in percent. Compare the variants.`;
  if (m.se > 0) return `Its ${from} cannot be compared yet: the rewards of some variants take longer, or too few came at the same time.`;
  return `Its ${from} cannot be compared: too few came at the same time, or their rewards do not vary.`;
}
