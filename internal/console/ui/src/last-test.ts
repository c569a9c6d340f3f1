// What a model's last test holds against it. That lasts until the model takes part in a newer test.
import { useGet } from "./api";
import { against, isBehind, latest, lostTo, resultsOf, takesPart } from "./verdict";

const lastTest = (modelId: string, tests: any[]): any => latest(tests.filter((e) => takesPart(e, modelId)));

/** The last test of each champion in its family, if that has ended. The newest is first. */
export function endedTests(families: any[] = [], tests: any[] = []): any[] {
  return families.map((f) => f.champion && lastTest(f.champion.modelId, tests.filter((e) => e.family === f.family)))
    .filter((e) => e?.status === "completed").sort((a, b) => b.endedAt.localeCompare(a.endedAt));
}

/** Whether one of the models could become a champion: it is neither deleted nor archived. */
const available = (ids: string[], families: any[]): boolean =>
  families.some((f) => f.members.some((m: any) => ids.includes(m.modelId) && m.registryStatus !== "archived"));

/** The champion of an ended test's family, if it lost that test to a model that is still available. */
export function beatenChampion(e: any, r: any, families: any[] = []): any {
  const champion = families.find((f) => f.family === e.family)?.champion;
  if (e.status !== "completed" || !r || !champion) return undefined;
  const unfair = r.variants.some((v: any) => v.modelId === champion.modelId && v.sharedLearning);
  return !unfair && available(lostTo(r, champion.modelId), families) ? champion : undefined;
}

/** The sentence about a `beatenChampion`. */
export const stillChampion = (e: any, champion: any): string =>
  champion.modelId === e.championModelId ? `${champion.name} is still the champion, so nobody gets the winner.` : `${champion.name} is the champion, although it lost this test.`;

/** A model's last test, and what that shows against it: undefined while it is not known. */
export function useLastTest(m: any): { test: any; loss?: string } {
  const tests = useGet<any[]>("+v1/experiments").data, families = useGet<any[]>("+v1/families").data;
  const test = m && tests && lastTest(m.id, tests), r = useGet<any>(test ? resultsOf(test.id) : null).data;
  // A test does not list a challenger that was taken out of it. Only its days still have the model's key.
  const newest = m && tests && latest(tests.filter((e) => e.family === m.family || e === test));
  const other = newest !== test && m.registryStatus !== "champion" && newest, ofOther = useGet<any>(other ? resultsOf(other.id) : null).data;
  if (!tests || !families || (test && !r) || (other && !ofOther)) return { test };
  if (ofOther?.days?.some((d: any) => d.variants.some((v: any) => v.variant === m.key))) return { test: other, loss: "was taken out of its last test" };
  if (!test) return { test, loss: "" };
  // Somebody has chosen a champion. Only a better model counts against it, not a lack of evidence.
  const better = lostTo(r, m.id), counts = m.registryStatus !== "champion" || (better.length ? available(better, families) : isBehind(r, m.id));
  return { test, loss: counts ? against(test, r, m.id) : "" };
}
