// Charts in SVG. Each has its figures in the page as text too: in its table row, or in a table
// under it. Positions are in percent, so nothing is measured and nothing is drawn again on resize.
import { h, Fragment, type ComponentChildren } from "preact";
import { pct } from "./format";
import { together, wilson } from "./stats";

/** The end of a scale that has `max` on it: a round number. */
export function niceMax(max: number): number {
  if (!(max > 0)) return 1;
  const unit = 10 ** Math.floor(Math.log10(max));
  return unit * ([1, 1.5, 2, 3, 4, 5, 6, 8].find((m) => m * unit >= max - 1e-12) ?? 10);
}

/** At most six round steps from 0 to max. */
export function ticks(max: number): number[] {
  const unit = 10 ** Math.floor(Math.log10(max));
  const step = [0.1, 0.2, 0.5, 1, 2].map((m) => m * unit).find((s) => max / s <= 5 + 1e-9) ?? unit;
  return Array.from({ length: Math.floor(max / step + 1e-9) + 1 }, (_, i) => i * step);
}

/** A label of a scale: 10 %, not 10.0 %. */
const short = (share: number): string => pct(share).replace(".0", "");

const at = (share: number): string => (Math.min(Math.max(share, 0), 1) * 100).toFixed(2) + "%";

export type Tone = "" | "more" | "less";

interface IntervalProps { value: number; lower: number; upper: number; max: number; mean?: number; tone?: Tone }

/** A dot with the interval that chance explains, in a table row; its numbers are in the row. */
export function Interval({ value, lower, upper, max, mean, tone = "" }: IntervalProps) {
  return (
    <svg class={"interval " + tone} aria-hidden="true">
      {mean !== undefined && <line class="mean" x1={at(mean / max)} x2={at(mean / max)} y1="15%" y2="85%" />}
      <line class="range" x1={at(lower / max)} x2={at(upper / max)} y1="50%" y2="50%" />
      {upper > max + 1e-9 && <svg class="beyond" x="100%" y="50%"><path d="M-3 -4L4 0L-3 4Z" /></svg>}
      <circle cx={at(value / max)} cy="50%" r={tone === "less" ? 4 : 4.5} />
      <title>{`${pct(value)}, between ${pct(lower)} and ${pct(upper)}`}</title>
    </svg>
  );
}

/** The scale over a column of intervals. */
export function Scale({ max, mean }: { max: number; mean?: number }) {
  return (
    <svg class="scale" aria-hidden="true">
      {ticks(max).filter((t) => mean === undefined || Math.abs(t - mean) / max > 0.13).map((t) => (
        <text x={at(t / max)} y="70%" text-anchor={t === 0 ? "start" : t / max > 0.95 ? "end" : "middle"}>{short(t)}</text>
      ))}
      {mean !== undefined && <text class="ink" x={at(mean / max)} y="70%" text-anchor={mean / max < 0.1 ? "start" : mean / max > 0.9 ? "end" : "middle"}>average</text>}
    </svg>
  );
}

export interface Line {
  name: string;
  values: (number | null)[];
  lower?: (number | null)[];
  upper?: (number | null)[];
}

interface LinesProps { labels: string[]; lines: Line[]; show?: (v: number) => string; min?: number; max?: number; what: string }

/** When a day of UTC begins on this person's clock, where that is not midnight. */
function dawn(): string {
  const d = new Date(new Date().setUTCHours(0, 0, 0, 0));
  return d.getHours() || d.getMinutes() ? `${d.getHours()}:${String(d.getMinutes()).padStart(2, "0")}` : "";
}

/** Four colours and three kinds of dashes tell twelve lines apart. */
const pen = (k: number): string => `line${k % 4} dash${k % 3}`;

/** Lines over days, with a band where they have one, and the same figures as a table. */
export function Lines({ labels, lines, show = pct, min = 0, max, what }: LinesProps) {
  const n = labels.length, begin = dawn();
  const tops = lines.flatMap((l) => [...(l.upper ?? []), ...l.values]).filter((v): v is number => v != null);
  const top = max ?? niceMax(Math.max(...tops, 0));
  const x = (i: number) => (n < 2 ? 50 : (i / (n - 1)) * 100);
  const y = (v: number) => 100 - ((Math.min(Math.max(v, min), top) - min) / (top - min)) * 100;
  const steps = min === 0 ? ticks(top) : [0, 1, 2, 3].map((i) => min + ((top - min) * i) / 3);
  const marks = n < 2 ? [0] : n < 9 ? [0, n - 1] : [0, Math.floor((n - 1) / 2), n - 1];
  return (
    <figure>
      <div class="plot">
        <svg class="frame" aria-hidden="true">
          {steps.map((s) => <line class="grid" x1="0" x2="100%" y1={y(s) + "%"} y2={y(s) + "%"} />)}
        </svg>
        <svg class="frame" viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
          {lines.map((l, k) => <g class={"line " + pen(k)}>
            {l.lower && l.upper && <path class="band" d={band(l.lower, l.upper, x, y)} />}
            <path class="stroke" d={path(l.values, x, y)} />
          </g>)}
        </svg>
        <svg class="frame" aria-hidden="true">
          {lines.map((l, k) => l.values.map((v, i) => v != null && alone(l.values, i) && <g class={pen(k)}>
            {l.lower?.[i] != null && <line class="range" x1={x(i) + "%"} x2={x(i) + "%"} y1={y(l.lower[i]!) + "%"} y2={y(l.upper![i]!) + "%"} />}
            <circle class="dot" cx={x(i) + "%"} cy={y(v) + "%"} r="4" />
          </g>))}
          {labels.map((label, i) => (
            <rect class="hover" x={(n < 2 ? 0 : x(i) - 50 / (n - 1)) + "%"} width={(n < 2 ? 100 : 100 / (n - 1)) + "%"} y="0" height="100%">
              <title>{[label, ...lines.map((l) => `${lines.length > 1 ? l.name + " " : ""}${l.values[i] == null ? "–" : show(l.values[i]!)}${l.lower?.[i] != null ? ` (${show(l.lower[i]!)} to ${show(l.upper![i]!)})` : ""}`)].join("\n")}</title>
            </rect>
          ))}
        </svg>
        {steps.map((s) => <span class="ylabel" style={{ top: y(s) + "%" }} aria-hidden="true">{show === pct ? short(s) : show(s)}</span>)}
        {marks.map((i) => <span class={"xlabel" + (i === 0 && n > 1 ? " first" : i === n - 1 && n > 1 ? " last" : "")} style={{ left: x(i) + "%" }} aria-hidden="true">{labels[i]}</span>)}
      </div>
      {begin && <p class="axes">days begin at {begin} here, as they are UTC</p>}
      {lines.length > 1 && <p class="legend" aria-hidden="true">{lines.map((l, k) => <span class={pen(k)}><i />{l.name}</span>)}</p>}
      <Figures what={what} head={["Day, UTC", ...lines.flatMap((l) => [l.name, ...(l.lower ? ["from", "to"] : [])])]}
        rows={labels.map((label, i) => [label, ...lines.flatMap((l) => [l.values[i], ...(l.lower ? [l.lower[i], l.upper![i]] : [])]).map((v) => (v == null ? "–" : show(v)))])} />
    </figure>
  );
}

const alone = (v: (number | null)[], i: number): boolean => v[i - 1] == null && v[i + 1] == null;

function path(values: (number | null)[], x: (i: number) => number, y: (v: number) => number): string {
  let d = "", step = "M";
  values.forEach((v, i) => {
    if (v == null) { step = "M"; return; }
    d += `${step}${x(i).toFixed(2)} ${y(v).toFixed(2)}`;
    step = "L";
  });
  return d;
}

/** The band in one piece for each run of days that have it. */
function band(lower: (number | null)[], upper: (number | null)[], x: (i: number) => number, y: (v: number) => number): string {
  let d = "", start = -1;
  for (let i = 0; i <= lower.length; i++) {
    if (lower[i] != null && upper[i] != null) {
      if (start < 0) start = i;
      continue;
    }
    if (start >= 0) {
      const run = Array.from({ length: i - start }, (_, k) => start + k);
      d += "M" + run.map((k) => `${x(k).toFixed(2)} ${y(upper[k]!).toFixed(2)}`).join("L") +
        "L" + run.reverse().map((k) => `${x(k).toFixed(2)} ${y(lower[k]!).toFixed(2)}`).join("L") + "Z";
    }
    start = -1;
  }
  return d;
}

/** The figures of a chart, for who does not see it or wants to copy them. */
export function Figures({ what, head, rows }: { what: string; head: string[]; rows: ComponentChildren[][] }) {
  return (
    <details class="figures">
      <summary>Figures<span class="sr"> of {what}</span></summary>
      <div class="scroll" tabIndex={0} role="region" aria-label={what}>
        <table>
          <caption class="sr">{what}</caption>
          <thead><tr>{head.map((t, i) => <th scope="col" class={i ? "n" : ""}>{t}</th>)}</tr></thead>
          <tbody>{rows.map((r) => <tr>{r.map((c, i) => (i ? <td class="n">{c}</td> : <th scope="row">{c}</th>))}</tr>)}</tbody>
        </table>
      </div>
    </details>
  );
}

export interface Bin { from: number; to: number; samples: number; positives: number; meanScore: number; rate: number }

/** The range of one group among all: with 95 % for each of ten, four of ten good models would have one that is off. */
const range = (b: Bin, bins: Bin[]) => wilson(b.positives, b.samples, together(bins.length));

export const off = (b: Bin, bins: Bin[]): boolean => {
  const [lower, upper] = range(b, bins);
  return b.meanScore < lower || b.meanScore > upper;
};

/** What was scored against what came: dots on the diagonal. */
export function Calibration({ bins }: { bins: Bin[] }) {
  const max = niceMax(Math.max(...bins.map((b) => Math.max(b.meanScore, range(b, bins)[1]))));
  const x = (v: number) => at(v / max), y = (v: number) => at(1 - v / max);
  return (
    <figure>
      <div class="plot square">
        <svg class="frame" aria-hidden="true">
          {ticks(max).map((t) => <line class="grid" x1="0" x2="100%" y1={y(t)} y2={y(t)} />)}
          <line class="diagonal" x1="0" y1="100%" x2="100%" y2="0" />
          {bins.map((b) => {
            const [lower, upper] = range(b, bins);
            return (
              <g class={off(b, bins) ? "off" : "on"}>
                <line x1={x(b.meanScore)} x2={x(b.meanScore)} y1={y(lower)} y2={y(upper)} />
                <circle cx={x(b.meanScore)} cy={y(b.rate)} r="4.5" />
                <title>{`scored ${pct(b.meanScore)}, came ${pct(b.rate)} (${pct(lower)} to ${pct(upper)}), ${b.samples} scores`}</title>
              </g>
            );
          })}
        </svg>
        {ticks(max).map((t) => <Fragment>
          <span class="ylabel" style={{ top: y(t) }} aria-hidden="true">{short(t)}</span>
          {t > 0 && <span class="xlabel" style={{ left: x(t) }} aria-hidden="true">{short(t)}</span>}
        </Fragment>)}
      </div>
      <p class="axes" aria-hidden="true">across: scored; up: came</p>
      <Figures what="scores against outcomes" head={["Scored", "Came", "from", "to", "Scores"]}
        rows={bins.map((b) => [pct(b.meanScore), pct(b.rate), ...range(b, bins).map(pct), b.samples])} />
    </figure>
  );
}
