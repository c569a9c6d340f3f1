// One test: the verdict, the variants with their ranges, and their days.
import { h } from "preact";
import { useState } from "preact/hooks";
import { call, refresh, useGet } from "./api";
import { Interval, Lines, niceMax, Scale } from "./chart";
import { amount, day, num, pct, plural, points } from "./format";
import { beatenChampion, stillChampion } from "./last-test";
import { Promote, Undo, type Replaced } from "./model-actions";
import { stopped } from "./models";
import { Optimization } from "./optimization";
import { Act, Answer, Dialog, Panel, Problem, Scroll, Waiting } from "./parts";
import { conclusion, degraded, disagreement, ends, isOpen, openTest, resultsOf, takesPart, useNames, variantName, withoutValues } from "./verdict";

/** Ids of optimizations are UUIDs, those of experiments are not. */
export const isOptimization = (id: string): boolean => /^[0-9a-f]{8}-[0-9a-f]{4}-/.test(id);

export const Test = ({ id }: { id: string }) => (isOptimization(id) ? <Optimization id={id} /> : <Experiment id={id} />);

function Experiment({ id }: { id: string }) {
  const path = `v1/experiments/${encodeURIComponent(id)}`;
  const experiment = useGet<any>(path), results = useGet<any>(resultsOf(id));
  const e = experiment.data, r = results.data, names = useNames(); // a challenger may be of another family
  const family = useGet<any>(e?.family ? `v1/families/${encodeURIComponent(e.family)}` : null).data, unanswered = useUnanswered(e, family);
  const families = useGet<any[]>("+v1/families").data;
  if (!e) return experiment.error ? <Problem error={experiment.error} again={experiment.again} /> : <Waiting />;
  const verdict = r && conclusion(e, r, names), beaten = beatenChampion(e, r, families);
  return (
    <div>
      <p class="back"><a href="#/tests">Tests</a></p>
      <Answer sub={<span><strong>{e.name}</strong><br />{period(e)}. {verdict?.text}</span>} actions={<Decide experiment={e} verdict={verdict} needed={unanswered || !!beaten} />}>{verdict?.answer ?? e.name}</Answer>
      {beaten && <p>{stillChampion(e, beaten)}</p>}
      {verdict?.winner && verdict.winner.modelId !== e.championModelId && <OtherFamily modelId={verdict.winner.modelId} family={e.family} names={names} />}
      {unanswered && <p><em>{e.family}</em> has no champion: requests to the family get an error and no score.</p>}
      {isOpen(e) && <Stopped experiment={e} />}
      {e.promotion && !e.promotion.promoted ? <p class="quiet">Its winner was not promoted by itself: {e.promotion.reason}</p> : e.autoPromote && (isOpen(e) || e.status === "draft") && <p class="why">{automatic(e, r)}</p>}
      {e.status === "active" && r && <HeldBack results={r} names={names} />}
      <Panel title="Variants" note="how often each is accepted, with the range that chance explains" of={results}>{(d) => <Variants results={d} names={names} champion={family?.champion?.modelId} />}</Panel>
      {r && <Days results={r} names={names} />}
    </div>
  );
}

/** The days of a test count from the last change of its split. */
function automatic(e: any, results: any): string {
  const from = ends({ ...e, startedAt: results?.countedSince ?? e.startedAt });
  const when = !e.startedAt ? ` after ${plural(e.promoteAfterDays, "day")}` : from > Date.now() ? ` from ${day(from)} on` : "";
  return `While the test runs, a winner becomes the champion by itself${when}. It must be accepted at least 5\u202f% more often than the champion, and pass the other checks of a promotion.`;
}

/** Why no challenger becomes the champion by itself. The paragraph above has a refusal, and the first day. */
function HeldBack({ results, names }: Named) {
  return <div>{results.variants.map((v: any) => {
    const reasons = (v.heldBack ?? []).filter((h: any) => h.reason !== "refused" && h.reason !== "too_early");
    return reasons.length > 0 && <p>{names.get(v.modelId) ?? v.variant} is not promoted by itself: {reasons.map((h: any) => h.message).join(". Also, ")}.</p>;
  })}</div>;
}

/** Why a winner has no button. A deleted one has no name. */
function OtherFamily({ modelId, family, names }: { modelId: string; family: string; names: Map<string, string> }) {
  const m = useGet<any>(names.has(modelId) ? `v1/algorithm-models/${modelId}` : null).data;
  if (!m || m.family === family) return null;
  return <p><a href={`#/models/${modelId}`}>{m.name}</a> is of the family <em>{m.family}</em>, so it cannot become the champion of <em>{family}</em>. Change its <code>family</code> by the API first, or let your application ask for this model.</p>;
}

/** The models of a test that give no scores. They may be of several families. */
function Stopped({ experiment: e }: { experiment: any }) {
  const models: any[] = useGet<any>("v1/monitoring?days=1").data?.data ?? [];
  return <div>{models.filter((m) => stopped(m) && takesPart(e, m.modelId)).map((m) => (
    <div class="problem"><p><a href={`#/models/${m.modelId}`}>{m.name}</a> is {stopped(m)}, so {m.modelId === e.championModelId ? "its customers get an error and no score" : "its customers get the champion. That spoils the test while it runs"}.</p></div>
  ))}</div>;
}

/** Whether a test has ended, and its family has neither a champion nor another open test. */
function useUnanswered(e: any, family: any): boolean {
  const tests = useGet<any[]>(e?.status === "completed" && family && !family.champion ? "+v1/experiments" : null).data;
  return !!tests && !openTest(e.family, tests);
}

function period(e: any): string {
  if (!e.startedAt) return "Not started";
  if (e.endedAt) return `${day(e.startedAt)} to ${day(e.endedAt)}`;
  return `Since ${day(e.startedAt)}, ${e.status === "paused" ? "paused now" : `planned until ${day(ends(e))}`}`;
}

interface Named { results: any; names: Map<string, string> }

function Variants({ results, names, champion: now }: Named & { champion?: string }) {
  const counted = results.variants.filter((v: any) => v.samples), trusted = !results.srm.warning && !results.mixedSplits;
  const fewOfChampion = results.variants.some((v: any) => v.variant === "__champion__" && v.insufficientData);
  const valued = results.variants.some((v: any) => v.value), late = results.variants.some((v: any) => v.late);
  const max = niceMax(Math.max(...counted.map((v: any) => v.ciUpper), 0.01));
  return (
    <Scroll label="Variants">
      <table>
        <thead><tr><th scope="col">Variant</th><th scope="col" class="n">Answers</th><th scope="col" class="n">Accepted</th><th scope="col" class="chart"><span class="sr">Range</span>{counted.length > 0 && <Scale max={max} />}</th><th scope="col" class="n">Points to champion</th>{valued && <th scope="col" class="n">Value of an answer</th>}{valued && <th scope="col" class="n">Value to champion</th>}{late && <th scope="col" class="n">Late yeses</th>}<th scope="col">Decided?</th></tr></thead>
        <tbody>{results.variants.map((v: any) => {
          const champion = v.variant === "__champion__", a = v.anytime, name = names.get(v.modelId);
          return (
            <tr>
              <th scope="row"><a href={`#/models/${v.modelId}`}>{name ?? variantName(v.variant)}</a> {name && <small>{v.modelId !== now && champion ? "champion of the test" : v.variant.startsWith("__") ? variantName(v.variant).toLowerCase() : v.modelId === now && "champion now"}</small>}</th>
              <td class="n">{num(v.samples)}{v.open > 0 && <small> +{num(v.open)} open</small>}{v.excess > 0 && <small><br />+{num(v.excess)} left out</small>}</td>
              <td class="n strong">{v.samples ? pct(v.rate) : "–"}</td>
              <td class="chart">{v.samples > 0 && <Interval value={v.rate} lower={v.ciLower} upper={v.ciUpper} max={max} tone={trusted && a.conclusive && !champion ? (a.lower > 0 ? "more" : "less") : ""} />}<span class="sr">{pct(v.ciLower)} to {pct(v.ciUpper)}</span></td>
              <td class="n">{champion || !v.samples ? "" : a.lower <= -1 && a.upper >= 1 ? "–" : `${points(a.lower)} to ${points(a.upper)}`}</td>
              {valued && <td class="n strong">{v.samples ? amount(v.value.mean) : "–"}{v.samples > 0 && v.value.uncounted && <small><br />{amount(v.value.uncounted.mean)} with uncounted</small>}</td>}
              {valued && <td class="n">{v.value.anytime && [v.value.anytime.lower, v.value.anytime.upper].map((end) => (end > 0 ? "+" : "") + amount(end)).join(" to ")}</td>}
              {late && <td class="n">{v.late && <span>{num(v.late.positives)} <small>with them {pct(v.late.rate)}{v.late.mean !== 0 && `, value ${amount(v.late.mean)}`}</small></span>}</td>}
              <td class="quiet">{champion || v.variant === "__holdout__" ? "" : !trusted ? "no, it cannot be compared" : v.late?.warning ? "no, late answers could change it" : v.resetAt && !a.conclusive ? "no, it or the champion was reset or replaced" : v.degradedWarning ? "no, an endpoint failed" : v.repeatWarning ? "no, it rests on repeated yeses" : v.excessWarning ? "no, the most frequent customers reverse it" : v.daysWarning ? "no, some days put it in doubt" : v.earlyUntil ? "no, yeses may still come" : disagreement(v) ? `it ${disagreement(v)}` : a.conclusive ? `yes, ${a.lower > 0 ? "better" : "worse"}` : v.insufficientData || fewOfChampion ? "no, both need 100 answers" : results.answers?.warning ? "no, answers may be missing" : "no, it may be chance"}{v.sharedLearningWarning && ", but the bandit may be misled"}</td>
            </tr>
          );
        })}</tbody>
      </table>
      {!valued && !results.variants.some((v: any) => v.late?.value) && <p class="quiet">A click is a yes here, just like a purchase. If yeses differ in value, a variant with fewer yeses may earn more. Send a conversionValue with each yes to compare that.</p>}
      {withoutValues(results, names) && <p class="quiet">{withoutValues(results, names)}</p>}
      {results.variants.some((v: any) => v.value?.uncounted) && <p class="quiet">Uncounted values are further purchases of one decision, refunds or retries. A verdict must hold with and without them.</p>}
      {degraded(results, names) && <p class="quiet">{degraded(results, names)} Their answers count, and the ranges to the champion are wider for it.</p>}
      {late && <p class="quiet">Late answers came after the reward window, or after a no to the same page. They are in no other column, and more may still come.</p>}
      {results.variants.some((v: any) => v.excess > 0) && <p class="quiet">Answers are left out where a few customers answer far more often than the others, so that they do not decide the test. The figures by day have all answers.</p>}
      {results.countedSince && <p class="quiet">Counted since {day(results.countedSince)}, when the split was changed.</p>}
      {results.variants.some((v: any) => v.open > 0) && <p class="quiet">Open answers count when the reward windows of their decisions are over: until then nobody knows who will not answer.</p>}
    </Scroll>
  );
}

function Days({ results, names }: Named) {
  const days: any[] = [...(results.days ?? [])].reverse(); // newest first
  if (days.length < 2) return null;
  const lines = results.variants.map((v: any) => ({
    name: v.variant.startsWith("__") ? variantName(v.variant) : names.get(v.modelId) ?? v.variant, values: days.map((d) => { const of = d.variants.find((x: any) => x.variant === v.variant); return of?.samples ? of.rate : null; }),
  }));
  return <section><h2>Accepted by day <small>{results.variants.some((v: any) => v.daysWarning || v.lastDays) ? "some days differ by more than chance explains" : "days differ by chance; judge by the whole"}</small></h2><Lines what="accepted by day and variant" labels={days.map((d) => day(d.date))} lines={lines} /></section>;
}

/** After its end, a test offers its winner only if the family needs it. */
function Decide({ experiment: e, verdict, needed }: { experiment: any; verdict: any; needed: boolean }) {
  const [asked, setAsked] = useState("");
  const [error, setError] = useState<Error>();
  const family = useGet<any>(e.family ? `v1/families/${encodeURIComponent(e.family)}` : null);
  const [undo, setUndo] = useState<Replaced>();
  const winner = verdict?.winner && family.data?.members.find((m: any) => m.modelId === verdict.winner.modelId && m.registryStatus !== "champion");
  const path = `v1/experiments/${e.id}`, close = () => setAsked("");
  const set = async (status: string) => {
    setError(undefined);
    try { await call("PUT", path, { status }); refresh(); } catch (x) { setError(x as Error); }
  };
  const noChampion = family.data && !family.data.champion;
  const open = isOpen(e);
  return (
    <div class="actions">
      {winner && (open || needed) && <Act needs="admin" kind="main" onClick={() => setAsked("promote")}>Make {winner.name} the champion</Act>}
      {e.status === "draft" && <Act needs="editor" kind="main" onClick={() => set("active")}>Start</Act>}
      {e.status === "active" && <Act needs="editor" onClick={() => setAsked("pause")}>Pause</Act>}
      {e.status === "paused" && <Act needs="editor" onClick={() => set("active")}>Go on</Act>}
      {open && <Act needs="editor" onClick={() => setAsked("end")}>End the test</Act>}
      {error && <Problem error={error} />}
      {asked === "promote" && <Promote model={{ ...winner, id: winner.modelId, family: e.family }} close={close} done={setUndo} />}
      {undo && undo.by === family.data?.champion?.modelId && <Act needs="admin" onClick={() => setAsked("undo")}>Undo: make {undo.name} the champion again</Act>}
      {asked === "undo" && undo && <Undo before={undo} family={e.family} close={close} done={() => setUndo(undefined)} />}
      {asked === "pause" && <Dialog title={`Pause ${e.name}?`} confirm="Pause the test" close={close} run={() => call("PUT", path, { status: "paused" })}><p>Until it goes on, everybody gets the champion of the test, and nothing counts for the test.</p></Dialog>}
      {asked === "end" && <Dialog title={`End ${e.name}?`} confirm={noChampion ? "End it all the same" : "End the test"} danger={noChampion} close={close} run={() => call("PUT", path, { status: "completed" })}>
        {noChampion ? <p><em>{e.family}</em> has no champion outside this test. After it, requests to the family get an error and no score. An admin should first <a href={`#/models/${winner?.modelId ?? e.championModelId}`}>make a model the champion</a>.</p>
          : <p>From now on everybody gets {family.data ? <span>{family.data.champion.name}, the champion of <em>{e.family}</em></span> : "the champion of the family, if it has one"}.</p>}
        {winner && !noChampion && <p><strong>Ending does not make {winner.name} the champion</strong>, though it is better. An admin can do that, also later.</p>}
        {verdict?.earner && !noChampion && <p><strong>A challenger earns more, and ending does not make it the champion.</strong> An admin can do that on <a href={`#/models/${verdict.earner.modelId}`}>its page</a>, also later.</p>}
        <p>The results stay; the test cannot go on.</p>
      </Dialog>}
    </div>
  );
}
