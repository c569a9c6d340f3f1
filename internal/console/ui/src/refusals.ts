// The API speaks to programmers: of fields, routes and ids. These are the refusals that the console's
// own buttons can get, in the words of its pages. Any other message stays as it is.

/** By `error.reason`. */
const reasons = new Map([
  ["rollback_guard", "By its figures it would be a worse champion."],
  ["invalid_transition", "It was changed meanwhile. Load the page again."],
]);

/** By text: these have no reason, or share one (`insufficient_data`). */
const refusals: [RegExp, string][] = [
  [/^the running experiment .* uses the model.*/, "It takes part in a test that has not ended. End the test first."],
  [/^family .* has an active experiment already.*/, "Another test of this family is running. Pause or end it first."],
  [/^championModelId: the champion of family .*/, "The family has another champion than this test. Make a new test with the champion of today."],
  [/^training needs at least (\d+) interactions, the tenant has (\d+)/, "A training needs $1 recorded outcomes. There are $2."],
  [/^no interaction carries a label.*/, "It has no answers to learn from. Where silence is a no, that counts when the reward window is over."],
  [/^all (\d+) labelled interactions are negative.*/, "All $1 answers are a no. A training needs yeses too: check that they arrive."],
  [/^all (\d+) labelled interactions are positive.*/, "All $1 answers are a yes. A training needs noes too: send them, or have silence count as a no."],
  [/^the model is being trained already.*/, "It is being trained already. Wait until that is done."],
  [/^there is no winner: the model was never trained.*/, "It was never trained, so it has no winner. Train it first."],
];

export const plainly = (message: string, reason = ""): string => reasons.get(reason) ?? refusals.reduce((text, [api, plain]) => text.replace(api, plain), message);
