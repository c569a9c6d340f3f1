// What a test has shown, in a sentence. It follows the interval that holds however often somebody
// looks, so a verdict does not flicker and may be acted on at any time.
import { useGet } from "./api";
import { days, pct, points } from "./format";

export const ends = (e: any): number => (e.startedAt ? Date.parse(e.startedAt) + e.promoteAfterDays * 86400e3 : Infinity);

export interface Conclusion { answer: string; text: string; winner?: any; decided: boolean; broken?: boolean }

export const variantName = (v: string): string => (v === "__champion__" ? "Champion" : v === "__holdout__" ? "Holdout" : v);

/** The names of a family's models by their ids, or of all models; null: of none yet. */
export function useNames(family?: string | null): Map<string, string> {
  const data = useGet<any>(family === null ? null : family ? `v1/families/${encodeURIComponent(family)}` : "+v1/families").data;
  return new Map((family ? [data] : data ?? []).flatMap((f: any) => f?.members ?? []).map((m: any) => [m.modelId, m.name]));
}

export function conclusion(e: any, r: any, names: Map<string, string>): Conclusion {
  const over = e.status === "completed" || e.status === "archived", stop = over ? "" : ", and you may stop";
  const champion = r.variants.find((v: any) => v.variant === "__champion__");
  const challengers = r.variants.filter((v: any) => v !== champion && v.variant !== "__holdout__");
  if (r.srm.warning) {
    return { answer: "This test cannot be trusted", text: "Customers are not divided as planned, so its groups cannot be compared. Look for requests that skip the test, then start a new one.", decided: false, broken: true };
  }
  if (r.mixedSplits) return { answer: "This test cannot be trusted", text: "It has counted over several splits. Change the split or start a new test.", decided: false, broken: !over };
  const won = challengers.filter((v: any) => v.anytime.conclusive && v.anytime.lower > 0).sort((a: any, b: any) => b.rate - a.rate)[0];
  const lost = challengers.length > 0 && challengers.every((v: any) => v.anytime.conclusive && v.anytime.upper < 0);
  if (won) {
    return {
      answer: `${names.get(won.modelId) ?? won.variant} is better${stop}`, winner: won, decided: true,
      text: `${pct(won.rate)} accepted against the champion's ${pct(champion?.rate)}: ${points(won.anytime.lower)} to ${points(won.anytime.upper)} points more.`,
    };
  }
  if (lost) return { answer: `The champion is better${stop}`, text: "Every challenger is accepted less, by more than chance explains.", decided: true, winner: champion };
  if (r.answers?.warning) {
    return { answer: "Not decided: one variant has more than its share of the answers", text: "If answers of the others get lost, or only their noes, repair that and start a new test. If its customers just answer more often, let it run.", decided: false, broken: !over };
  }
  if (over) return { answer: "No difference was shown", text: "The variants differ by no more than chance explains.", decided: false };
  if (e.status === "draft") return { answer: "Not started", text: "Nobody takes part yet.", decided: false };
  if (e.status === "paused") return { answer: "Paused, and not decided yet", text: "Everybody gets the champion, and nothing counts until the test goes on.", decided: false };
  if (r.countedSince && days(r.countedSince) < e.promoteAfterDays) return { answer: "Not decided yet", text: "The counts started again when the split was changed. Let it run.", decided: false };
  const end = ends(e), passed = e.startedAt ? days(e.startedAt) + 1 : 0;
  if (Date.now() < end) {
    const early = r.variants.some((v: any) => v.variant !== "__holdout__" && v.insufficientData);
    return { answer: `Not decided yet: day ${passed} of ${e.promoteAfterDays}`, text: `${early ? "Each variant needs 100 answers before it can be compared." : "Chance still explains the difference."} Let it run; this page says when you may stop.`, decided: false };
  }
  return { answer: "No difference shown, though its time is up", text: `After ${e.promoteAfterDays} days chance still explains the difference. Keep the champion, or let it run on.`, decided: false };
}

/** The confidence of a lift that is shown as a result. People look every day: with 0.95, a third of
 *  the tests without a difference would show one within a month. */
export const sure = 0.995;

/** What the summary of an optimization shows. */
export function lift(summary: any): string {
  if (summary?.lift == null) return "Nothing to compare yet";
  if ((summary.confidence ?? 0) < sure) return "No difference shown yet";
  return `${summary.lift > 0 ? "Better" : "Worse"} than the baseline by ${Math.abs(summary.lift).toFixed(1)}\u202f%`;
}
