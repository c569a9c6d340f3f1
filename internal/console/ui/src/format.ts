// Numbers, dates and words, the same everywhere. Days are UTC, as the engine counts them.

const narrow = "\u202f"; // between thousands, and before a unit
const minus = "\u2212";

export const num = (n: number): string => Math.round(n).toString().replace(/\B(?=(\d{3})+$)/g, narrow);

/** 13.7 % or 0.14 %; an unknown share is a dash. */
export const pct = (share: number | null | undefined): string =>
  share == null ? "–" : (share * 100).toFixed(share >= 0.00005 && share < 0.005 ? 2 : 1) + narrow + "%";

/** A difference of two shares in points: +4.1. */
export const points = (difference: number): string => signed(difference * 100, 1);

export const signed = (n: number, digits: number): string => {
  const text = Math.abs(n).toFixed(digits);
  return Number(text) === 0 ? text : (n < 0 ? minus : "+") + text;
};

export const auc = (value: number | null | undefined): string => (value == null ? "–" : value.toFixed(2));

/** An attribute's value: whole numbers in thousands, others as short as they are. */
export const value = (v: unknown): string =>
  typeof v === "number" ? (Number.isInteger(v) ? (v < 0 ? minus : "") + num(Math.abs(v)) : Number(v.toPrecision(4)).toString()) : String(v);

/** A reward or a worth, in the tenant's own unit. */
export const amount = (n: number | null | undefined): string =>
  n == null ? "–" : (n < 0 ? minus : "") + (Math.abs(n) >= 1000 ? num(Math.abs(n)) : n && Math.abs(n) < 0.1 ? Math.abs(n).toPrecision(2) : Math.abs(n).toFixed(2));

/** fee 95, kind premium */
export const pairs = (attributes: object): string =>
  [...new Set(Object.entries(attributes).map(([name, v]) => `${field(name)} ${typeof v === "number" ? Number(v.toFixed(4)) : v}`))].join(", ");

export const plural = (n: number, one: string, many = one + "s"): string => `${num(n)} ${n === 1 ? one : many}`;

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const two = (n: number): string => String(n).padStart(2, "0");

/** 17 Dec */
export const day = (time: string | number | Date): string => {
  const d = new Date(time);
  return `${d.getUTCDate()} ${months[d.getUTCMonth()]}`;
};

/** 02:14 */
export const clock = (time: string): string => {
  const d = new Date(time);
  return `${two(d.getUTCHours())}:${two(d.getUTCMinutes())}`;
};

/** 17 Dec 2026, 02:14:09 UTC */
export const exact = (time: string): string => {
  const d = new Date(time);
  return `${day(d)} ${d.getUTCFullYear()}, ${clock(time)}:${two(d.getUTCSeconds())} UTC`;
};

const spans: [number, string][] = [[86400, "d"], [3600, "h"], [60, "min"]];

/** 3 h ago */
export const ago = (time: string, now = Date.now()): string => {
  const seconds = (now - Date.parse(time)) / 1000;
  for (const [size, unit] of spans) {
    if (seconds >= size) return `${Math.floor(seconds / size)}${narrow}${unit} ago`;
  }
  return "just now";
};

export const days = (from: string, to: number = Date.now()): number => Math.floor((to - Date.parse(from)) / 86400e3);

const types: Record<string, string> = {
  scorecard: "scorecard", bayesian: "naive Bayes", logistic_regression: "logistic regression",
  gradient_boosted: "gradient boosting", thompson_bandit: "Thompson sampling", epsilon_greedy: "ε-greedy bandit",
  contextual_bandit: "contextual bandit", neural_cf: "neural collaborative filtering", online_learner: "online learner",
  external_endpoint: "external endpoint",
};
export const modelType = (type: string): string => types[type] ?? type.replaceAll("_", " ");

/** credit_score → credit score */
export const field = (name: string): string => (name === "channel.id" ? "channel" : name.replaceAll("_", " "));

export const list = (words: string[]): string =>
  words.length < 2 ? words.join("") : words.slice(0, -1).join(", ") + " and " + words[words.length - 1];

/** An amount as people type it: 12.50 or 12,50. Nothing for 1,250 or 1.250, which have two meanings. */
export const typed = (text = ""): number | undefined => (/^(?![1-9]\d{0,2}\.\d{3}$)(\d*\.\d+|\d+(\.|,\d{0,2})?)$/.test(text.trim()) ? Number(text.replace(",", ".")) : undefined);
