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
  auc_low: (a) => `it ${a.value < 0.4 ? "gives higher scores to those who say no" : "hardly tells who says yes from who says no"} (AUC ${auc(a.value)}, 0.50 is chance)`,
  bandit_converged: (a) => `it has learned enough: ${/offer ".*"/.exec(a.message)?.[0] ?? "one offer"} is accepted most, or nearly so`,
  one_class: (a) => !a.message.startsWith("all ") ? a.message : `all ${num(a.value)} outcomes of the last 7 days are the same, so the yeses or the noes may get lost${/; .*/.exec(a.message)?.[0] ?? ""}`,
};

/** Rules about what a family is sent, not about how one of its models scores. */
const ofData = ["no_responses", "one_class", "responses_drop", "impressions_missing", "predictor_psi", "input_changed"];

/** A collapse puts a bandit's verdict in doubt, and fallbacks spoil the figures of a model's scores. */
const hides: Record<string, string[]> = { bandit_collapsed: ["bandit_converged"], endpoint_failing: ["auc_low", "score_psi"] };

/** What the alerts of one entry have in common, as the entry says it once. */
export const phase = (a: any): string => JSON.stringify([!!a.closing, a.snoozedUntil && snoozed(a)]);

/** Alerts in groups: those of a model, and those about their data that several models of a family have. */
export function grouped(alerts: any[]): any[][] {
  const groups = new Map<string, any[]>(), sharing = new Map<string, Set<string>>();
  const cause = (a: any) => JSON.stringify([a.family, a.rule, a.field, a.member, phase(a)]);
  for (const a of alerts) sharing.set(cause(a), (sharing.get(cause(a)) ?? new Set<string>()).add(a.modelId));
  for (const a of alerts) {
    const models = phase(a) + (ofData.includes(a.rule) ? [...sharing.get(cause(a))!].sort().join() : a.modelId);
    groups.set(models, [...(groups.get(models) ?? []), a]);
  }
  return [...groups.values()];
}

/** What the alerts of a group say, with the figures of its first model. Inputs that have moved are named together. */
export const told = (all: any[]): string => (all[0].closing ? "No longer true, and it closes within an hour if that holds. When it opened: " : "") + said(all);

/** The same without whether it is still true. */
export function said(all: any[]): string {
  const alerts = all.filter((a) => !all.some((other) => hides[other.rule]?.includes(a.rule)));
  const drifts = alerts.filter((a) => a.rule === "predictor_psi").sort((a, b) => b.value - a.value);
  const moved = [...new Set<string>(drifts.map((a) => field(a.field)))], others = alerts.filter((a) => a.rule !== "predictor_psi" && a.modelId === alerts[0].modelId).map((a) => plain[a.rule]?.(a) ?? a.message);
  if (moved.length) others.push(`${moved.length > 4 ? plural(moved.length, "input") : list(moved)} ${moved.length > 1 ? "look" : "looks"} different from what it was trained on`);
  return others.join("; ");
}

/** Puts the alerts of a group off, or one that is put off back. */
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
