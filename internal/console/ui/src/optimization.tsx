// One optimization: whether it learns, what it has brought, and its variants.
import { h } from "preact";
import { useState } from "preact/hooks";
import { call, refresh, useGet } from "./api";
import { Interval, Lines, niceMax, Scale } from "./chart";
import { ago, amount, day, field, list, num, pct, plural } from "./format";
import { Act, Answer, Dialog, Panel, Problem, Scroll, Waiting } from "./parts";
import { collapsed, describe, doubtfulDays, finding, named, outdated, perVisitor, trainsItself, unknownFactors, variantsDiffer, visitsOf } from "./verdict";

/** By the reason of a winner's warning: the note at the variants, and why the winner is not shown to be best. */
const doubts: Record<string, { note: string; why: (results: any) => string } | undefined> = {
  late_rewards: { note: "late rewards could change which is best", why: () => "many rewards came after the conversion window, and do not count" },
  early_rewards: { note: "rewards with a wrong time could change which is best", why: () => "many rewards seem to have a wrong time, and do not count" },
  confounded: { note: "the leader had the better visitors", why: (r) => `it had the better visitors by ${field(r.winner.confounding_factor)}, and this type of model ignores that` },
  delays: { note: "slower rewards could change which is best", why: (r) => `the rewards of ${named(r, r.winner.slower_variant_number)} seem to take longer, so it may still catch up` },
  unknown_context: { note: "groups of visitors could have other winners", why: (r) => `${unknownFactors(r)}, so groups of them may have other winners` },
  provisional: { note: "rewards that are still to come could change which is best", why: () => "most visits are younger than the conversion window, so another variant may still catch up" },
};

export function Optimization({ id }: { id: string }) {
  const path = `v2/optimizations/${id}`;
  const optimization = useGet<any>(path), results = useGet<any>(path + "/results?by=day");
  const o = optimization.data, r = results.data, model = useGet<any>(o ? `v2/models/${o.model_id}` : null).data;
  if (!o) return optimization.error ? <Problem error={optimization.error} again={optimization.again} /> : <Waiting />;
  const verdict = r && finding(o, r), numeric = o.training_data_config.reward.type === "numeric";
  // Of equal variants one leads too, and the shares of the factors always add up to all.
  const w = r?.winner, groups: any[] = w?.contexts ?? [], sure = groups.flatMap((c) => Object.entries(sureLevels(r, c)));
  const byGroup = !!w && !w.variant_number && (!w.warning || sure.some(([factor, level]) => sure.some(([f, l]) => f === factor && l !== level)));
  const differ = !!o.summary && !!r && (verdict.decided || byGroup || sure.length > 0 || variantsDiffer(r));
  const best = differ && w && !w.warning ? r.variants.find((v: any) => v.number === w.variant_number) : undefined;
  const doubted = w?.days_warning ? "some days put the winner in doubt" : w?.visits_warning ? "per visitor another one may be best" : doubts[w?.reason]?.note ?? "";
  const untried = o.model_type === "mab" && !numeric && w && r.variants.find((v: any) => v.prob_best > w.prob_best && v.exposures < r.variants.find((x: any) => x.number === w.variant_number).exposures);
  const outside = o.summary && r && o.summary.exposures >= visitsOf(r) && r.variants.find((v: any) => v.conversions && v.expected_reward_lo != null && (v.rate < v.expected_reward_lo || v.rate > v.expected_reward_hi));
  const context = o.model_type === "cmab" ? list((o.training_data_config.context_factors ?? []).filter((f: any) => !r?.unknown_context_factors?.includes(f.name)).map((f: any) => field(f.name))) : "";
  return (
    <div>
      <p class="back"><a href="#/tests">Tests</a></p>
      <Answer sub={<span><strong>{o.name}</strong><br />An optimization, {o.status}. {r && <span class="ink">{served(o, r)}</span>} {verdict?.text}</span>} actions={<Actions of={o} path={path} results={r} />}>{verdict?.answer ?? o.name}</Answer>
      {o.model_status === "failed" && model?.error && <p class="problem">Its last training failed: {model.error}</p>}
      <Panel title="Variants" note={o.summary && r && (doubted || (!differ ? "no difference between them is shown" : best ? `${describe(best.variant)} ${outdated(o, r) ? `was best in the first ${plural(o.summary.exposures, "visit")}` : "is best"}` : byGroup ? `the winner depends on ${context}` : context ? "none is surely best for all visitors" : "none is surely best"))} of={results}>{(d) => <div>
        <Combinations of={o} variants={d.variants} numeric={numeric} best={best} />
        {o.summary && !differ && !doubted && <p class="quiet">Chance may explain which variant leads. One leads, and gets more visitors, even if all are equal.</p>}
        {untried && <p class="quiet">The winner is {named(d, w.variant_number)}, by its rate and its number of visits. The chance of {describe(untried.variant)} is higher because less is known of it.</p>}
        {outside && !context && <p class="quiet">{numeric ? "“Reward per visit”" : "“Rate”"} lies outside the expected range for {describe(outside.variant)}. It pools all visits. The range compares the variants at the same times, and first visits apart from later ones. It also trusts a few visits less.</p>}
        {o.summary && context && <p class="quiet">It chooses by {context}, so each group of visitors may have its own winner. The table is of all groups together. {numeric ? "“Reward per visit”" : "“Rate”"} is of the visitors who got the variant; the range is what it expects if all got it.</p>}
        {o.summary && model?.trained_at && <p class="quiet">What it expects is from its last training, {ago(model.trained_at)}.{o.summary.exposures < visitsOf(d) && <span class={outdated(o, d) ? "ink" : ""}> It knew {num(o.summary.exposures)} of {plural(visitsOf(d), "visit")}. Only “Shown” and {numeric ? "“Reward per visit”" : "“Rate”"} have all.</span>}{o.status === "live" && !trainsItself(o) && " It does not train by itself."}</p>}
      </div>}</Panel>
      {differ && groups.length > 0 && <Groups results={r} />}
      {r && <Sides days={r.days ?? []} numeric={numeric} />}
      {differ && Object.keys(r.factor_importance ?? {}).length > 1 && <section><h2>What makes the difference</h2><p>{list(Object.entries<number>(r.factor_importance).sort((a, b) => b[1] - a[1]).map(([name, part]) => `${field(name)} ${pct(part)}`))}</p></section>}
    </div>
  );
}

/** The levels of a group's winner that are shown to be best, allowing for the number of groups and factors.
 *  With a factor that has no effect, no whole variant ever is. */
function sureLevels(results: any, group: any): Record<string, unknown> {
  const levels = Object.entries(results.variants.find((v: any) => v.number === group.variant_number)?.variant ?? {});
  const least = 1 - 0.005 / (results.winner.contexts.length * levels.length);
  return Object.fromEntries(levels.filter(([factor]) => (group.level_prob_best?.[factor] ?? group.prob_best) > least));
}

function Actions({ of: o, path, results }: { of: any; path: string; results?: any }) {
  const [asked, setAsked] = useState("");
  const close = () => setAsked(""), training = o.model_status === "training";
  return (
    <div class="actions">
      {o.status !== "archived" && o.model_status !== "archived" && <Act needs="editor" kind={o.summary ? "" : "main"} disabled={training} onClick={() => setAsked("train")}>{training ? "In training" : "Train"}</Act>}
      {o.status === "live" && <Act needs="editor" onClick={() => setAsked("end")}>End the test</Act>}
      {asked === "train" && <Dialog title={`Train ${o.name}?`} confirm="Train now" close={close} run={() => train(o.model_id)}><p>It learns from all visitors so far. That changes which variants visitors get.</p></Dialog>}
      {asked === "end" && <End of={o} path={path} results={results} close={close} />}
    </div>
  );
}

/** An ended optimization serves the winner of its last training, so that has to know all visitors. */
function End({ of: o, path, results, close }: { of: any; path: string; results?: any; close: () => void }) {
  const [wanted, setWanted] = useState<boolean>();
  const [unsure, setUnsure] = useState<any>(); // the results of the training here, if their winner is in doubt
  const visited = !!results?.variants.some((v: any) => v.exposures);
  const serves = o.model_status !== "archived", trains = serves && (wanted ?? (visited || !!o.summary));
  const end = async () => {
    if (trains && !unsure) {
      await train(o.model_id);
      const trained = await call("GET", path + "/results");
      if (trained.winner?.warning) {
        setUnsure(trained);
        refresh();
        return false;
      }
    }
    return call("PATCH", path, { status: "completed" });
  };
  if (unsure) {
    return (
      <Dialog title={`End ${o.name}?`} confirm="End it all the same" danger close={close} run={end}>
        <p role="alert"><strong>{doubt(o, unsure)}</strong> It is trained now, and still runs. If you end it, it stops looking for a better variant.</p>
      </Dialog>
    );
  }
  return (
    <Dialog title={`End ${o.name}?`} confirm={trains ? "Train and end the test" : "End the test"} close={close} run={end}>
      <p>{!serves ? "Its model is archived, so it serves nothing."
        : trains ? "It learns from all visitors so far. From then on every visitor gets the variant that leads for visitors like them, also if it leads by chance."
        : o.summary ? `Every visitor gets the winner of its last training, which knew ${plural(o.summary.exposures, "visit")}. Later visits may show another winner.`
        : "It is not trained, so it knows no winner. If it has had visitors, train it first. If not, everybody gets the baseline."}</p>
      {serves && ((!trains && results?.winner?.warning) || collapsed(results)) && <p><strong>{doubt(o, results)}</strong></p>}
      {serves && <label class="inline"><input type="checkbox" checked={trains} onChange={(e) => setWanted(e.currentTarget.checked)} /> Train first</label>}
    </Dialog>
  );
}

/** What to say of a winner that has a warning. */
function doubt(o: any, results: any): string {
  const { winner, variants } = results, v = variants.find((x: any) => x.number === winner.variant_number);
  const who = v ? `The winner, ${describe(v.variant)}, is` : "The winners are";
  const said = winner.days_warning && doubtfulDays(o, results);
  if (said) {
    return `${who} not shown to be best: ${said.found}. ${said.text}`;
  }
  if (winner.visits_warning) return `${who} not shown to be best: the visitors of another variant return more often. ${perVisitor(o, results)}`;
  const why = doubts[winner.reason]?.why(results);
  if (why) return `${who} not shown to be best: ${why}.`;
  if (!v) return `${who} not shown to be best: a visitor gets the best variant with a chance of ${pct(winner.prob_best)}.`;
  return `${who} not shown to be best: ${v.conversions ? `its chance is ${pct(winner.prob_best)}` : "it has brought nothing"}.`;
}

/** What an ended optimization serves, and on how many visits that rests. */
function served(o: any, results: any): string {
  const variants: any[] = results.variants;
  if (o.status !== "completed" || o.model_status === "archived") return "";
  const winners = variants.filter((v) => v.weight > 0), visits = visitsOf(results);
  const what = winners.length === 1 ? `Visitors now get ${describe(winners[0].variant)}${winners[0].number === 1 ? ", the baseline" : ""}.` : "Each group of visitors now gets its own winner.";
  return what + (o.summary?.exposures < visits ? ` That is from a training on ${num(o.summary.exposures)} of ${plural(visits, "visit")}.` : "") + (results.winner?.warning ? ` ${doubt(o, results)}` : "");
}

/** A training without the bias of the last one would remove it. */
async function train(model: string): Promise<void> {
  const { bias } = await call("GET", `v2/models/${model}`);
  await call("POST", `v2/models/${model}/train`, bias ? { bias } : {});
}

/** The visitors that the optimization chose for, next to those who were held out, by day. When a
 *  day has few of them, chance hides what the lines are to show: then by week. */
function Sides({ days, numeric }: { days: any[]; numeric: boolean }) {
  if (days.length < 2) return null;
  const weekly = days.length >= 14 && days.reduce((n, d) => n + Math.min(d.treated.exposures, d.holdout.exposures), 0) / days.length < 50, size = weekly ? 7 : 1;
  const spans = Array.from({ length: Math.floor(days.length / size) }, (_, i) => days.slice(i * size, (i + 1) * size)).reverse(); // days come newest first
  const rate = (span: any[], of: string) => { const shown = span.reduce((n, d) => n + d[of].exposures, 0); return shown ? span.reduce((n, d) => n + d[of].conversions, 0) / shown : null; };
  const lines = [{ name: "Chosen by the optimization", of: "treated" }, { name: "Baseline, held out", of: "holdout" }].map(({ name, of }) => ({ name, values: spans.map((s) => rate(s, of)) }))
    .filter((line, i) => i === 0 || line.values.some((v) => v != null));
  const title = `${numeric ? "Reward per visit" : "Rate"} by ${weekly ? "week" : "day"}`;
  const least = Math.min(...lines.flatMap((l) => l.values.map((v) => v ?? 0)));
  return <section><h2>{title} <small>{days[0].immature ? "the latest days still grow: rewards count on the day of the visit" : "they differ by chance too; judge by the whole"}</small></h2><Lines show={numeric ? amount : pct} min={least < 0 ? -niceMax(-least) : 0} what={title.toLowerCase()} labels={spans.map((s) => (weekly ? "from " : "") + day(s[s.length - 1].date))} lines={lines} /></section>;
}

/** The winners of the largest groups of visitors. */
function Groups({ results }: { results: any }) {
  return (
    <section><h2>Winners by group</h2><Scroll label="Winners by group"><table>
      <thead><tr><th scope="col">Group</th><th scope="col" class="n">Of the visits</th><th scope="col">Winner</th><th scope="col" class="n">Chance to be best</th><th scope="col">Shown to be best</th></tr></thead>
      <tbody>{results.winner.contexts.map((c: any) => (
        <tr><th scope="row">{describe(c.context) || "unknown"}</th><td class="n">{pct(c.share)}</td><td>{named(results, c.variant_number)}</td><td class="n">{pct(c.prob_best)}</td><td>{describe(sureLevels(results, c)) || "–"}</td></tr>
      ))}</tbody>
    </table></Scroll></section>
  );
}

function Combinations({ of: o, variants: all, numeric, best }: { of: any; variants: any[]; numeric: boolean; best?: any }) {
  const variants = [...all].sort((a, b) => Number(b === best) - Number(a === best) || b.exposures - a.exposures).slice(0, 100), show = numeric ? amount : pct;
  const max = niceMax(Math.max(...variants.map((v) => v.expected_reward_hi ?? 0), 0.01));
  const trained = !!o.summary, serves = o.status !== "archived" && o.model_status !== "archived";
  // Weights are what the model gives out. The others are held out, and get the baseline.
  const held = Math.max(0, 1 - all.reduce((sum, v) => sum + v.weight, 0));
  return (
    <Scroll label="Variants">
      <table>
        <thead><tr>
          <th scope="col">Variant</th><th scope="col" class="n">Shown</th><th scope="col" class="n">{numeric ? "Reward per visit" : "Rate"}</th>
          {trained && (numeric ? <th scope="col" class="n">Expected range</th> : <th scope="col" class="chart"><span class="sr">Expected range</span><Scale max={max} /></th>)}
          {trained && <th scope="col" class="n">Chance to be best</th>}{serves && <th scope="col" class="n">Share now</th>}
        </tr></thead>
        <tbody>{variants.map((v) => (
          <tr><th scope="row">{describe(v.variant)} {v.number === 1 && <small>baseline{serves && o.status === "live" && o.holdout_percentage > 0 && `, with the ${o.holdout_percentage}\u202f% held out`}</small>}</th><td class="n">{num(v.exposures)}</td><td class="n strong">{show(v.rate)}</td>
            {trained && <td class={numeric ? "n" : "chart"}>
              {!numeric && v.expected_reward_mean != null && <Interval value={v.expected_reward_mean} lower={v.expected_reward_lo} upper={v.expected_reward_hi} max={max} tone={v === best ? "more" : ""} />}
              {v.expected_reward_lo != null && <span class={numeric ? "" : "sr"}>{show(v.expected_reward_lo)} to {show(v.expected_reward_hi)}</span>}
            </td>}
            {trained && <td class="n">{pct(v.prob_best)}</td>}{serves && <td class="n">{pct(v.weight + (v.number === 1 ? held : 0))}</td>}</tr>
        ))}</tbody>
      </table>
      {all.length > variants.length && <p class="quiet">These are the 100 of {num(all.length)} variants that were shown most.</p>}
    </Scroll>
  );
}
