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

/** On how many of the last days, which come newest first, the share was another than before: the
 *  clearest change of all; 0 for none. Somebody looks every day, so it has to be very clear. */
export function change(days: Count[], earlier: Count): { days: number; before: Count; since: Count } {
  let found = { days: 0, before: earlier, since: earlier }, clearest = zClear;
  for (let k = 1; k < days.length; k++) {
    const since = add(days.slice(0, k)), before = add([...days.slice(k), earlier]), n = contacts(since), m = contacts(before), all = share(add([since, before]));
    const z = Math.abs(share(since) - share(before)) / Math.sqrt(all * (1 - all) * (1 / n + 1 / m));
    if (z > clearest && differ(since, before)) [found, clearest] = [{ days: k, before, since }, z];
  }
  return found;
}

/** What an offer had before its last days, if its share has since surely fallen to less than half.
 *  `week` includes these days. Less would not do: today's yeses may come in a batch at night. */
export function fellFrom(week: Count & { previous: Count }, last: Count, z: number): Count | undefined {
  const before = { ...minus(add([week, week.previous]), [last]), designEffect: week.designEffect };
  return contacts(before) > 0 && interval(last, z)[1] < interval(before, z)[0] / 2 ? before : undefined;
}

const noes = (c: Count): Count => ({ ...c, positives: contacts(c) - c.positives });

/** The same for its share of noes. Where noes or impressions get lost, the yeses that remain look like a success. */
export function roseFrom(week: Count & { previous: Count }, last: Count, z: number): Count | undefined {
  const before = fellFrom({ ...noes(week), previous: noes(week.previous) }, noes(last), z);
  return before && noes(before);
}

/** The run of days, which come newest first, on which an offer most surely had less than half of its share of
 *  noes on the other days and in the week before. The loss may have ended: its yeses are still in the week's share. */
export function lostNoes(week: Count & { previous: Count }, days: Count[], z: number): { newest: number; oldest: number; during: Count } | undefined {
  let found, least = 1;
  for (let newest = 0; newest < days.length; newest++) {
    for (let oldest = newest; oldest < days.length; oldest++) {
      const during = { ...add(days.slice(newest, oldest + 1)), designEffect: week.designEffect }, upper = interval(noes(during), z)[1];
      if (contacts(days[newest]) && upper < least && roseFrom(week, during, z)) [found, least] = [{ newest, oldest, during }, upper];
    }
  }
  return found;
}

/** Whether it is no chance that an offer has none of the last days' answers: its share of the week's would be
 *  ten of them or more. Chance gives none of ten once in 22 000 times. */
export const missed = (offer: Count, week: Count, last: Count): boolean => offer.responses * last.responses >= 10 * Math.max(week.responses, 1);

/** Whether answers to an offer seem to get lost: it has no noes, or its share is surely less than half
 *  or more than twice of what it was. */
function suspect(o: Count & { previous: Count }, z: number): boolean {
  if (contacts(o) >= 30 && o.positives === reached(o)) return true;
  const [lower, upper] = interval(o, z), [least, most] = interval(o.previous, z);
  return upper < least / 2 || lower > most * 2;
}

export interface Channel extends Count { channelId: string }
type ByChannel = Count & { channels?: Channel[] };

/** Whether offers are compared within channels. Not where a channel has a real part of the yeses and no no:
 *  its noes or impressions are recorded under another, so no channel's share is true. Nor where a real part of the
 *  contacts has no channel and no yes, unless each channel has its own impressions. */
export function comparable(channels: Channel[]): boolean {
  const all = add(channels), lacksNoes = (c: Channel) => c.positives === reached(c) && c.positives > all.positives / 20;
  const lacksYeses = (c: Channel) => !c.channelId && !c.positives && contacts(c) > contacts(all) / 20;
  const byAnswers = channels.some((c) => c.channelId && c.responses > (c.impressions ?? 0));
  return channels.length > 1 && !channels.some((c) => lacksNoes(c) || (byAnswers && lacksYeses(c)));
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

/** The channel that lost the largest part of the answers, if the mix of channels explains more than half of a change of the
 *  share. `all` includes the days `since`. When a good channel goes silent, every offer seems to fall. */
export function shifted(all: ByChannel, since: ByChannel): { channelId: string; before: number; since?: number } | undefined {
  const lately = (c: Channel) => since.channels?.filter((o) => o.channelId === c.channelId) ?? [];
  const before = minus(all, [since]), channels = (all.channels ?? []).map((c) => ({ ...minus(c, lately(c)), channelId: c.channelId }));
  const was = share(before), explained = (expected(since, channels, was) - was) / (share(since) - was);
  if (!comparable(channels.filter(contacts)) || !(explained > 0.5)) return undefined;
  const parts = channels.map((c) => ({ channelId: c.channelId, before: contacts(c) / contacts(before), since: lately(c).map((o) => contacts(o) / contacts(since))[0] }));
  const lost = (p: { before: number; since?: number }) => p.before - (p.since ?? 0);
  return parts.reduce((a, b) => (lost(b) > lost(a) ? b : a));
}

/** An offer's yeses over those that are expected of it. Ten more on both sides keep a lucky few from leading,
 *  and never put an offer on the other side of 1. */
export function merit(offer: Count, expectedShare: number): number {
  const prior = 10 * (offer.designEffect ?? 1);
  return (offer.positives + prior) / (expectedShare * contacts(offer) + prior);
}

export interface Offer extends Count { previous: Count; channels?: Channel[]; days?: Count[] }
/** The answers of a week. Days come newest first; `data` has the first hundred offers. */
export interface Week<T extends Offer> { total: Count; previous: Count; days: Count[]; channels?: Channel[]; data: T[]; pagination: { hasMore: boolean } }

/** For how many days a new offer has run, today included; 0 for another one. It is new if it had next to no contacts
 *  before these days, and its part of both weeks would have been ten or more. So in a first week, not all are new. */
export function age(offer: Offer, all: Week<Offer>): number {
  const own = contacts(add([offer, offer.previous])), whole = contacts(add([all.total, all.previous]));
  const before = (of: { days?: Count[]; previous: Count }, k: number) => contacts(add([...(of.days ?? []).slice(k), of.previous]));
  const k = 1 + all.days.findIndex((_, i) => before(offer, i + 1) <= own / 100);
  return k && (own * before(all, k)) / whole >= 10 * (1 + before(offer, k)) ? k : 0;
}

/** The week's answers to some offers, or those that remain without them. */
function pool(all: Week<Offer>, offers: Offer[], remain: boolean) {
  const of = (whole: Count, parts: (o: Offer) => Count[]): Count => (remain ? minus(whole, offers.flatMap(parts)) : add(offers.flatMap(parts)));
  return {
    total: of(all.total, (o) => [o]), days: all.days.map((d, i) => of(d, (o) => o.days?.slice(i, i + 1) ?? [])),
    channels: (all.channels ?? []).map((c) => ({ ...of(c, (o) => o.channels?.filter((own) => own.channelId === c.channelId) ?? []), channelId: c.channelId })),
  };
}

/** The new offers, and what remains without them. Where nothing would remain, none is left out. */
export function withoutNew<T extends Offer>(all: Week<T>) {
  const fresh = all.data.filter((o) => age(o, all)), { total, days } = pool(all, fresh, true);
  return contacts(total) ? { fresh, total: { ...total, designEffect: all.total.designEffect }, days } : { fresh: [], total: all.total, days: all.days };
}

/** What offers are compared with: `of` gives the share of yes that is expected of one, `mean` is the average.
 *  An offer is compared with those of its age, as a new one has not had all its answers yet; in its own channels; and on its own days.
 *  The offers `without` seem to lose answers and are in no average. What happened to half of the offers or more is no fault of a feed. */
export function baseline<T extends Offer>(all: Week<T>) {
  const suspects = all.data.filter((o) => suspect(o, together(all.data.length))), without = 2 * suspects.length < all.data.length ? suspects : [];
  const ages = all.data.map((o) => age(o, all)), byChannel = comparable(all.channels ?? []);
  const old = pool(all, all.data.filter((o, i) => ages[i] || without.includes(o)), true);
  // The first hundred of more are the best, and no average of the new offers.
  const pools = [old, ...all.days.map((_, d) => pool(all, all.data.filter((o, i) => ages[i] === d + 1 && !without.includes(o) && !all.pagination.hasMore), false))];
  const mean = share(contacts(old.total) ? old.total : all.total) || 0;
  /** What is expected of an offer by its channels in the whole week, and on its days. */
  const both = (o: Offer): [number, number] => {
    const { total, channels, days } = pools[age(o, all)];
    if (!contacts(o) || !contacts(total)) return contacts(o) ? [share(o), share(o)] : [mean, mean];
    const inWeek = byChannel ? expected(o, channels, share(total)) : share(total), own = o.days ?? [];
    const yeses = own.reduce((sum, d, i) => sum + contacts(d) * share(contacts(days[i]) ? days[i] : total), 0);
    return [inWeek, (inWeek * yeses) / contacts(add(own)) / share(add(days)) || inWeek];
  };
  // Days alone would mislead too: a yes without a known impression counts on its own day, which may be a later one. So the nearer one holds.
  const of = (o: Offer): number => [...both(o), share(o) || 0].sort((a, b) => a - b)[1];
  /** Of the offers between the two, those that do better on their days lead. */
  const rank = (o: Offer): number => merit(o, of(o)) + merit(o, both(o)[1]) / 1000;
  return { mean, without, byChannel, of, rank };
}
