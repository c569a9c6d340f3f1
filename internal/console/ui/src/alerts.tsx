// An alert that can wait is put off: it asks for nobody until then.
import { h, Fragment } from "preact";
import { useState } from "preact/hooks";
import { call, refresh } from "./api";
import { auc, day, field, list, num, plural } from "./format";
import { Act, Dialog, Problem } from "./parts";

const spans: [number, string][] = [[1, "a day"], [7, "a week"], [30, "30 days"], [90, "90 days"]];

/** Whether an alert asks for somebody now. */
export const due = (alert: any): boolean => !alert.snoozedUntil;

/** Messages in the words of who does not know the field's. */
const plain: Record<string, (alert: any) => string> = {
  auc_low: (a) => `it hardly tells who says yes from who says no (AUC ${auc(a.value)}, 0.50 is chance)`,
  bandit_converged: (a) => `it has learned enough: ${/offer ".*"/.exec(a.message)?.[0] ?? "one offer"} is the best, or nearly as good as the best`,
  one_class: (a) => a.message.startsWith("it has learned") ? a.message : `all ${num(a.value)} outcomes of the last 7 days are the same, so the yeses or the noes may get lost`,
};

/** What a model's alerts say, in a sentence or two. Inputs that have moved are named together. */
export function told(alerts: any[]): string {
  const drifts = alerts.filter((a) => a.rule === "predictor_psi").sort((a, b) => b.value - a.value);
  const moved = [...new Set<string>(drifts.map((a) => field(a.field)))], others = alerts.filter((a) => a.rule !== "predictor_psi").map((a) => plain[a.rule]?.(a) ?? a.message);
  if (moved.length) others.push(`${moved.length > 4 ? plural(moved.length, "input") : list(moved)} ${moved.length > 1 ? "look" : "looks"} different from what it was trained on`);
  return others.join("; ");
}

/** Puts alerts of one model off, or one that is put off back. */
export function Snooze({ alerts }: { alerts: any[] }) {
  const alert = alerts[0], what = told(alerts);
  const [asked, setAsked] = useState(false);
  const [span, setSpan] = useState(7);
  const [error, setError] = useState<Error>();
  const each = (method: string, body?: unknown) => Promise.all(alerts.map((a) => call(method, `v1/alerts/${encodeURIComponent(a.id)}/snooze`, body)));
  const wake = async () => {
    setError(undefined);
    try { await each("DELETE"); refresh(); } catch (e) { setError(e as Error); }
  };
  if (!due(alert)) return <Fragment><Act needs="editor" label={`Show again: ${what}`} onClick={wake}>Show again</Act>{error && <Problem error={error} />}</Fragment>;
  return (
    <Fragment>
      <Act needs="editor" label={`Snooze: ${what}`} onClick={() => setAsked(true)}>Snooze</Act>
      {asked && <Dialog title="Snooze this?" confirm="Snooze" run={() => each("POST", { days: span })} close={() => setAsked(false)}>
        <p>{what}.</p>
        <label>For <select value={span} onChange={(e) => setSpan(Number(e.currentTarget.value))}>{spans.map(([days, name]) => <option value={days}>{name}</option>)}</select></label>
        <p>Until then nobody is asked to look at it, your colleagues neither. It ends earlier when all is good again.</p>
      </Dialog>}
    </Fragment>
  );
}

export const snoozed = (alert: any): string => `Snoozed until ${day(alert.snoozedUntil)}${alert.snoozedBy ? ` by ${alert.snoozedBy}` : ""}.`;
