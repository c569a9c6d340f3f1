// What a model's inputs tell, each alone, and whether they have moved since the training.
import { h, Fragment } from "preact";
import { useState } from "preact/hooks";
import { useGet } from "./api";
import { auc, field, num, pct, value } from "./format";
import { Panel, Scroll } from "./parts";
import { differ } from "./stats";

/** The bounds that monitoring uses for the population stability index. */
const moved = (psi: number | null): string => (psi == null ? "not known" : psi > 0.25 ? "has moved" : psi > 0.1 ? "moves a little" : "as trained");

const binName = (b: any): string =>
  b.kind === "missing" ? "missing" : b.kind === "other" ? "all others" : b.kind !== "range" ? b.name
    : b.from == null ? `below ${value(b.to)}` : b.to == null ? `from ${value(b.from)}` : `${value(b.from)} to ${value(b.to)}`;

/** An input that speaks for one offer and against another shows only within offers. */
const strength = (p: any): number => Math.max(p.auc, p.aucWithinOffers ?? 0, p.strongestOffer?.auc ?? 0);
/** The mean hides an offer that is far above it, or any offer if it looks like chance: a rare flag moves an AUC little. */
const hidesOffer = (p: any): boolean => !!p.strongestOffer && (p.aucWithinOffers < 0.55 || p.strongestOffer.auc > p.aucWithinOffers + 0.05);
const byOffer = (report: any): boolean => report.predictors.some((p: any) => p.aucWithinOffers != null);

export function Inputs({ path }: { path: string }) {
  const report = useGet<any>(path + "/predictors");
  const [open, setOpen] = useState("");
  return (
    <Panel title="What it looks at" note="inputs by how much each tells alone" of={report} rows={8}>
      {(d) => !d.predictors.length ? <p class="quiet">No answer with attributes is counted yet. Where silence is a no, answers count when their reward window is over.</p> : (
        <Scroll label="Inputs">
          <table>
            <thead><tr><th scope="col">Input</th><th scope="col" class="n">AUC alone</th>{byOffer(d) && <th scope="col" class="n">Within offers</th>}<th scope="col" class="chart">Yes, by value; as wide as it is common</th><th scope="col" class="wide">Since training</th></tr></thead>
            <tbody>{[...d.predictors].sort((a, b) => strength(b) - strength(a)).slice(0, 12).map((p: any) => {
              const id = p.field + (p.member ? ": " + p.member : ""), drifted = !p.ofOffer && p.psi > 0.25;
              return (
                <Fragment>
                  <tr>
                    <th scope="row"><button type="button" class="link" aria-expanded={open === id} onClick={() => setOpen(open === id ? "" : id)}>{field(id)}</button></th>
                    <td class="n">{auc(p.auc)}</td>
                    {byOffer(d) && <td class="n">{auc(p.aucWithinOffers)}{hidesOffer(p) && <div class="quiet">{auc(p.strongestOffer.auc)} for {p.strongestOffer.offerId}</div>}</td>}
                    <td class="chart"><Bins bins={p.bins} mean={d.positiveRate} total={d} /></td>
                    <td class={"wide" + (drifted ? " warning" : " quiet")}>{drifted && <i aria-hidden="true">▲ </i>}{p.ofOffer ? "follows its choice" : moved(p.psi)}</td>
                  </tr>
                  {open === id && <tr><td colSpan={byOffer(d) ? 5 : 4}><Values bins={p.bins} what={field(id)} /></td></tr>}
                </Fragment>
              );
            })}</tbody>
          </table>
        </Scroll>
      )}
    </Panel>
  );
}

/** A bar for each value: as high as it is accepted, as wide as it is common. */
function Bins({ bins, mean, total }: { bins: any[]; mean: number; total: any }) {
  const shares = bins.reduce((sum, b) => sum + b.share, 0) || 1, max = Math.max(...bins.map((b) => b.propensity), mean) * 1.05;
  let left = 0;
  return (
    <svg class="bins" aria-hidden="true">
      {bins.map((b) => {
        const width = (b.share / shares) * 100, x = left, height = (b.propensity / max) * 100;
        left += width;
        const rest = { responses: total.sampleCount - b.samples, positives: total.positives - b.positives };
        const tone = !differ({ responses: b.samples, positives: b.positives }, rest) ? "" : b.propensity > mean ? "more" : "less";
        return <rect class={tone} x={x + "%"} width={Math.max(width - 0.4, 0.2) + "%"} y={100 - height + "%"} height={height + "%"}><title>{`${binName(b)}: ${pct(b.propensity)}`}</title></rect>;
      })}
      <line x1="0" x2="100%" y1={100 - (mean / max) * 100 + "%"} y2={100 - (mean / max) * 100 + "%"} />
    </svg>
  );
}

const Values = ({ bins, what }: { bins: any[]; what: string }) => (
  <table class="inner">
    <caption class="sr">Values of {what}</caption>
    <thead><tr><th scope="col">{what}</th><th scope="col" class="n">Yes</th><th scope="col" class="n">Answers</th><th scope="col" class="n">Share then</th><th scope="col" class="n">Share in the last day</th></tr></thead>
    <tbody>{bins.map((b) => <tr><th scope="row">{binName(b)}</th><td class="n">{pct(b.propensity)}</td><td class="n">{num(b.samples)}</td><td class="n">{pct(b.share)}</td><td class="n">{pct(b.recentShare)}</td></tr>)}</tbody>
  </table>
);
