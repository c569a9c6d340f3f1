// How a model ranks offers for one customer, and why.
import { h, Fragment } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { call } from "./api";
import { customer, type Hundred } from "./crowd";
import { amount, field, list, pairs, pct, points, typed } from "./format";
import { Act, ActionsHead, AmountInput, Dialog, Problem, Scroll, Waiting } from "./parts";
import { channel, inputs, mostOffers, type Field, type Offer } from "./recall";

const atOnce = ["thompson_bandit", "epsilon_greedy", "contextual_bandit", "online_learner"];
/** Other models learn an answer with their next training. */
const learnsAtOnce = (m: any): boolean => atOnce.includes(m.modelType) || (m.modelType === "bayesian" && !!m.learningConfig?.autoLearn);

/** Rules and other systems give scores. They are no chances, and no training changes them. */
const fixed = (m: any): boolean => ["scorecard", "external_endpoint"].includes(m.modelType);

interface OneProps {
  model: { id: string; name: string; modelType: string }; offers: Offer[]; fields?: Field[]; round?: Hundred; as?: string; tell?: (text: string) => void;
  real?: boolean; // a model of the tenant, not of the sandbox
  past?: any; // the interaction of a real customer, for whom nobody may answer
}

export function One({ model, offers, fields = [], real, past, round, as, tell }: OneProps) {
  const [who, setWho] = useState<Record<string, unknown>>(() => (past ? inputs(past) : Object.fromEntries(fields.map((f) => [f.name, f.start]))));
  const [id] = useState(() => past?.customerId ?? customer().customerId);
  const [values, setValues] = useState(() => offers.map(() => ""));
  const [ranking, setRanking] = useState<any>();
  const [before, setBefore] = useState<Map<string, number>>();
  const [said, setSaid] = useState("");
  const [asked, setAsked] = useState<{ offer: Offer; yes: boolean }>();
  const [error, setError] = useState<Error>();
  const latest = useRef(0);
  const path = `v1/algorithm-models/${model.id}/score-offer-set?explain=true`;
  const { [channel]: channelId, ...customerAttributes } = who;
  const body = { customerId: id, channelId, customerAttributes, offers: values.every((v) => typed(v) !== undefined) ? offers.map((o, i) => ({ ...o, value: typed(values[i]) })) : offers };
  const look = async () => {
    const turn = ++latest.current;
    try {
      const answer = await call("POST", path + "&dryRun=true", body, as);
      if (turn === latest.current) { setRanking(answer); setError(undefined); }
      return answer;
    } catch (e) { if (turn === latest.current) setError(e as Error); }
  };
  useEffect(() => { void look(); }, [JSON.stringify(body), round]);
  useEffect(() => { setBefore(undefined); setSaid(""); }, [JSON.stringify(body), round]);
  const likely = (s: any): number => s.expected ?? s.score;
  const answer = async ({ offer, yes }: { offer: Offer; yes: boolean }) => {
    const old = new Map<string, number>(ranking.scores.map((s: any) => [s.offerId, likely(s)]));
    const decision = await call("POST", path, body, as), start = performance.now();
    await call("POST", "v1/respond", { decisionId: decision.decisionId, offerId: offer.id, outcome: yes ? "accept" : "dismiss" }, as);
    // The model publishes what it learned a moment after the answer is on disk.
    const same = (r: any): boolean => !r || r.scores.every((s: any) => likely(s) === old.get(s.offerId));
    let now = await look();
    while (learnsAtOnce(model) && same(now) && performance.now() - start < 2000) {
      await new Promise((next) => setTimeout(next, 10));
      now = await look();
    }
    const what = `${yes ? "Yes" : "No"} to ${offer.name ?? offer.id}`, time = `${Math.max(1, Math.round(performance.now() - start))}\u202fms`;
    setBefore(old);
    setSaid(same(now) && learnsAtOnce(model) ? `${what}: recorded. It changes nothing in this ranking.` : learnsAtOnce(model) ? `${what}: learned, and ranked again, within ${time}.` : fixed(model) ? `${what}: recorded.` : `${what}: recorded. ${model.name} learns it with its next training.`);
  };
  const say = async (offer: Offer, yes: boolean) => {
    if (real) return setAsked({ offer, yes });
    try { await answer({ offer, yes }); setError(undefined); } catch (e) { setError(e as Error); }
  };
  const merit = (s: any): number => s.expectedValue ?? likely(s);
  const scores = [...(ranking?.scores ?? [])].sort((a: any, b: any) => merit(b) - merit(a)), valued = scores[0]?.expectedValue != null;
  const first = offers.find((o) => o.id === scores[0]?.offerId), best = first?.name ?? first?.id;
  const heading = !best || error ? "" : ranking.degraded ? `${model.name} gives no scores of its own now` : scores.length > 1 && merit(scores[0]) === merit(scores[1]) ? `${model.name} has no favourite for this customer`
    : valued ? `${model.name} expects the most value from ${best}` : fixed(model) ? `${model.name} scores ${best} highest` : `${model.name} finds a yes most likely for ${best}`;
  useEffect(() => tell?.(heading), [heading]);
  return (
    <section>
      <h2>{past ? "Ranked again" : "One customer"} <small>as {model.name} sees them now</small></h2>
      {!past && <form class="customer" onSubmit={(e) => e.preventDefault()}>{fields.map((f) => <Input field={f} value={who[f.name]} set={(v) => setWho({ ...who, [f.name]: v })} />)}</form>}
      {error && <Problem error={error} again={look} />}
      {!ranking ? !error && <Waiting /> : <Scroll label="Ranking"><table class="ranking">
        <thead><tr>
          <th scope="col">Offer</th><th scope="col" class="n">{fixed(model) ? "Score" : "Likely yes"}</th>{valued && <th scope="col" class="n">Expected value</th>}{!past && <th scope="col" class="n">Change</th>}
          <th scope="col" class="wide">Next to the other offers, <Legend /></th>{!past && <ActionsHead needs="editor">What does the customer say?</ActionsHead>}
        </tr></thead>
        <tbody>{scores.map((s: any) => {
          const offer = offers.find((o) => o.id === s.offerId)!, name = offer.name ?? offer.id, change = before ? likely(s) - before.get(s.offerId)! : 0;
          // The ranking's `missing` has only what no offer has.
          const lacks = (input: string): boolean => ranking.missing?.includes(input) || (who[input] == null && offers.some((o) => has(o, input)) && !has(offer, input));
          return (
            <Fragment key={s.offerId}>
              <tr>
                <th scope="row">{name} {past?.offerId === offer.id && <strong>(this one)</strong>}<small>{pairs(offer.attributes ?? {})}</small></th><td class="n strong">{fixed(model) ? likely(s).toFixed(3) : pct(likely(s))}</td>
                {valued && <td class="n strong">{amount(s.expectedValue)}</td>}
                {!past && <td class="n">{Math.abs(change) >= 0.0005 ? <span class="news">{points(change)}</span> : before ? <span class="quiet">as before</span> : ""}</td>}
                <td class="wide"><Reasons of={s} lacks={lacks} /></td>
                {!past && <td class="n answers"><Act inRow needs="editor" label={`Yes to ${name}`} onClick={() => say(offer, true)}>Yes</Act> <Act inRow needs="editor" label={`No to ${name}`} onClick={() => say(offer, false)}>No</Act></td>}
              </tr>
              <tr class="narrow"><td colSpan={5}><Reasons of={s} lacks={lacks} /></td></tr>
            </Fragment>
          );
        })}</tbody>
      </table><p class="narrow"><Legend /></p></Scroll>}
      {!past && <p class="said" role="status">{said}</p>}
      {real && ranking && !!channelId && model.modelType === "contextual_bandit" && <p class="why">A contextual bandit does not use the channel of a request. It does if your application also sends it as an attribute of the customer.</p>}
      {real && ranking && <Limits ranking={ranking} valued={valued} />}
      {real && <form class="customer" onSubmit={(e) => e.preventDefault()}>{offers.map((o, i) => (
        <label>Value of {o.name ?? o.id}<AmountInput value={values[i]} set={(text) => setValues(values.with(i, text))} /></label>
      ))}</form>}
      {asked && <Dialog title={`The customer says ${asked.yes ? "yes" : "no"} to ${asked.offer.name ?? asked.offer.id}?`} confirm="Record the answer" run={() => answer(asked)} close={() => setAsked(undefined)}>
        <p>The models of this family that learn take it as a real answer, at once or with their next training. It counts in the figures of this tenant. It cannot be taken back.</p>
      </Dialog>}
    </section>
  );
}

/** Where a ranking may differ from the one that the application gets. */
const Limits = ({ ranking, valued }: { ranking: any; valued: boolean }) => (
  <div class="why">
    {ranking.degraded && <p class="problem">For some offers the endpoint gave no score, or one outside 0 to 1. They have the fallback, or 0 or 1.</p>}
    {ranking.missing?.length > 0 && <p>Scored without {list(ranking.missing.map(field))}, which the model also uses.</p>}
    {ranking.unknown?.length > 0 && <p>The model does not know a value of {list(ranking.unknown.map(field))}: it is new or rare, or a number was sent as text.</p>}
    <p class="quiet">These are at most {mostOffers} offers of recent outcomes, with the attributes that they had there, perhaps for other customers; your application may send others.{ranking.scores[0].propensity != null && " A bandit also tries offers that are not first."}</p>
    <p>{valued ? "Ranked by score × value." : "Ranked without values, as they are not stored with outcomes. If your application sends them, another offer may be first: enter the value of every offer."}</p>
  </div>
);

const Legend = () => <span class="reasons"><span>for it<i /></span><span class="less">against it<i /></span></span>;

function Input({ field: f, value: v, set }: { field: Field; value: unknown; set: (v: unknown) => void }) {
  if (f.kind === "boolean") return <label class="check"><input type="checkbox" checked={v === true} onChange={(e) => set(e.currentTarget.checked)} />{field(f.name)}</label>;
  if (f.kind === "set") return <label>{field(f.name)}<input value={(v as string[]).join(", ")} onChange={(e) => set(e.currentTarget.value.split(",").map((x) => x.trim()).filter(Boolean))} /></label>;
  if (f.kind === "number") return <label>{field(f.name)}<input type="number" step="any" value={String(v)} onChange={(e) => e.currentTarget.value !== "" && set(Number(e.currentTarget.value))} /></label>;
  return <label>{field(f.name)}<select value={String(v)} onChange={(e) => set(e.currentTarget.value)}>{f.values!.map((x) => <option>{x}</option>)}</select></label>;
}

const has = (offer: Offer, input: string): boolean => Object.entries(offer.attributes ?? {}).some(([name, v]) => v != null && [name, "offer." + name].includes(input));

/** What tells an offer from the others: what all share ranks nothing. That an input is missing can be a reason too. */
function Reasons({ of, lacks }: { of: any; lacks: (input: string) => boolean }) {
  const named = (input: string): string => (input === "offer.id" ? "the offer itself" : field(input) + (lacks(input) ? " is not known" : ""));
  const rule = (name: string): string => name + (of.explanations?.some((e: any) => e.rule === name && e.matched) ? "" : " does not apply");
  const reasons = (of.reasons ?? []).filter((r: any) => Math.abs(r.contribution) > 0.01).slice(0, 3);
  if (!reasons.length) return <span class="quiet">{of.reasons ? "nothing sets it apart from the offers listed here; other offers may be missing" : "this model gives no reasons"}</span>;
  return <span class="reasons">{reasons.map((r: any) => (
    <span class={r.contribution > 0 ? "more" : "less"}>{r.rule != null ? rule(r.rule) : r.field.split(" × ").map(named).join(" × ")}<i style={{ width: `${Math.min(Math.abs(r.contribution) * 30, 48) + 2}px` }} /><span class="sr">{r.contribution > 0 ? "speaks for it" : "speaks against it"}</span></span>
  ))}</span>;
}
