// One test: the verdict, the variants with their ranges, and their days.
import { h } from "preact";
import { useState } from "preact/hooks";
import { ApiError, call, refresh, useGet } from "./api";
import { Interval, Lines, niceMax, Scale } from "./chart";
import { day, field, list, num, pct, plural, points } from "./format";
import { Promote, Undo } from "./model-actions";
import { Act, Answer, Dialog, Panel, Problem, Scroll, Waiting } from "./parts";
import { conclusion, ends, lift, useNames, variantName } from "./verdict";

/** Ids of optimizations are UUIDs, those of experiments are not. */
export const Test = ({ id }: { id: string }) => (/^[0-9a-f]{8}-[0-9a-f]{4}-/.test(id) ? <Optimization id={id} /> : <Experiment id={id} />);

const Back = () => <p class="back"><a href="#/tests">Tests</a></p>;

function Experiment({ id }: { id: string }) {
  const path = `v1/experiments/${encodeURIComponent(id)}`;
  const experiment = useGet<any>(path), results = useGet<any>(path + "/results?by=day");
  const e = experiment.data, r = results.data, names = useNames(e?.family ?? null);
  const family = useGet<any>(e?.family ? `v1/families/${encodeURIComponent(e.family)}` : null).data;
  if (!e) return experiment.error ? <Problem error={experiment.error} again={experiment.again} /> : <Waiting />;
  const verdict = r && conclusion(e, r, names);
  return (
    <div>
      <Back />
      <Answer sub={<span><strong>{e.name}</strong><br />{period(e)}. {verdict?.text}</span>} actions={<Decide experiment={e} verdict={verdict} />}>{verdict?.answer ?? e.name}</Answer>
      {e.promotion && !e.promotion.promoted && <p class="quiet">Its winner was not promoted by itself: {e.promotion.reason}</p>}
      <Panel title="Variants" note="how often each is accepted, with the range that chance explains" of={results}>{(d) => <Variants results={d} names={names} champion={family?.champion?.modelId} />}</Panel>
      {r && <Days results={r} names={names} />}
    </div>
  );
}

function period(e: any): string {
  if (!e.startedAt) return "Not started";
  if (e.endedAt) return `${day(e.startedAt)} to ${day(e.endedAt)}`;
  return `Since ${day(e.startedAt)}, planned until ${day(ends(e))}`;
}

interface Named { results: any; names: Map<string, string> }

function Variants({ results, names, champion: now }: Named & { champion?: string }) {
  const counted = results.variants.filter((v: any) => v.samples);
  const max = niceMax(Math.max(...counted.map((v: any) => v.ciUpper), 0.01));
  return (
    <Scroll label="Variants">
      <table>
        <thead><tr><th scope="col">Variant</th><th scope="col" class="n">Answers</th><th scope="col" class="n">Accepted</th><th scope="col" class="chart"><span class="sr">Range</span>{counted.length > 0 && <Scale max={max} />}</th><th scope="col" class="n">Points to champion</th><th scope="col">May you stop?</th></tr></thead>
        <tbody>{results.variants.map((v: any) => {
          const champion = v.variant === "__champion__", a = v.anytime, name = names.get(v.modelId);
          return (
            <tr>
              <th scope="row"><a href={`#/models/${v.modelId}`}>{name ?? variantName(v.variant)}</a> {name && <small>{v.modelId !== now && champion ? "champion of the test" : v.variant.startsWith("__") ? variantName(v.variant).toLowerCase() : v.modelId === now && "champion now"}</small>}</th>
              <td class="n">{num(v.samples)}{v.open > 0 && <small> +{num(v.open)} open</small>}</td>
              <td class="n strong">{v.samples ? pct(v.rate) : "–"}</td>
              <td class="chart">{v.samples > 0 && <Interval value={v.rate} lower={v.ciLower} upper={v.ciUpper} max={max} tone={a.conclusive && !champion ? (a.lower > 0 ? "more" : "less") : ""} />}<span class="sr">{pct(v.ciLower)} to {pct(v.ciUpper)}</span></td>
              <td class="n">{champion || !v.samples ? "" : a.lower <= -1 && a.upper >= 1 ? "–" : `${points(a.lower)} to ${points(a.upper)}`}</td>
              <td class="quiet">{champion ? "" : a.conclusive ? "yes" : v.insufficientData ? "no, fewer than 100 answers" : "no, it may be chance"}</td>
            </tr>
          );
        })}</tbody>
      </table>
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
  return <section><h2>Accepted by day <small>days differ by chance; judge by the whole</small></h2><Lines what="accepted by day and variant" labels={days.map((d) => day(d.date))} lines={lines} /></section>;
}

function Decide({ experiment: e, verdict }: { experiment: any; verdict: any }) {
  const [asked, setAsked] = useState("");
  const [error, setError] = useState<Error>();
  const family = useGet<any>(e.family ? `v1/families/${encodeURIComponent(e.family)}` : null);
  const [undo, setUndo] = useState<{ id: string; name: string }>();
  const winner = verdict?.winner && family.data?.members.find((m: any) => m.modelId === verdict.winner.modelId && m.registryStatus !== "champion");
  const path = `v1/experiments/${e.id}`, close = () => setAsked("");
  const set = async (status: string) => {
    setError(undefined);
    try { await call("PUT", path, { status }); refresh(); } catch (x) { setError(x as Error); }
  };
  const open = e.status === "active" || e.status === "paused";
  return (
    <div class="actions">
      {winner && open && <Act needs="admin" kind="main" onClick={() => setAsked("promote")}>Make {winner.name} the champion</Act>}
      {e.status === "draft" && <Act needs="editor" kind="main" onClick={() => set("active")}>Start</Act>}
      {e.status === "active" && <Act needs="editor" onClick={() => setAsked("pause")}>Pause</Act>}
      {e.status === "paused" && <Act needs="editor" onClick={() => set("active")}>Go on</Act>}
      {open && <Act needs="editor" onClick={() => setAsked("end")}>End the test</Act>}
      {error && <Problem error={error} />}
      {asked === "promote" && <Promote model={{ ...winner, id: winner.modelId, family: e.family }} close={close} done={setUndo} />}
      {undo && <Act needs="admin" onClick={() => setAsked("undo")}>Undo: make {undo.name} the champion again</Act>}
      {asked === "undo" && undo && <Undo before={undo} family={e.family} close={close} done={() => setUndo(undefined)} />}
      {asked === "pause" && <Dialog title={`Pause ${e.name}?`} confirm="Pause the test" close={close} run={() => call("PUT", path, { status: "paused" })}><p>Until it goes on, everybody gets the champion of <em>{e.family}</em>, and nothing counts for the test.</p></Dialog>}
      {asked === "end" && <Dialog title={`End ${e.name}?`} confirm="End the test" close={close} run={() => call("PUT", path, { status: "completed" })}><p>From now on everybody gets the champion of <em>{e.family}</em>. The results stay; the test cannot go on.</p></Dialog>}
    </div>
  );
}

function Optimization({ id }: { id: string }) {
  const path = `v2/optimizations/${id}`;
  const optimization = useGet<any>(path), results = useGet<any>(path + "/results?by=day");
  const [asked, setAsked] = useState(false);
  const o = optimization.data;
  if (!o) return optimization.error ? <Problem error={optimization.error as ApiError} again={optimization.again} /> : <Waiting />;
  const measured = results.data?.measured_lift;
  const best = results.data && [...results.data.variants].sort((a: any, b: any) => b.prob_best - a.prob_best)[0];
  return (
    <div>
      <Back />
      <Answer sub={<span><strong>{o.name}</strong><br />An optimization, {o.status}. {measured?.ci_lower != null ? `Against the baseline: ${measured.ci_lower.toFixed(1)} to ${measured.ci_upper.toFixed(1)}\u202f%, from ${plural(measured.treated_users, "visitor")} and ${num(measured.holdout_users)} held out.` : "Its lift is not measured yet."}</span>}
        actions={o.status === "live" && <div class="actions"><Act needs="editor" onClick={() => setAsked(true)}>End the test</Act></div>}>
        {measured ? lift({ lift: measured.lift_percent, confidence: measured.p_value == null ? 0 : 1 - measured.p_value }) : o.name}
      </Answer>
      <Panel title="Variants" note={best?.prob_best > 0.99 ? `${describe(best.variant)} is best` : "none is surely best yet"} of={results}>{(d) => <Combinations results={d} />}</Panel>
      {results.data && <Sides days={results.data.days ?? []} />}
      {results.data?.factor_importance && <section><h2>What makes the difference</h2><p>{list(Object.entries<number>(results.data.factor_importance).sort((a, b) => b[1] - a[1]).map(([name, part]) => `${field(name)} ${pct(part)}`))}</p></section>}
      {asked && <Dialog title={`End ${o.name}?`} confirm="End the test" close={() => setAsked(false)} run={() => call("PATCH", path, { status: "completed" })}><p>From now on every visitor gets the variant that is best for visitors like them, as far as is known now.</p></Dialog>}
    </div>
  );
}

/** The visitors that the optimization chose for, next to those who were held out, by day. When a
 *  day has few of them, chance hides what the lines are to show: then by week. */
function Sides({ days }: { days: any[] }) {
  if (days.length < 2) return null;
  const weekly = days.length >= 14 && days.reduce((n, d) => n + Math.min(d.treated.exposures, d.holdout.exposures), 0) / days.length < 50, size = weekly ? 7 : 1;
  const spans = Array.from({ length: Math.floor(days.length / size) }, (_, i) => days.slice(i * size, (i + 1) * size)).reverse(); // days come newest first
  const rate = (span: any[], of: string) => { const shown = span.reduce((n, d) => n + d[of].exposures, 0); return shown ? span.reduce((n, d) => n + d[of].conversions, 0) / shown : null; };
  const lines = [{ name: "Chosen by the optimization", of: "treated" }, { name: "Baseline, held out", of: "holdout" }].map(({ name, of }) => ({ name, values: spans.map((s) => rate(s, of)) }));
  const title = weekly ? "Rate by week" : "Rate by day";
  return <section><h2>{title} <small>{days[0].immature ? "the latest days still grow: rewards count on the day of the visit" : "they differ by chance too; judge by the whole"}</small></h2><Lines what={title.toLowerCase()} labels={spans.map((s) => (weekly ? "from " : "") + day(s[s.length - 1].date))} lines={lines} /></section>;
}

const describe = (variant: Record<string, unknown>): string =>
  Object.entries(variant).map(([name, level]) => (level === true ? field(name) : level === false ? `no ${field(name)}` : `${field(name)} ${level}`)).join(", ");

function Combinations({ results }: { results: any }) {
  const variants = [...results.variants].sort((a: any, b: any) => b.exposures - a.exposures).slice(0, 100);
  const max = niceMax(Math.max(...variants.map((v: any) => v.expected_reward_hi ?? v.rate ?? 0), 0.01));
  return (
    <Scroll label="Variants">
      <table>
        <thead><tr><th scope="col">Variant</th><th scope="col" class="n">Shown</th><th scope="col" class="n">Rate</th><th scope="col" class="chart"><span class="sr">Expected range</span>{variants.some((v: any) => v.expected_reward_mean != null) && <Scale max={max} />}</th><th scope="col" class="n">Best with</th><th scope="col" class="n">Share now</th></tr></thead>
        <tbody>{variants.map((v: any) => (
          <tr><th scope="row">{describe(v.variant)} {v.number === 1 && <small>baseline</small>}</th><td class="n">{num(v.exposures)}</td><td class="n strong">{pct(v.rate)}</td>
            <td class="chart">{v.expected_reward_mean != null && <Interval value={v.expected_reward_mean} lower={v.expected_reward_lo} upper={v.expected_reward_hi} max={max} tone={v.prob_best > 0.95 ? "more" : ""} />}{v.expected_reward_lo != null && <span class="sr">{pct(v.expected_reward_lo)} to {pct(v.expected_reward_hi)}</span>}</td>
            <td class="n">{pct(v.prob_best)}</td><td class="n">{pct(v.weight)}</td></tr>
        ))}</tbody>
      </table>
    </Scroll>
  );
}
