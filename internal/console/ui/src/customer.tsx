// Why did this customer get that offer? What was recorded, what was not, and what the model says today.
import { h } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useGet } from "./api";
import { exact, field, pairs, plural } from "./format";
import { stopped } from "./models";
import { Answer, Panel, Scroll, When } from "./parts";
import { One } from "./ranking";
import { inputs, useOfferNames, useRecalled, type Recalled } from "./recall";

const link = (customer: string) => `#/customers/${encodeURIComponent(customer)}`;

export function Customers({ id = "" }: { id?: string }) {
  const [typed, setTyped] = useState(id);
  const [cursor, setCursor] = useState("");
  const [chosen, setChosen] = useState<any>();
  const history = useGet<any>(`v1/interaction-history?limit=20${id && "&customerId=" + encodeURIComponent(id)}${cursor && "&cursor=" + encodeURIComponent(cursor)}`);
  const models = useGet<any[]>("+v1/algorithm-models"), page = history.data;
  const names = useOfferNames(), name = (row: any): string => names(row.offerId);
  const count = page && (cursor || page.pagination.hasMore ? "more than 20 recorded outcomes" : plural(page.data.length, "recorded outcome"));
  return (
    <div>
      <Answer sub="An offer is listed once it has an outcome: an impression, an answer, or silence that counts as a no. Visitors of optimizations are not listed.">
        {!id || !page ? "Why did a customer get an offer?" : page.data.length ? `${id} has ${count}` : `Nothing is recorded of ${id}`}
      </Answer>
      <form class="customer" role="search" onSubmit={(e) => { e.preventDefault(); location.hash = link(typed.trim()); }}>
        <label>Customer id<input required maxLength={255} autocomplete="off" spellcheck={false} value={typed} onInput={(e) => setTyped(e.currentTarget.value)} /></label>
        <button type="submit" class="main">Look up</button>
      </form>
      <Panel title="Outcomes" note="the last recorded first" of={history}>{(d) => !d.data.length
        ? <p class="quiet">{id ? "The id must match exactly. The customer may still have had offers: without an outcome, before the retained history, or erased since." : "None yet."}</p>
        : <Scroll label="Outcomes"><table>
          <thead><tr><th scope="col">Offer</th><th scope="col">Outcome</th><th scope="col">When</th><th scope="col" class="wide">Channel</th><th scope="col" class="wide">Model</th><th scope="col">{id ? <span class="sr">Reasons</span> : "Customer"}</th></tr></thead>
          <tbody>{d.data.map((r: any) => (
            <tr key={r.interactionId}>
              <th scope="row">{name(r) ?? "not named"} {name(r) !== r.offerId && <small>{r.offerId}</small>}</th><td>{field(r.outcome)}</td><td class="quiet"><When at={r.timestamp} /></td><td class="wide quiet">{r.channelId}</td>
              <td class="wide quiet">{models.data?.find((m) => m.id === r.modelId)?.name ?? r.modelId}</td>
              <td>{id ? r.offerId && <button type="button" aria-label={`Why ${name(r)}?`} onClick={() => setChosen(r)}>Why?</button> : r.customerId && <a href={link(r.customerId)}>{r.customerId}</a>}</td>
            </tr>
          ))}</tbody>
        </table>
        <p class="actions">{cursor && <button type="button" onClick={() => setCursor("")}>Newest</button>}{d.pagination.hasMore && <button type="button" onClick={() => setCursor(d.pagination.cursor)}>Older</button>}</p></Scroll>}</Panel>
      {chosen && <Panel of={models}>{(all: any[]) => <Why key={chosen.interactionId} row={chosen} offer={name(chosen)} models={all} />}</Panel>}
    </div>
  );
}

function Why({ row, offer, models }: { row: any; offer: string; models: any[] }) {
  const model = models.find((m) => m.id === row.modelId), known = pairs(inputs(row)), heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current!.focus(), []);
  const name = model ? <a href={`#/models/${model.id}`}>{model.name}</a> : `${row.modelId}, which is not found now`;
  return (
    <div>
      <section class="why">
        <h2 ref={heading} tabIndex={-1}>Why {offer}? <small>{field(row.outcome)}, {exact(row.timestamp)}</small></h2>
        <p><strong>Recorded.</strong> {!row.modelId ? "The outcome names no model, so it is not known who chose the offer." : row.joined ? <span>It belongs to the decision <code>{row.decisionId}</code> of {name}.</span> : <span>The outcome names the model {name}. It was not matched with a decision, so the model may have seen other inputs.</span>}
          {" "}{known ? `Customer and context: ${known}.${row.joined ? " The outcome may have added or changed some of these after the decision." : ""}` : "It has no attributes of the customer."}</p>
        <p><strong>Not known here.</strong> Which other offers there were, their scores and values, whether this one was first, and whether a bandit was only trying it.{row.decisionId && " If this decision was logged, the files of the decision log have its ranking."}</p>
        {model && <p>{stopped(model) ? `${model.name} is ${stopped(model)}, so it cannot rank the offers again.` : "Below is today's ranking for these inputs, not the one of then. The model may have learned since, also from this outcome. Looking records nothing."}</p>}
      </section>
      {model && !stopped(model) && <Again row={row} model={model} models={models} />}
    </div>
  );
}

const Again = ({ row, model, models }: { row: any; model: any; models: any[] }) => (
  <Panel of={useRecalled(model, models, row)}>{({ offers }: Recalled) => <One model={model} offers={offers} past={row} real />}</Panel>
);
