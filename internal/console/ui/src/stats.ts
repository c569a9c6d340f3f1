// What chance explains, and what it does not.

const z95 = 1.959964;

/** The half width, in standard errors, of intervals that all hold together with 95 %. Of 200 offers that
 *  are equal, ten are outside an interval of 95 % of their own. By Bonferroni; the quantile is that of M. Abramowitz, I. A. Stegun, 26.2.23. */
export function together(intervals: number): number {
  const t = Math.sqrt(-2 * Math.log(0.025 / Math.max(intervals, 1)));
  return t - (2.515517 + t * (0.802853 + t * 0.010328)) / (1 + t * (1.432788 + t * (0.189269 + t * 0.001308)));
}

/** Wilson's interval of a share, of 95 % unless another width is given. */
export function wilson(positives: number, n: number, z = z95): [number, number] {
  if (!n) return [0, 1];
  const p = positives / n, z2 = (z * z) / n;
  const centre = (p + z2 / 2) / (1 + z2), half = (z * Math.sqrt((p * (1 - p)) / n + z2 / (4 * n))) / (1 + z2);
  return [p > 0 ? centre - half : 0, p < 1 ? centre + half : 1];
}

/** The confidence of a lift that is shown as a result, and its quantile. People look every day: with 0.95,
 *  a third of the tests without a difference would show one within a month. Amounts need more: a small
 *  holdout often lacks the large ones, and its variance does not show that. */
export const sure = (amounts: boolean): number => (amounts ? 0.999 : 0.995);
const zSure = (amounts: boolean): number => (amounts ? 3.290527 : 2.807034);

/** The interval of a lift, in percent. A ratio of few conversions is skewed, so it is that of the logarithm
 *  (D. Katz et al., Biometrics 34, 1978). Only where gains and losses cancel is it symmetric, as in factorial/lift.go. */
export function liftRange(lift: number, se: number, amounts: boolean): [number, number] {
  const z = zSure(amounts), ratio = 100 + lift, factor = Math.exp((z * se) / ratio);
  return se < 1.5 * ratio ? [ratio / factor - 100, ratio * factor - 100] : [lift - z * se, lift + z * se];
}

/** Whether some estimates differ by more than chance explains: of their intervals of 95 %, widened so
 *  that all hold together, two do not overlap. */
export function apart(all: { mean: number; lower: number; upper: number }[]): boolean {
  const wider = together(all.length) / z95;
  return Math.max(...all.map((e) => e.mean - wider * (e.mean - e.lower))) > Math.min(...all.map((e) => e.mean + wider * (e.upper - e.mean)));
}

export interface Count { responses: number; positives: number; impressions?: number; contacts?: number; awaited?: number; designEffect?: number }

/** The API counts the contacts of offers channel by channel; older nodes and other counts have no `contacts`. */
export const reached = (c: Count): number => c.contacts ?? Math.max(c.responses, c.impressions ?? 0);

/** What a rate is of: not the contacts whose yeses are still to come. */
export const contacts = (c: Count): number => Math.max(reached(c) - (c.awaited ?? 0), 0);

/** Whether a real part of the yeses is still to come. They will count on the days of their impressions. */
export const slow = (c: Count): boolean => contacts(c) < 0.99 * reached(c);

/** Wilson's interval of a count's share. Where customers return, the contacts are worth fewer independent ones.
 *  The awaited ones are an estimate, with the error of offers/delays.go. */
export function interval(c: Count, z = z95): [number, number] {
  const effect = c.designEffect ?? 1, n = contacts(c), margin = Math.abs(c.awaited ?? 0) / 10;
  const of = (size: number) => wilson(c.positives / effect, Math.max(size, c.positives) / effect, z), [lower, upper] = of(n);
  if (!margin || !n) return [lower, upper];
  const p = Math.min(c.positives / n, 1), wider = (end: number, other: number) => Math.hypot(end - p, other - end);
  return [Math.max(p - wider(lower, of(n + margin)[0]), 0), Math.min(p + wider(upper, of(n - margin)[1]), 1)];
}

/** Whether two shares differ by more than chance explains: Newcombe's interval of the difference,
 *  made of both Wilson intervals, does not have 0 in it. */
export function differ(a: Count, b: Count, z = z95): boolean {
  const n = contacts(a), m = contacts(b);
  if (!n || !m) return false;
  const p = a.positives / n, q = b.positives / m;
  const [pl, pu] = interval(a, z), [ql, qu] = interval(b, z);
  const d = p - q;
  return d - Math.hypot(p - pl, qu - q) > 0 || d + Math.hypot(pu - p, q - ql) < 0;
}

export const share = (c: Count): number => c.positives / contacts(c);

const plus = (sign: number) => (a: Count, b: Count): Count =>
  ({ responses: reached(a) + sign * reached(b), positives: a.positives + sign * b.positives, awaited: (a.awaited ?? 0) + sign * (b.awaited ?? 0) });
export const add = (all: Count[]): Count => all.reduce(plus(1), { responses: 0, positives: 0 });
export const minus = (total: Count, parts: Count[]): Count => parts.reduce(plus(-1), total);

/** Standard errors of a change that is looked for at every day, by somebody who looks every day. */
const zClear = 3.5;

interface Step { days: number; before: Count; since: Count }

/** On how many of the last days, which come newest first, the share was another than before: the
 *  clearest step of all; 0 for none. Somebody looks every day, so it has to be very clear. */
function step(days: Count[], previous: Count): Step {
  let found = { days: 0, before: previous, since: previous }, clearest = zClear;
  for (let k = 1; k <= days.length; k++) {
    const since = add(days.slice(0, k)), before = add([...days.slice(k), previous]), n = contacts(since), m = contacts(before), all = share(add([since, before]));
    const z = Math.abs(share(since) - share(before)) / Math.sqrt(all * (1 - all) * (1 / n + 1 / m));
    if (z > clearest && differ(since, before)) [found, clearest] = [{ days: k, before, since }, z];
  }
  return found;
}

/** The step within the days. The time before has no days, so a step that fits best at its end has no date, and counts as none.
 *  `ended` is a later step that goes back more than half of the way, as after a sale or a repair. */
export function change(days: Count[], previous: Count): Step & { ended?: Step } {
  const found = step(days, previous);
  if (!found.days || found.days === days.length) return { days: 0, before: previous, since: previous };
  const back = step(days.slice(0, found.days), add([])), from = (c: Count) => Math.abs(share(c) - share(found.before));
  return back.days && from(back.since) < from(back.before) / 2 ? { ...found, ended: back } : found;
}

export interface Channel extends Count { channelId: string }
export interface ByChannel extends Count { channels?: Channel[] }
/** The answers of a period, and of the one before. */
export interface Periods extends ByChannel { previous: Count; previousChannels?: Channel[] }

export const earlier = (of: Omit<Periods, keyof Count>): ByChannel => ({ ...of.previous, channels: of.previousChannels });

const within = (of: ByChannel, id: string): Channel[] => of.channels?.filter((c) => c.channelId === id) ?? [];

/** The sum of some counts without others, also channel by channel. */
export function combined(all: ByChannel[], without: ByChannel[] = []): ByChannel {
  const channels = new Map<string, Channel & { awaited: number }>();
  [...all, ...without].forEach((of, i) => of.channels?.forEach((c) => {
    const sign = i < all.length ? 1 : -1, sum = channels.get(c.channelId) ?? { channelId: c.channelId, responses: 0, positives: 0, awaited: 0 };
    sum.responses += sign * reached(c);
    sum.positives += sign * c.positives;
    sum.awaited += sign * (c.awaited ?? 0);
    channels.set(c.channelId, sum);
  }));
  return { ...minus(add(all), without), designEffect: all[0].designEffect, channels: [...channels.values()].filter(reached) };
}

const noes = (c: Count): Count => ({ ...c, positives: contacts(c) - c.positives });

/** Whether outcomes seem to be in the wrong channel. A channel has a real part of the yeses and no no: its noes or
 *  impressions are recorded under another, so no channel's share is true. Or a real part of the contacts has no
 *  channel and no yes, unless each channel has its own impressions. */
function misplaced(channels: Channel[]): boolean {
  const all = add(channels), lacksNoes = (c: Channel) => c.positives === reached(c) && c.positives > all.positives / 20;
  const lacksYeses = (c: Channel) => !c.channelId && !c.positives && contacts(c) > contacts(all) / 20;
  const byAnswers = channels.some((c) => c.channelId && c.responses > (c.impressions ?? 0));
  return channels.some((c) => lacksNoes(c) || (byAnswers && lacksYeses(c)));
}

/** Whether offers are compared within channels. */
export const comparable = (channels: Channel[]): boolean => channels.length > 1 && !misplaced(channels);

/** Whether three quarters of the noes of two counts are divided equally between the channels. True if one has no noes. */
function sameMix(a: ByChannel, b: ByChannel): boolean {
  const noesOf = (channels: Channel[] = []) => noes(add(channels)).positives, n = noesOf(a.channels), m = noesOf(b.channels);
  return n <= 0 || m <= 0 || a.channels!.reduce((sum, c) => sum + Math.min(noesOf([c]) / n, noesOf(within(b, c.channelId)) / m), 0) >= 0.75;
}

/** Two counts as they would be with the same mix of channels; nothing where the data cannot say. A mailing changes the
 *  share of all channels together, though no customer has changed. Only channels that both have count, and those that are
 *  not listed count as one. The weights are those of W. G. Cochran, Biometrics 10, 1954. */
export function alike(a: ByChannel, b: ByChannel): [Count, Count] | undefined {
  if (!contacts(a) || !contacts(b)) return undefined;
  const channels = combined([a, b]).channels!;
  if (channels.length > 1 && misplaced(channels)) return sameMix(a, b) ? [a, b] : undefined;
  const pairs = [...channels.map((c) => [a, b].map((of) => add(within(of, c.channelId)))), [a, b].map((of) => minus(of, of.channels ?? []))].filter((pair) => pair.every(contacts));
  if (!pairs.length) return undefined;
  const weights = pairs.map(([x, y]) => 1 / (1 / contacts(x) + 1 / contacts(y))), whole = weights.reduce((sum, w) => sum + w);
  const mean = (f: (pair: Count[], weight: number) => number) => pairs.reduce((sum, pair, i) => sum + (weights[i] / whole) * f(pair, weights[i] / whole), 0);
  const variance = (p: number) => Math.max(p * (1 - p), 1e-9), ofAll = variance(mean((pair) => share(add(pair))));
  return [a, b].map((of, i) => {
    // So many contacts of one channel would give a share that is as exact.
    const n = Math.min(ofAll / mean((pair, w) => (w * variance(share(add(pair)))) / contacts(pair[i])), contacts(of)), awaited = n * mean((pair) => (pair[i].awaited ?? 0) / contacts(pair[i]));
    return { responses: n + awaited, awaited, positives: n * mean((pair) => share(pair[i])), designEffect: of.designEffect };
  }) as [Count, Count];
}

/** An offer's answers and those of the period before, for the same channels, if they differ by more than chance explains. */
export function moved(of: Periods, z = z95): [Count, Count] | undefined {
  const pair = alike(of, earlier(of));
  return pair && differ(...pair, z) ? pair : undefined;
}

/** Whether a share is surely less than half of another. */
const halved = (now: Count, before: Count, z: number): boolean => contacts(before) > 0 && interval(now, z)[1] < interval(before, z)[0] / 2;

export interface Fall { since: Count; before: Count; ofNoes: boolean }

/** The last days and the time before them, for the same channels, if the share of yeses has surely fallen to less than half.
 *  Less would not do: today's yeses may come in a batch at night. The same for the share of noes: where noes or
 *  impressions get lost, the yeses that remain look like a success. `week` includes the last days. */
export function fall(week: Periods, last: ByChannel, z: number): Fall | undefined {
  const pair = alike(last, combined([week, earlier(week)], [last]));
  if (!pair) return undefined;
  const [since, before] = pair, ofNoes = halved(noes(since), noes(before), z);
  return ofNoes || halved(since, before, z) ? { since, before, ofNoes } : undefined;
}

/** The run of days, which come newest first, on which an offer most surely had less than half of its share of
 *  noes on the other days and in the week before. The loss may have ended: its yeses are still in the week's share.
 *  Days have no channels. So it must also be less than half of that of each channel that could have most of their answers. */
export function lostNoes(week: Periods, days: Count[], z: number): { newest: number; oldest: number; during: Count } | undefined {
  const both = add([week, week.previous]), channels = week.channels?.[1] ? week.channels : [];
  const usual = (c: Channel) => share(noes(within(earlier(week), c.channelId).find((was) => contacts(was) >= 30) ?? c));
  const explained = (during: Count, upper: number) => channels.some((c) => 2 * contacts(c) >= contacts(during) && usual(c) > 0 && upper >= usual(c) / 2);
  let found, least = 1;
  for (let newest = 0; newest < days.length; newest++) {
    for (let oldest = newest; oldest < days.length; oldest++) {
      const during = { ...add(days.slice(newest, oldest + 1)), designEffect: week.designEffect }, upper = interval(noes(during), z)[1];
      const others = { ...minus(both, [during]), designEffect: week.designEffect };
      if (contacts(days[newest]) && upper < least && halved(noes(during), noes(others), z) && !explained(during, upper)) [found, least] = [{ newest, oldest, during }, upper];
    }
  }
  return found ?? lostImpressions(week, days, z) ?? (fewerNoes(week, z) && days.length ? { newest: 0, oldest: days.length - 1, during: week } : undefined);
}

/** Whether an offer's share rose by half since the week before, in the same channels, by under half as many noes and no more yeses.
 *  Where yeses are rare, most noes can get lost before their share halves. */
function fewerNoes(week: Periods, z: number): boolean {
  const pair = moved(week, z), [now, was] = [week.positives, week.previous.positives];
  return !!pair && share(pair[0]) > 1.5 * share(pair[1]) && 2 * noes(week).positives < noes(week.previous).positives && now - was < z * Math.sqrt(now + was);
}

/** The days on which an offer had answers and next to no impressions, if its share of yeses was surely higher on them. Its explicit noes
 *  hide that loss from lostNoes. The answers to a mailing look the same, but they leave the share of the week as it was. */
function lostImpressions(week: Periods, days: Count[], z: number) {
  const bare = days.filter((d) => d.responses > 10 * (d.impressions ?? 0)), mostlySilent = (c: Count) => (c.impressions ?? 0) > 1.1 * c.responses;
  const of = (all: Count[]) => ({ ...add(all), designEffect: week.designEffect }), above = (a: Count, b: Count, z?: number) => share(a) > share(b) && differ(a, b, z);
  const usual = [...days, week.previous].filter(mostlySilent), during = of(bare);
  if (!above(during, of(usual), z) || !(contacts(week.previous) ? above(week, week.previous) : usual.length > 1)) return undefined;
  return { newest: days.indexOf(bare[0]), oldest: days.indexOf(bare.at(-1)!), during };
}

/** The contacts of an offer's days without a yes, where its other days would give ten or more on each: an outage that has ended. */
export function outage(o: Offer): number {
  const days = o.days ?? [], latest = days.findIndex((d) => d.positives > 0), usual = share(add(days.filter((d) => d.positives > 0)));
  return latest < 0 ? 0 : days.slice(latest).reduce((n, d) => n + (!d.positives && contacts(d) * usual >= 10 * (o.designEffect ?? 1) ? contacts(d) : 0), 0);
}

/** Whether it is no chance that an offer has none of the last days' answers: its share of the week's would be
 *  ten of them or more. Chance gives none of ten once in 22 000 times. */
const missed = (offer: Count, week: Count, last: Count): boolean => offer.responses * last.responses >= 10 * Math.max(week.responses, 1);

export const leastQuietDays = 3;

/** On how many of the newest days nothing came. Slow yeses count on the days of their impressions, so then these must lack too. */
export const quietFor = (days: Count[], total: Count): number => { const n = days.findIndex((d) => (slow(total) ? reached(d) : d.responses)); return n < 0 ? days.length : n; };

/** On how many of the last 14 days, today included, no answer came; 0 if that is usual. The same days of the week
 *  before must have had ten answers, so a weekend is no fault. */
export function quietDays(days: Count[]): number {
  const quiet = days.findIndex((d) => d.responses);
  return quiet >= leastQuietDays && days.slice(8, 7 + quiet).reduce((n, d) => n + d.responses, 0) >= 10 ? quiet : 0;
}

/** Whether answers to an offer seem to get lost: it has no noes, or in the same channels its share is surely less than half
 *  or more than twice of what it was. */
function suspect(o: Periods, z: number): boolean {
  if (contacts(o) >= 30 && o.positives === reached(o)) return true;
  const pair = alike(o, earlier(o));
  return !!pair && (halved(pair[0], pair[1], z) || halved(pair[1], pair[0], z));
}

/** The share of yes that the average offer would get, if it were shown in the channels of this one (indirect
 *  standardization). `mean` is for channels that are not listed. */
export function expected(offer: ByChannel, channels: Channel[], mean: number): number {
  const own = offer.channels ?? [];
  const yeses = own.reduce((sum, c) => {
    const all = channels.find((o) => o.channelId === c.channelId);
    return sum + contacts(c) * (all && contacts(all) ? share(all) : mean);
  }, contacts(minus(offer, own)) * mean);
  return contacts(offer) ? yeses / contacts(offer) : mean;
}

/** The channel behind a change of the share, if the mix of channels explains more than half of it: the one that lost the
 *  largest part of the answers or, if that one still has half of its own, the one that gained most. When a good channel goes
 *  silent, every offer seems to fall. `all` includes the days `since`, which are `length` times as many as the others. */
export function shifted(all: ByChannel, since: ByChannel, length: number): { channelId: string; before: number; since: number; lost: boolean } | undefined {
  const before = combined([all], [since]), was = share(before);
  // Of a new channel only its own share is known.
  const channels = (all.channels ?? []).map((c) => within(before, c.channelId).find(contacts) ?? c);
  const explained = (expected(since, channels, was) - was) / (share(since) - was);
  if (!comparable(channels.filter(contacts)) || !(explained > 0.5)) return undefined;
  const part = (of: ByChannel, c: Channel) => contacts(add(within(of, c.channelId))) / contacts(of);
  const parts = channels.map((c) => ({ channelId: c.channelId, before: part(before, c), since: part(since, c) })).sort((a, b) => a.since - a.before - (b.since - b.before));
  const lost = parts[0].since * contacts(since) < (length * parts[0].before * contacts(before)) / 2;
  return { ...parts[lost ? 0 : parts.length - 1], lost };
}

/** An offer's yeses over those that are expected of it. Ten more on both sides keep a lucky few from leading,
 *  and never put an offer on the other side of 1. */
export function merit(offer: Count, expectedShare: number): number {
  const prior = 10 * (offer.designEffect ?? 1);
  return (offer.positives + prior) / (expectedShare * contacts(offer) + prior);
}

export interface Offer extends Periods { offerId: string; categoryId?: string; days?: Count[]; silent?: number; neutral?: number; doubts?: Doubts }
export interface Doubts { repeatedPositives: number; uncountedPositives: number; uncountedNegatives?: number; unjoinedPositives?: number; repeatedImpressions: number }
/** The answers of a week. Days come newest first; `data` has the first hundred offers; `ofChannels` the reports of single channels. */
export interface Week<T extends Offer> {
  total: Count; previous: Count; days: Count[]; channels?: Channel[]; previousChannels?: Channel[]; data: T[]; pagination: { total: number; hasMore: boolean };
  ofChannels?: (Week<Offer> & { channelId: string })[];
}

/** The answers to all offers of a report but some. */
export const totalOf = (all: Week<Offer>, without: Offer[] = []): Periods =>
  ({ ...combined([{ ...all.total, channels: all.channels }], all.data.filter((o) => without.some((w) => w.offerId === o.offerId))), previous: all.previous, previousChannels: all.previousChannels });

/** For how many days a new offer has run, today included; 0 for another one. It is new if it had next to no contacts
 *  before these days, and its part of both weeks would have been ten or more. So in a first week, not all are new. */
export function age(offer: Offer, all: Week<Offer>): number {
  const own = contacts(add([offer, offer.previous])), whole = contacts(add([all.total, all.previous]));
  const before = (of: { days?: Count[]; previous: Count }, k: number) => contacts(add([...(of.days ?? []).slice(k), of.previous]));
  const k = 1 + all.days.findIndex((_, i) => before(offer, i + 1) <= own / 100);
  return k && (own * before(all, k)) / whole >= 10 * (1 + before(offer, k)) ? k : 0;
}

/** The new offers, and what remains without them. Where nothing would remain, none is left out. */
export function withoutNew<T extends Offer>(all: Week<T>) {
  const fresh = all.data.filter((o) => age(o, all)), total = minus(all.total, fresh), days = all.days.map((d, i) => minus(d, fresh.flatMap((o) => o.days?.[i] ?? [])));
  return contacts(total) ? { fresh, total: { ...total, designEffect: all.total.designEffect }, days } : { fresh: [], total: all.total, days: all.days };
}

/** The channels whose own reports `baseline` needs: the ten largest. The others count as one on each day. */
export const channelsToAsk = ({ channels = [] }: Week<Offer>): string[] =>
  (comparable(channels) ? channels.filter((c) => c.channelId).sort((a, b) => reached(b) - reached(a)).slice(0, 10).map((c) => c.channelId).sort() : []);

/** The channels with a real part of the contacts and no yes. Nobody says yes there, or their yeses are recorded under another
 *  channel, such as that of the checkout. The counts cannot tell which. */
export const withoutYes = ({ channels = [], total }: Week<Offer>): Channel[] =>
  channels.filter((c) => c.channelId && !c.positives && contacts(c) > contacts(total) / 20 && contacts(c) * share(total) >= 5);

/** A way to divide the week into strata, in which offers meet the same conditions: the counts of all offers, and those of one. */
interface Strata { whole: Count[]; of: (o: Offer) => Count[] }

function byChannels(all: Week<Offer>, channels: Channel[]): Strata {
  const withRest = (whole: Count, parts: Count[]) => [...parts, minus(whole, parts)];
  return { whole: withRest(all.total, channels), of: (o) => withRest(o, channels.map((c) => add(within(o, c.channelId)))) };
}

function byChannelsAndDays(all: Week<Offer>): Strata {
  const reports = all.ofChannels ?? [], withRest = (days: Count[] = [], parts: Count[][]) =>
    all.days.flatMap((_, d) => { const own = parts.map((p) => p[d] ?? add([])); return [...own, minus(days[d] ?? add([]), own)]; });
  /** The report of a channel has a hundred offers. Another one is taken to have the same mix of channels on all its days. */
  const spread = (o: Offer, c: Count) => (o.days ?? []).map((d) => ({ responses: (contacts(c) * contacts(d)) / contacts(o) || 0, positives: (c.positives * d.positives) / o.positives || 0 }));
  const inReport = (o: Offer, r: (typeof reports)[number]) => r.data.find((l) => l.offerId === o.offerId && l.categoryId === o.categoryId)?.days ?? spread(o, add(within(o, r.channelId)));
  return { whole: withRest(all.days, reports.map((r) => r.days)), of: (o) => withRest(o.days, reports.map((r) => inReport(o, r))) };
}

/** What is expected of an offer in some strata, by the answers `whole`, which include those to the `members`.
 *  `mark` is the share of yes that all of them together have there. `merit` also allows for whom an offer met: it is that of the
 *  model "share = rate of the stratum × merit of the offer", fitted by turns. So it is worth nothing to be alone in a mailing,
 *  and little to beat a poor neighbour. */
function reading(strata: Strata, whole: Count[], members: Offer[], mean: number) {
  const sizes = whole.map(contacts), own = members.map((o) => strata.of(o).map(contacts)), dot = (a: number[], b: number[]) => a.reduce((sum, x, i) => sum + x * b[i], 0);
  const rates = (merits: number[]) => whole.map((c, s) => {
    const size = own.reduce((sum, n, i) => sum + n[s] * (merits[i] - 1), sizes[s]);
    return sizes[s] && size > 0 ? Math.max(c.positives, 0) / size : mean;
  });
  const pooled = rates(members.map(() => 1));
  let fitted = pooled;
  for (let turn = 0; turn < 50; turn++) fitted = rates(members.map((o, i) => merit(o, dot(own[i], fitted) / contacts(o) || 0)));
  // Without impressions of their own day, late yeses are contacts too. So days can have more contacts than their week.
  const scale = mean / share(add(whole)) || 1;
  return (o: Offer) => {
    const n = own[members.indexOf(o)] ?? strata.of(o).map(contacts), size = n.reduce((sum, x) => sum + x), of = (rates: number[]) => (size ? (scale * dot(n, rates)) / size : mean);
    return { mark: of(pooled), merit: merit(o, of(fitted)) };
  };
}

/** The value between the least and the greatest of some that is nearest to `x`. */
const nearest = (x: number, all: number[]): number => Math.min(Math.max(x, Math.min(...all)), Math.max(...all));

/** The share of an offer in a channel is used from so many contacts on. */
export const leastContacts = 30;

/** The channels in which one offer has a higher share than another, by more than chance explains. */
export const betterIn = (a: Offer, b: Offer): Channel[] => (a.channels ?? []).filter((c) => within(b, c.channelId).some((d) =>
  share(c) > share(d) && differ({ ...c, designEffect: a.designEffect }, { ...d, designEffect: b.designEffect })));

/** What offers are compared with: `of` gives the share of yes that is expected of one, `mean` is the average.
 *  An offer is compared with those of its age, as a new one has not had all its answers yet. The counts can be read in several
 *  ways, and an offer is only as far from the average as all of them say:
 *  - in its channels, on its days;
 *  - in its channels, over the week: a yes without a known impression counts on its own day, which may be a later one;
 *  - for each of the channels `unsure`, as if all yeses had come from there.
 *  The offers `without` seem to lose answers and are in no average. What happened to half of the offers or more is no fault of a feed. */
export function baseline<T extends Offer>(all: Week<T>, unsure = withoutYes(all)) {
  const suspects = all.data.filter((o) => suspect(o, together(all.data.length))), without = 2 * suspects.length < all.data.length ? suspects : [];
  const ages = new Map<Offer, number>(all.data.map((o) => [o, age(o, all)])), byChannel = comparable(all.channels ?? []);
  const left = all.data.filter((o) => ages.get(o) || without.includes(o)), old = minus(all.total, left), mean = share(contacts(old) ? old : all.total) || 0;
  const divisions = [byChannelsAndDays(all), byChannels(all, byChannel ? all.channels! : [])];
  const ofAge = (days: number) => {
    // The first hundred of more are the best, and no average of the new offers.
    const members = all.data.filter((o) => ages.get(o) === days && !without.includes(o) && !(days && all.pagination.hasMore)), total = days ? add(members) : old;
    const sum = (strata: Strata) => {
      const parts = (days ? members : left).map(strata.of);
      return strata.whole.map((c, s) => (days ? add : (of: Count[]) => minus(c, of))(parts.map((p) => p[s])));
    };
    if (!contacts(total)) return [(o: Offer) => ({ mark: share(o), merit: 1 })];
    const from = (c: Channel) => (o: Offer) => {
      const size = contacts(days ? add(members.flatMap((m) => within(m, c.channelId))) : minus(c, left.flatMap((m) => within(m, c.channelId))));
      const mark = Math.min((total.positives * contacts(add(within(o, c.channelId)))) / size / contacts(o) || 0, 1);
      return { mark, merit: merit(o, mark) };
    };
    return [...divisions.map((strata) => reading(strata, sum(strata), members, share(total))), ...unsure.map(from)];
  };
  const known: ReturnType<typeof ofAge>[] = [];
  const readings = (o: Offer) => {
    const days = ages.get(o) ?? age(o, all);
    return contacts(o) ? (known[days] ??= ofAge(days)).map((read) => read(o)) : [{ mark: mean, merit: 1 }];
  };
  const of = (o: Offer): number => nearest(share(o) || 0, readings(o).map((r) => r.mark));
  /** The average of its channels on its days. This one is shown: `of` may be the offer's own share. */
  const mark = (o: Offer): number => readings(o)[0].mark;
  /** Of the offers between the first two readings, those that do better on their days lead. */
  const recorded = (o: Offer): number => { const merits = readings(o).slice(0, 2).map((r) => r.merit); return nearest(1, merits) + (merits[0] - 1) / 1000; };
  // Rows need an order also where channels are unsure. Channels that make offers more different than they are without them are likely wrong.
  const plain = (o: Offer) => merit(o, mean), spread = (f: typeof plain) => all.data.reduce((sum, o) => sum + Math.log(f(o)) ** 2, 0);
  const rank = unsure.length && spread(plain) < spread(recorded) ? plain : recorded;
  /** The share that an offer would have at the mix of channels of all offers (direct standardization), allowing for its days.
   *  Where it has too few contacts in a channel, the missing ones are taken to answer as its rank says: `guessed` has the large ones of these
   *  channels. Nothing for a new offer, or where the channels of yeses are unsure. */
  const atMix = (o: Offer): { share: number; guessed: Channel[] } | undefined => {
    if (unsure.length || !contacts(o) || (ages.get(o) ?? age(o, all))) return undefined;
    const { whole, of } = divisions[1], own = of(o), inWeek = readings(o)[1]?.merit ?? 1;
    const yeses = whole.reduce((sum, c, s) => {
      const missing = Math.max(leastContacts - contacts(own[s]), 0), guess = Math.min(inWeek * share(c), 1);
      return contacts(c) ? sum + (contacts(c) * (own[s].positives + missing * guess)) / (contacts(own[s]) + missing) : sum;
    }, 0);
    const guessed = (all.channels ?? []).filter((c) => contacts(c) > contacts(all.total) / 20 && contacts(add(within(o, c.channelId))) < leastContacts);
    return { share: Math.min((yeses / contacts(add(whole))) * (recorded(o) / inWeek), 1), guessed };
  };
  return { mean, without, byChannel, unsure, of, mark, rank, atMix };
}

/** Whether an offer's share had halved before its `last` days already. */
function lowBefore({ days = [], previous }: Offer, last: number): boolean {
  return days.some((_, oldest) => oldest >= last && contacts(days[oldest]) > 0 && halved(add(days.slice(last, oldest + 1)), add([...days.slice(oldest + 1), previous]), together(days.length)));
}

/** The offers of a week whose yeses or noes have stopped in the `last` days. The share of a week hides that for days. */
export function falls<T extends Offer>(all: Week<T>, last: Week<Offer>): (Fall & { offer: T; answers: number; lowBefore: boolean })[] {
  return all.data.flatMap((offer) => {
    const since = last.data.find((o) => o.offerId === offer.offerId), found = since && fall(offer, since, together(all.pagination.total));
    return found ? [{ ...found, offer, answers: reached(since), lowBefore: !found.ofNoes && lowBefore(offer, last.days.length) }] : [];
  });
}

/** The channels whose yeses have stopped in the `last` days. Each offer loses only a part of its yeses by that. New offers are left out. */
export function channelFalls(all: Week<Offer>, last: Week<Offer>): { since: Channel; before: Count }[] {
  const { fresh } = withoutNew(all), week = totalOf(all, fresh), lately = totalOf(last, fresh), past = combined([week, earlier(week)], [lately]);
  return lately.channels!.filter((c) => c.channelId)
    .map((c) => ({ since: { ...c, designEffect: lately.designEffect }, before: { ...add(within(past, c.channelId)), designEffect: past.designEffect } }))
    .filter(({ since, before }) => contacts(since) > 0 && halved(since, before, together(lately.channels!.length)));
}

/** Whether an offer has no answer in the `last` days, while the others had theirs. The share of the week is old then. */
export function silent(offer: Offer, all: Week<Offer>, last: Week<Offer>): boolean {
  if (last.pagination.hasMore && last.data.at(-1)!.responses) return false; // not all with answers are listed
  return !slow(offer) && missed(offer, all.total, last.total) && !last.data.some((o) => o.offerId === offer.offerId && o.responses);
}

/** The channels without a no that alone lift an offer above the average. Where most yeses are in such channels, they belong
 *  to the contacts of the others, and no offer is lifted. */
export function lifted(offer: Offer, all: Week<Offer>): Channel[] {
  const loose = (all.channels ?? []).filter((c) => c.positives >= 10 && c.positives === reached(c)), rest = minus(all.total, loose);
  const own = loose.flatMap((c) => within(offer, c.channelId)), z = together(all.pagination.total);
  if (!own.length || comparable(all.channels!) || 2 * rest.positives < all.total.positives || interval(offer, z)[0] <= share(all.total)) return [];
  return interval({ ...minus(offer, own), designEffect: offer.designEffect }, z)[0] > share(rest) ? [] : own;
}

/** Whether an offer counts only the customers who answer, while another one in its channels also counts many who do not.
 *  That one has impressions, or a model that takes silence for a no. */
export function answersOnly(offer: Offer, all: Week<Offer>): boolean {
  const unanswered = (o: Offer) => (reached(o) < leastContacts ? NaN : 1 - (o.responses - (o.silent ?? 0)) / reached(o));
  const main = (o: Offer) => (o.channels ?? []).filter((c) => 4 * reached(c) >= reached(o)).map((c) => c.channelId), own = main(offer);
  return unanswered(offer) < 0.05 && all.data.some((o) => unanswered(o) > 0.3 && (!own.length || main(o).some((id) => own.includes(id))));
}

/** Whether a few customers, or a robot, have so many of an offer's contacts that its share says little. */
export const crowdedOut = (o: Count): boolean => (o.designEffect ?? 1) > Math.max(10, contacts(o) / 200);

/** Whether an offer has fallen in the days of a report, and is not surely above the average in them. */
function overtaken(offer: Offer, turn: Week<Offer>): boolean {
  const now = turn.data.find((o) => o.offerId === offer.offerId), z = together(turn.pagination.total), pair = now && moved(now, z);
  return !!pair && share(pair[0]) < share(pair[1]) && interval(now, z)[0] <= expected(now, comparable(turn.channels ?? []) ? turn.channels! : [], share(turn.total));
}

/** The same by the offer's own days, channel by channel. If another offer gains what it loses, the share of all shows no turn. */
function declined(offer: Offer, all: Week<Offer>): boolean {
  const fallen = (all.ofChannels?.length ? all.ofChannels : (offer.channels?.length ?? 0) > 1 ? [] : [all]).flatMap((report) => report.data.filter((o) => {
    const found = o.offerId === offer.offerId && o.categoryId === offer.categoryId && change(o.days ?? [], o.previous);
    return found && found.days && !found.ended && share(found.since) < share(found.before) && interval(found.since)[0] <= share(add(report.days.slice(0, found.days)));
  }));
  return 2 * contacts(add(fallen)) > contacts(offer);
}

/** The `winner` is the first offer that is surely above the average and whose figures are not in doubt. There is none if a `rival`
 *  may be better: else an offer would win because a better one was left out. `last` is the report since yesterday, `turn` that
 *  since the share has changed. Where channels are `unsure`, the same offer must also win if they are as recorded.
 *  An offer that `suits` some channels is no winner if the rival is better in others, and at the mix of all offers. */
export function leader<T extends Offer>(all: Week<T>, last: Week<Offer>, turn?: Week<Offer>, unsure = withoutYes(all)): { winner?: T; rival?: T; suits?: T } {
  const base = baseline(all, unsure), z = together(all.pagination.total), fallen = falls(all, last);
  const ranks = new Map(all.data.map((o) => [o, base.rank(o)])), ranked = all.data.filter(contacts).sort((a, b) => ranks.get(b)! - ranks.get(a)!);
  const doubted = (o: T) => base.without.includes(o) || silent(o, all, last) || fallen.some((f) => f.offer === o) || !!lostNoes(o, o.days ?? [], z) || lifted(o, all).length > 0 || answersOnly(o, all) || (!!turn && overtaken(o, turn)) || declined(o, all);
  const winner = all.pagination.total > 1 && ranked.find((o) => interval(o, z)[0] > base.of(o) && ranks.get(o)! > 1 && !doubted(o));
  if (!winner || (unsure.length && leader(all, last, turn, []).winner !== winner)) return {};
  const beats = (of: ByChannel) => { const pair = alike(of, winner); return pair ? share(pair[0]) >= share(pair[1]) : contacts(of) > 0; };
  const ahead = (o: T) => ranks.get(o)! > ranks.get(winner)!;
  // Offers without a common channel cannot be compared: the winner may only have poorer neighbours.
  const elsewhere = (o: T) => base.byChannel && share(o) > share(winner) && interval(o, z)[0] > base.of(o) && !alike(o, winner);
  // Lost yeses put an offer behind, so what it had before counts too. One that is ahead with fewer yeses may have been lucky.
  const before = (o: T) => [earlier(o), combined([o], last.data.filter((l) => l.offerId === o.offerId))];
  // A sale lifts all offers, so it does not count if the winner was surely better then too.
  const behind = (of: ByChannel, then: ByChannel) => { const pair = alike(of, then); return !!pair && share(pair[0]) < share(pair[1]) && differ(...pair); };
  const didBetter = (o: T) => before(o).some((of, i) => beats(of) && !behind(of, before(winner)[i]));
  // A robot that never says yes puts an offer behind, and lowers the average too.
  const hidden = (o: T) => crowdedOut(o) && o.designEffect! > 3 * (winner.designEffect ?? 1) && interval(o, z)[1] > share(winner);
  // New offers are ranked only among themselves.
  const newer = (o: T) => age(o, all) !== age(winner, all) && behind(winner, o);
  const rival = ranked.find((o) => o !== winner && (hidden(o) || newer(o) || (doubted(o) ? ahead(o) || beats(o) || didBetter(o) : (ahead(o) && o.positives >= winner.positives) || elsewhere(o))));
  if (rival) return { rival };
  // Doubts and outages move an offer's share by some factor. All offers may have them, so the winner's are taken out as well.
  const corrections = [
    (o: T) => contacts(o) / Math.max(1, Math.min(o.responses, contacts(o)), contacts(o) - (o.doubts?.repeatedImpressions ?? 0)),
    (o: T) => contacts(o) / Math.max(1, o.positives, contacts(o) - (o.doubts?.unjoinedPositives ?? 0)),
    (o: T) => contacts(o) / Math.max(1, contacts(o) - outage(o)),
    (o: T) => contacts(o) / Math.max(1, contacts(o) + deferred(o) + (o.doubts?.uncountedNegatives ?? 0)),
    (o: T) => (10 + o.positives + (o.doubts?.uncountedPositives ?? 0)) / (10 + o.positives), // ten more, as in merit
    (o: T) => Math.max(1 - (o.doubts?.repeatedPositives ?? 0) / (10 + o.positives), 0.5), // a click and its purchase; more are customers who return
  ];
  const lead = (o: T) => Math.max(...corrections.map((by) => (by(o) > by(winner) ? (ranks.get(o)! * by(o)) / (ranks.get(winner)! * by(winner)) : 0)));
  const [passing] = ranked.filter((o) => lead(o) > 1).sort((a, b) => lead(b) - lead(a));
  if (passing) return { rival: passing };
  const atMix = (o: T) => base.atMix(o)?.share ?? NaN, crossing = base.byChannel && ranked.find((o) => betterIn(o, winner).length > 0 && atMix(o) > atMix(winner));
  return crossing ? { rival: crossing, suits: winner } : { winner };
}

/** The neutral answers of customers who are in no rate: neither an impression nor their silence counts them. */
export const deferred = (o: { impressions?: number; silent?: number; neutral?: number }): number => Math.max(0, (o.neutral ?? 0) - (o.impressions ?? 0) - (o.silent ?? 0));
