// A bandit can be misled by a variant that chooses by data that the bandit does not see.
import { list } from "./format";
import type { Conclusion } from "./verdict";

/** Adds the warning and its remedy to a conclusion. A verdict against such a bandit names no winner. */
export function withSharedLearning(said: Conclusion, r: any, names: Map<string, string>, open: boolean): Conclusion {
  const bandits = r.variants.filter((v: any) => v.sharedLearning), others = bandits.filter((v: any) => v !== said.winner);
  if (!bandits.length) return said;
  const name = (v: any): string => names.get(v.modelId) ?? (v.variant === "__champion__" ? "the champion" : v.variant);
  if (!others.length) return { ...said, text: `${said.text} It shared its answers with another variant here, so its rate alone may differ.` };
  const who = list(others.map(name));
  const text = `${said.text} In this test, a variant that may know more about customers also teaches ${who}, or one that tries fewer new offers learns from it. A bandit can then look worse than it is alone.` +
    ` For a fair test, set learningConfig.filter.modelIdOnly of ${who} and of any other bandit in the test to true by the API, train them, and start a new test.`;
  const unfair = `, but the test may be unfair to ${who}`, broken = said.broken || open;
  if (said.winner) return { answer: `${name(said.winner)} is ahead${unfair}`, text, decided: false, broken };
  const against = !said.broken && r.variants.some((v: any) => v.sharedLearningWarning);
  return against ? { answer: said.answer + unfair, text, decided: false, harmful: said.harmful, broken } : { ...said, text, broken };
}
