// What would it decide, and why? And how does it learn?
import { h } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import { call, useGet } from "./api";
import { bandit, favourite, hundred, offers as known, plurals, remember, remembered, sandbox, segments, type Hundred } from "./crowd";
import { modelType } from "./format";
import { stopped } from "./models";
import { Act, Answer, Identity, Panel, Problem, Scroll, useCan, Waiting, type Me } from "./parts";
import { One } from "./ranking";
import { fields, useRecalled, type Recalled } from "./recall";

/** #/play has a bandit that knows nothing yet, #/play/models the models of the tenant. */
export function Play({ view }: { view?: string }) {
  const me = useContext(Identity)!, can = useCan("editor");
  const own = view === "models" || !can;
  const [found, tell] = useState(""); // what the page has to say, once it knows
  useEffect(() => tell(""), [own]);
  return (
    <div>
      {own
        ? <Answer sub="Looking changes nothing. An answer that you give is recorded and learned like that of a real customer.">{found || "What would it decide, and why?"}</Answer>
        : <Answer sub="The bandit knew nothing at first. Answer for one customer, or let a crowd answer, and it learns. It happens in a sandbox: no real customer is touched.">{found || "Watch it find out who likes what"}</Answer>}
      {can && <p class="views"><a href="#/play" aria-current={own ? undefined : "true"}>A bandit that learns</a><a href="#/play/models" aria-current={own ? "true" : undefined}>Your own models</a></p>}
      {own ? <Tenant tell={tell} /> : <Sandbox me={me} tell={tell} />}
    </div>
  );
}

/** A bandit that knows nothing, one customer, and a crowd. */
function Sandbox({ me, tell }: { me: Me; tell: (text: string) => void }) {
  const [at, setAt] = useState<{ model: string; as: string }>();
  const [error, setError] = useState<Error>();
  const [hundreds, setHundreds] = useState<Hundred[]>([]);
  const [busy, setBusy] = useState(false);
  const add = (more: Hundred[], id = at!.model) => {
    setHundreds(more);
    remember(id, more);
  };
  const run = async (f: () => Promise<void>) => {
    setBusy(true);
    setError(undefined);
    try { await f(); } catch (e) { setError(e as Error); }
    setBusy(false);
  };
  const begin = () => run(async () => {
    const as = await sandbox(me), { id, fresh } = await bandit(as);
    if (fresh) add([await hundred(id, as)], id);
    else setHundreds(remembered(id));
    setAt({ model: id, as });
  });
  useEffect(() => { void begin(); }, []);
  const last = hundreds[hundreds.length - 1];
  useEffect(() => { if (last) tell(`${hits(last)[0]} of the last ${last.customers} customers were shown what they like most`); }, [last]);
  const more = () => run(async () => add([...hundreds, await hundred(at!.model, at!.as)]));
  const again = () => run(async () => {
    await call("POST", `v1/algorithm-models/${at!.model}/reset-learning`, undefined, at!.as);
    add([await hundred(at!.model, at!.as)]);
  });
  return (
    <div>
      {error && <Problem error={error} again={begin} />}
      {!at && !error && <Waiting rows={8} />}
      {at && <One as={at.as} model={{ id: at.model, name: "the bandit", modelType: "contextual_bandit" }} offers={known} fields={[{ name: "segment", kind: "category", values: segments, start: "student" }, { name: "age", kind: "number", start: 24 }]} round={last} />}
      {at && <Crowd hundreds={hundreds} busy={busy} more={more} again={again} />}
    </div>
  );
}

/** How many of a hundred got what their segment likes most. */
const hits = (x: Hundred, list = segments): [number, number] =>
  list.reduce<[number, number]>(([hit, all], s) => [hit + x.shown[s][favourite(s)], all + x.shown[s].reduce((a, b) => a + b, 0)], [0, 0]);

function Crowd({ hundreds, busy, more, again }: { hundreds: Hundred[]; busy: boolean; more: () => void; again: () => void }) {
  const last = hundreds[hundreds.length - 1], recent = hundreds.slice(-8);
  const share = (x: Hundred, s: string) => { const [hit, all] = hits(x, [s]); return all ? hit / all : null; };
  return (
    <section>
      <h2>A crowd <small>{last ? `what the last hundred were shown; ${last.yes} of them said yes` : "simulated customers; nobody told the bandit what they like"}</small></h2>
      {last && <Scroll label="A crowd"><table class="crowd">
        <thead><tr><th scope="col">Customers</th>{known.map((o) => <th scope="col" class="n">{o.name}</th>)}<th scope="col" class="wide">Hits, by hundred</th></tr></thead>
        <tbody>{segments.map((s) => {
          const all = last.shown[s].reduce((a, b) => a + b, 0) || 1;
          return (
            <tr>
              <th scope="row">{plurals[s]}</th>
              {known.map((o, i) => {
                const part = last.shown[s][i] / all, liked = favourite(s) === i;
                return <td class={"n heat" + (liked ? " liked" : "")}><i style={{ opacity: part > 0.5 ? 0.8 + part / 5 : part * 0.8 }} /><span class={part > 0.5 ? "on" : ""}>{Math.round(part * 100)}{"\u202f"}%{liked && <span class="sr"> (what they like most)</span>}</span></td>;
              })}
              <td class="wide"><span class="bars">{recent.map((x) => { const v = share(x, s); return <span><i style={{ height: `${Math.max((v ?? 0) * 22, 1)}px` }} />{v == null ? "–" : Math.round(v * 100)}</span>; })}</span></td>
            </tr>
          );
        })}</tbody>
      </table></Scroll>}
      {last && <p class="quiet">The frame is what they truly like most: the bandit does not know it, it has to find out. A hit is a customer in the frame.</p>}
      <div class="actions"><Act needs="editor" kind="main" disabled={busy} onClick={more}>Let 100 more decide</Act><Act needs="editor" disabled={busy} onClick={again}>Start over</Act></div>
    </section>
  );
}

/** In a tenant with real customers: its own models. Looking is free; an answer is learned. */
function Tenant({ tell }: { tell: (text: string) => void }) {
  const models = useGet<any[]>("+v1/algorithm-models");
  const [chosen, setChosen] = useState("");
  const usable = (models.data ?? []).filter((m) => !stopped(m));
  const rank = (m: any) => (m.registryStatus === "champion" ? 2 : 0) + (m.modelType === "contextual_bandit" ? 1 : 0);
  const model = usable.find((m) => m.id === chosen) ?? [...usable].sort((a, b) => rank(b) - rank(a))[0];
  return (
    <div>
      {usable.length > 1 && <p><label class="inline">Model <select value={model?.id} onChange={(e) => setChosen(e.currentTarget.value)}>{usable.map((m) => <option value={m.id}>{m.name} ({modelType(m.modelType)})</option>)}</select></label></p>}
      <Panel of={models}>{() => model ? <Own key={model.id} model={model} models={models.data!} tell={tell} /> : <p class="quiet">There is no model that could decide now.</p>}</Panel>
    </div>
  );
}

function Own({ model, models, tell }: { model: any; models: any[]; tell: (text: string) => void }) {
  useEffect(() => tell(""), []); // the heading was about another model
  return (
    <Panel of={useRecalled(model, models)} rows={6}>{({ offers, rows }: Recalled) => !offers.length ? <p class="quiet">No offer was answered yet, so there is nothing to rank.</p>
      : <One model={model} offers={offers} fields={fields(rows)} real tell={tell} />}</Panel>
  );
}
