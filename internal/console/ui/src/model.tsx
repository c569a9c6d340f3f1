// Is this model good, and why does it score as it does?
import { Fragment, h } from "preact";
import { useState } from "preact/hooks";
import { due, phase, snoozed, Snooze, told } from "./alerts";
import { call, refresh, useGet } from "./api";
import { Calibration, Interval, Lines, niceMax, off, Scale } from "./chart";
import { auc, day, modelType, num, pct, plural, signed } from "./format";
import { Actions, Tested } from "./model-actions";
import { Inputs } from "./inputs";
import { useLastTest } from "./last-test";
import { Act, ActionsHead, Answer, Dialog, Marked, Panel, Problem, Scroll, Waiting, When, type Mark } from "./parts";
import { role, worst } from "./models";
import { useOfferNames } from "./recall";
import { ByDay } from "./today";
import { isOpen } from "./verdict";

export function Model({ id }: { id: string }) {
  const path = `v1/algorithm-models/${encodeURIComponent(id)}`;
  const model = useGet<any>(path), monitoring = useGet<any>(path + "/monitoring?days=28");
  const m = model.data, { test, loss } = useLastTest(m);
  if (!m) return model.error ? <Problem error={model.error} again={model.again} /> : <Waiting />;
  const bandit = monitoring.data?.bandit;
  const alerts = monitoring.data?.alerts ?? [];
  return (
    <div>
      <p class="back"><a href="#/models">Models</a></p>
      <Answer sub={<span>{role(m.registryStatus)} in “{m.family}”, {summary(m, monitoring.data)}</span>} actions={<Actions model={m} loses={!!loss} />}>{state(m, monitoring.data, loss)}</Answer>
      {test && (loss || isOpen(test)) && <section><Tested test={test} /></section>}
      {m.fault && <p class="problem">It could not apply entry {num(m.fault.index)} of the log: {m.fault.reason}. Restore a version or reset its learning to bring it back.</p>}
      {m.metrics?.warnings?.map((text: string) => <p class="why"><strong>Its training warns:</strong> {text}.</p>)}
      {alerts.length > 0 && <ul class="needs">{alike(alerts).map(([a, ...more]) => (
        <li><Marked as={a.closing ? "info" : a.severity as Mark} /><div><strong class="text">{told([a, ...more])}</strong><p>Since {day(a.since)}. Good when {a.goodWhen}. {!due(a) && snoozed(a)}</p></div><span class="does"><Snooze alerts={[a, ...more]} /></span></li>
      ))}</ul>}
      <div class="model">
        <Panel title="Does what it promises come?" note={monitoring.data && promise(monitoring.data.total.calibration)} of={monitoring}>
          {(d) => d.total.calibration.length ? <Calibration bins={d.total.calibration} /> : <p class="quiet">Not known: no score of the last 28 days is counted with its answer. That takes a minute or, where silence is a no, until the reward window is over.</p>}
        </Panel>
        {bandit ? <Arms bandit={bandit} contextual={m.modelType === "contextual_bandit"} /> : <Inputs path={path} />}
      </div>
      <div class="halves">
        <Panel title="Accepted by day" note="with the range that chance explains" of={monitoring}>
          {(d) => {
            return d.days.length ? <ByDay days={d.days} /> : <p class="quiet">No answers in 28 days.</p>;
          }}
        </Panel>
        <Panel title="Does it order customers rightly?" note="AUC of the scores by day: 0.5 is chance" of={monitoring}>
          {(d) => {
            const days = [...d.days].reverse(), known = days.filter((x: any) => x.auc != null);
            if (!known.length) return <p class="quiet">Not known: it needs scores that are counted with their answers, both yes and no.</p>;
            if (known.length === 1) return <p class="quiet">{auc(known[0].auc)} on {day(known[0].date)}. Of other days it is not known.</p>;
            const shown = days.slice(days.indexOf(known[0]));
            return <Lines what="AUC by day" min={0.4} max={1} show={auc} labels={shown.map((x: any) => day(x.date))} lines={[{ name: "AUC", values: shown.map((x: any) => x.auc) }]} />;
          }}
        </Panel>
      </div>
      {bandit && <Concentration days={bandit.days} />}
      {adapts(m) && <Evidence model={m} path={path} />}
      <Versions model={m} path={path} />
    </div>
  );
}

/** Alerts of one rule, such as those of inputs that have moved, are one. */
function alike(alerts: any[]): any[][] {
  const groups = new Map<string, any[]>();
  for (const a of alerts) {
    const key = [a.rule, a.severity, phase(a)].join();
    groups.set(key, [...(groups.get(key) ?? []), a]);
  }
  return [...groups.values()];
}

/** Whether a version of a model that learns only in trainings has had none. */
const blank = (v: any): boolean => ["logistic_regression", "gradient_boosted", "neural_cf"].includes(v.modelType) && !v.trainingSamples;
const blankAgain = (m: any): boolean => blank(m) && m.versions?.some((v: any) => v.trainingSamples);

function state(m: any, monitoring: any, loss?: string): string {
  if (m.fault) return `${m.name} is out of service`;
  if (m.status === "paused") return `${m.name} is paused`;
  if (m.status === "archived") return `${m.name} is archived`;
  if (loss) return `${m.name} ${loss}`;
  if (!monitoring) return m.name;
  if (blankAgain(m)) return `${m.name} is untrained again`;
  const broken = monitoring.alerts.filter((a: any) => !a.closing), alert = worst(broken.filter(due));
  if (alert && alert.severity !== "info") return `${m.name} needs attention`;
  if (broken.some((a: any) => a.severity !== "info")) return `${m.name} has a snoozed alert`;
  if (monitoring.bandit?.verdict?.because === "outdated") return `${m.name} gets far fewer yeses than it believes`;
  if (m.metrics?.warnings?.length) return `${m.name} has a warning from its training`;
  if (!monitoring.total.responses) return `${m.name} has no answers to be judged by`;
  if (monitoring.total.auc === 0.5 && monitoring.total.calibration.length === 1) return `${m.name} gives everybody about the same score`;
  return loss === undefined ? m.name : `${m.name} is fine`;
}

function summary(m: any, monitoring: any): string {
  const parts = [modelType(m.modelType)];
  if (m.trainingSamples) parts.push(`trained on ${plural(m.trainingSamples, "answer")}`);
  let text = parts.join(", ") + ".";
  if (blankAgain(m)) return `${text} Its version in service comes from no training. Unless that was imported, all customers get the same score: train it, or restore another version.`;
  const measured = monitoring?.total.auc ?? m.metrics?.auc;
  if (measured != null) text += ` ${monitoring?.total.auc != null ? "It orders" : "By its stored metrics, it orders"} customers rightly in ${Math.round(measured * 100)} of 100 pairs (AUC ${auc(measured)}).`;
  if (monitoring?.total.responses) text += ` ${pct(monitoring.total.rate)} of ${plural(monitoring.total.responses, "answer")} were a yes in 28 days.`;
  return text;
}

function promise(bins: any[]): string {
  const wrong = bins.filter((b) => off(b, bins)).length;
  if (wrong) return `${wrong} of ${bins.length} groups ${wrong === 1 ? "is" : "are"} off`;
  return !bins.length ? "" : bins.reduce((n, b) => n + b.samples, 0) < 100 ? "too few answers to say" : "yes, as far as chance lets one see";
}

const because: Record<string, string> = {
  best: "is best", little_to_lose: "is as good as any", undecided: "leads, but it is not decided", little_evidence: "leads, on little evidence",
  different_candidates: "has the highest rate, but need not be best: not all customers can get the same offers",
  other_served: "has the highest rate, but another offer is shown most: it may be worth more",
  outdated: "led in the past, but the last week had far fewer yeses than these figures",
};

/** Names need not be unique, and alerts have ids: so the id stays. */
const OfferHead = ({ id, name }: { id: string; name: string }) => <th scope="row">{name}{name !== id && <small> {id}</small>}</th>;

/** The arms of a bandit: what it believes of each, and how often it shows them. */
function Arms({ bandit, contextual }: { bandit: any; contextual: boolean }) {
  const max = niceMax(Math.max(...bandit.arms.map((a: any) => (a.evidence > 0 ? a.upper : 0)), 0));
  const v = bandit.verdict, name = useOfferNames();
  return (
    <section>
      <h2>{contextual ? "What it has seen" : "What it believes"} <small>{v && bandit.arms.length ? `${name(v.offerId)} ${because[v.because]}` : "of each offer"}</small></h2>
      {!bandit.arms.length ? <p class="quiet">It has decided nothing this week.</p> : <Scroll label="Offers">
        <table>
          <thead><tr><th scope="col">Offer</th><th scope="col" class="n">Shown</th><th scope="col" class="n">Accepted</th><th scope="col" class="chart"><span class="sr">Range</span><Scale max={max} /></th>{!contextual && <th scope="col" class="n">Chance to be best</th>}</tr></thead>
          <tbody>{bandit.arms.map((a: any) => (
            <tr>
              <OfferHead id={a.offerId} name={name(a.offerId)} /><td class="n">{pct(a.share)}</td><td class="n strong">{a.evidence > 0 ? pct(a.rate) : "no answers yet"}</td>
              <td class="chart">{a.evidence > 0 && <><Interval value={a.rate} lower={a.lower} upper={a.upper} max={max} tone={a.offerId === v?.offerId && v.converged ? "more" : ""} /><span class="sr">{pct(a.lower)} to {pct(a.upper)}</span></>}</td>
              {!contextual && <td class="n">{a.evidence > 0 ? pct(a.probabilityBest) : "–"}</td>}
            </tr>
          ))}</tbody>
        </table>
      </Scroll>}
      {bandit.arms.length > 1 && <p class="quiet">{contextual
        ? "Accepted is by all who got the offer, not only this week. Each offer goes to the customers that it suits, so these shares do not say which is best."
        : "Best means accepted most, by all who got it, not only this week. The bandit may rightly show another offer: one that is worth more."}</p>}
    </section>
  );
}

/** How much of each day went to its leading offer: a bandit that has made up its mind shows one. */
function Concentration({ days }: { days: any[] }) {
  const name = useOfferNames(), shown = [...days].reverse().filter((d) => d.served); // newest first
  if (shown.length < 2) return null;
  return (
    <section>
      <h2>Has it made up its mind? <small>the share of the offer that was shown most, by day</small></h2>
      <Lines what="share of the offer that was shown most" max={1} labels={shown.map((d) => `${day(d.date)}, ${name(d.leader)}`)} lines={[{ name: "Share", values: shown.map((d) => d.leaderShare) }]} />
    </section>
  );
}

const adapts = (m: any): boolean => ["thompson_bandit", "epsilon_greedy", "contextual_bandit"].includes(m.modelType) || ["ladder", "blend"].includes(m.learningConfig?.adaptive);

/** Offers that the model has evidence of, and those among them that are paused. */
function Evidence({ model, path }: { model: any; path: string }) {
  const evidence = useGet<any>(path + "/adaptations?scope=offer&limit=100");
  const [asked, setAsked] = useState<any>();
  const [error, setError] = useState<Error>();
  const name = useOfferNames();
  const change = (row: any, action: string) => call("POST", path + "/reset-offer", { scope: "offer", scopeId: row.scopeId, action, reason: "from the console" });
  const resume = async (row: any) => {
    setError(undefined);
    try { await change(row, "resume"); refresh(); } catch (e) { setError(e as Error); }
  };
  return (
    <Panel title="Offers it learns" of={evidence}>
      {(d) => !d.data.length ? <p class="quiet">None yet.</p> : <div>
        {error && <Problem error={error} />}
        <Scroll label="Offers it learns"><table>
          <thead><tr><th scope="col">Offer</th><th scope="col" class="n">Evidence</th><th scope="col" class="n">Accepted</th><th scope="col" class="n wide">From</th><th scope="col" class="n wide">To</th><th scope="col">State</th><ActionsHead needs="editor" /></tr></thead>
          <tbody>{d.data.map((r: any) => (
            <tr><OfferHead id={r.scopeId} name={name(r.scopeId)} /><td class="n">{num(r.evidence)}</td><td class="n strong">{pct(r.rate)}</td><td class="n wide">{pct(r.ciLower)}</td><td class="n wide">{pct(r.ciUpper)}</td>
              <td class="quiet">{r.paused ? "paused" : r.maturity}</td>
              <td class="n">{r.paused ? <Act inRow needs="editor" label={`Resume ${name(r.scopeId)}`} onClick={() => resume(r)}>Resume</Act> : <Act inRow needs="editor" label={`Pause ${name(r.scopeId)}`} onClick={() => setAsked(r)}>Pause</Act>}</td></tr>
          ))}</tbody>
        </table></Scroll>
        {asked && <Dialog title={`Pause ${name(asked.scopeId)}?`} confirm={`Pause ${name(asked.scopeId)}`} run={() => change(asked, "pause")} close={() => setAsked(undefined)}>
          <p>{model.name} goes on to rank it, with the rate that it has now, and learns nothing more about it until somebody resumes it.</p>
        </Dialog>}
      </div>}
    </Panel>
  );
}

/** The entry of version 1 has the reason and the time of the change that replaced it. */
const reasons: Record<string, string> = { train: "a training", reset: "a reset", evolve: "an upgrade", restore: "a restore" };

function Versions({ model, path }: { model: any; path: string }) {
  const [asked, setAsked] = useState<any>();
  if (!model.versions?.length) return null;
  const now = model.metrics?.auc;
  return (
    <section>
      <h2>Versions <small>what it had learned before, and how well that ordered customers</small></h2>
      <Scroll label="Versions"><table>
        <thead><tr><th scope="col">Version</th><th scope="col">Made by</th><th scope="col" class="n wide">Answers</th><th scope="col" class="n">AUC</th><th scope="col" class="n wide">To now</th><ActionsHead needs="editor" /></tr></thead>
        <tbody>{[...model.versions].sort((a: any, b: any) => b.version - a.version).map((v: any) => (
          <tr><th scope="row">{v.version}</th><td class="quiet">{v.version === 1 ? "its creation" : reasons[v.reason] ?? v.reason}, <When at={v.version === 1 ? model.createdAt : v.createdAt} /></td><td class="n wide">{num(v.trainingSamples)}</td><td class="n">{auc(v.metrics?.auc)}</td>
            <td class="n wide quiet">{now != null && v.metrics?.auc != null ? signed(v.metrics.auc - now, 2) : "–"}</td>
            <td class="n">{v.version === model.version ? <span class="quiet">in service</span> : <Act inRow needs="editor" label={`Restore version ${v.version}`} onClick={() => setAsked(v)}>Restore</Act>}</td></tr>
        ))}</tbody>
      </table></Scroll>
      {asked && <Dialog title={`Restore version ${asked.version}?`} confirm={`Restore version ${asked.version}`} run={() => call("POST", path + "/restore", { version: asked.version })} close={() => setAsked(undefined)}>
        <p>From now on customers are scored by what {model.name} had learned by version {asked.version}. What it knows now is stored as a version, so you can come back.</p>
        {blank(asked) && <p><strong>This version comes from no training.</strong> Unless it was imported, it gives all customers and offers the same score.</p>}
        <p>If the model takes part in a running test, this spoils the test.</p>
      </Dialog>}
    </section>
  );
}
