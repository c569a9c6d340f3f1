// What works, and what needs somebody?
import { h, Fragment } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { due, grouped, said, snoozed, Snooze, told } from "./alerts";
import { base, useGet, useGets } from "./api";
import { Interval, Lines, niceMax, Scale, type Tone } from "./chart";
import { amount, day, days, list, num, pct, plural, points, typed } from "./format";
import { AmountInput, Answer, Marked, Panel, Problem, Scroll, Waiting, type Mark } from "./parts";
import { plainly } from "./refusals";
import { age, alike, answersOnly, baseline, betterIn, change, channelFalls, channelsToAsk, combined, contacts, crowdedOut, deferred, differ, earlier, fall, falls as fallsOf, interval, leader, leastContacts, leastQuietDays, lifted, lostNoes, moved, outage, quietDays, quietFor, reached, share, shifted, silent as isSilent, slow, together, totalOf, withoutNew, type Channel, type Count, type Doubts } from "./stats";
import { beatenChampion, endedTests, stillChampion } from "./last-test";
import { stopped, worst } from "./models";
import { actsAsChampion, challenges, conclusion, ends, finding, mostResults, openTest, resultsOf, resultsOfOptimization, type Conclusion } from "./verdict";

interface Figures extends Count { impressions: number; rate: number | null; ciLower: number; ciUpper: number; doubts?: Doubts }
interface Offer extends Figures { offerId: string; name: string; categoryId: string; previous: Figures; channels?: Channel[]; previousChannels?: Channel[]; days?: Count[] }
interface Offers {
  total: Figures; previous: Figures; days: (Figures & { date: string })[]; // newest first
  channels?: Channel[]; previousChannels?: Channel[]; decisionsLostAt?: string;
  data: Offer[]; pagination: { total: number; hasMore: boolean; cursor: string | null };
}
/** What the first page begins with. */
export const week = "v1/offers?days=7&limit=100&details=true", sinceYesterday = "v1/offers?days=2&limit=100&order=responses&details=true";

type Fall = ReturnType<typeof fallsOf<Offer>>[number];

const same = (a: Offer, b: Offer): boolean => a.offerId === b.offerId && a.categoryId === b.categoryId;

function useFalls(): Fall[] {
  const all = useGet<Offers>(week).data, last = useGet<Offers>(sinceYesterday).data;
  return useMemo(() => (all && last ? fallsOf(all, last) : []), [all, last]);
}

function useSilent(): (offer: Offer) => boolean {
  const all = useGet<Offers>(week).data, last = useGet<Offers>(sinceYesterday).data;
  return (offer) => !!all && !!last && isSilent(offer, all, last);
}

/** The days since the share has changed, and their report. New offers are left out of the share. */
function useTurn(all?: Offers) {
  const turn = all && change(withoutNew(all).days, all.previous);
  return { turn, offers: useGet<Offers>(turn?.days ? `v1/offers?days=${turn.days}&limit=100&order=responses&details=true` : null).data };
}

/** The week with the reports of its channels: only those have the days of each channel. */
function useWeek() {
  const report = useGet<Offers>(week), all = report.data, ids = all ? channelsToAsk(all) : [];
  const parts = useGets<Offers>(ids.map((id) => `${week}&order=responses&channelId=${encodeURIComponent(id)}`)), failed = [report, ...parts].find((r) => r.error);
  const data = useMemo(() => (all && parts.every((p) => p.data) ? { ...all, ofChannels: parts.map((p, i) => ({ ...p.data!, channelId: ids[i] })) } : undefined), [all, ...parts.map((p) => p.data)]);
  const kept = useRef(data); // while the report of a new channel loads
  return { data: (kept.current = data ?? kept.current), failed };
}

/** The offer that stands out; nothing until all reports are there that could put it in doubt. */
function useLeader() {
  const all = useWeek().data, last = useGet<Offers>(sinceYesterday).data, { turn, offers } = useTurn(all);
  return useMemo(() => (all && last && (offers || !turn!.days) ? leader(all, last, offers) : undefined), [all, last, offers]);
}

export function Today() {
  const offers = useGet<Offers>(week);
  const o = offers.data, winner = useLeader()?.winner;
  const [drawn, setDrawn] = useState(false); // the answer comes first, a long table after it
  useEffect(() => { if (o) setDrawn(true); }, [!!o]);
  if (o && !o.total.responses && !o.previous.responses && !o.total.impressions) return <Empty />;
  return (
    <div>
      {offers.error && !o ? <Answer>What works, and what needs you</Answer> : !o ? <Waiting rows={2} /> : (
        <Answer sub={<span><WhatIsAYes /><Compared {...o} />{o.decisionsLostAt && ` On ${day(o.decisionsLostAt.slice(0, 10))} a server failed or went away. Some noes may be missing, so the shares of that day can be too high.`}</span>}>{o.total.responses ? `${pct(o.total.rate)} of ${counted(o.total)} ${reached(o.total) === 1 ? "was" : "were"} a yes${winner ? `, and ${winner.name} stands out` : ""}` : "Nobody has answered for 7 days"}</Answer>
      )}
      <div class="halves">
        <Needs />
        <Panel title="Accepted by day" note="with the range that chance explains" of={offers}>
          {(d) => <ByDay days={d.days} />}
        </Panel>
      </div>
      {o && o.data.length > 0 && (drawn ? <Works /> : <Waiting rows={8} />)}
    </div>
  );
}

/** The types of positive outcomes that came in the last two weeks, if there are several. The report does not tell them apart,
 *  so the history is asked for the newest of each. It looks at its last 20 000 outcomes. */
function useYeses(): string[] {
  const types: string[] = (useGet<any[]>("+v1/outcome-types").data ?? []).filter((t) => t.classification === "positive").map((t) => t.key).slice(0, 20);
  const newest = useGets(types.map((type) => `~v1/interaction-history?limit=1&type=${encodeURIComponent(type)}`));
  const used = types.filter((_, i) => newest[i].data?.data.some((o: any) => days(o.timestamp) < 14));
  return used.length > 1 ? used.map((type) => `“${type}”`) : [];
}

function WhatIsAYes() {
  const yeses = useYeses();
  return yeses.length ? <span class="ink">Here {list(yeses)} count the same: whichever comes first is the yes. An offer may lead with one of them alone.<br /></span> : null;
}

const channelName = (c: { channelId: string }): string => c.channelId || "“no channel”";

function counted(f: Figures): string {
  const n = reached(f);
  return n === f.responses ? plural(n, "answer") : n === f.impressions ? plural(n, "impression") : `${num(n)} impressions and answers`;
}

/** The range of an offer's rate that chance explains, of one offer among all. */
const range = (o: Offer, all: Offers): [number, number] => interval(o, together(all.pagination.total));

/** Whether an offer is accepted more or less than the average, by more than chance explains. */
function tone(o: Offer, all: Offers, mean: number): Tone {
  const [lower, upper] = range(o, all);
  return all.pagination.total < 2 ? "" : lower > mean ? "more" : upper < mean ? "less" : "";
}

type Baseline = ReturnType<typeof baseline<Offer>>;

/** The API orders by the share of all channels and days together. */
function ordered(offers: Offer[], order: string, base: Baseline): Offer[] {
  const sign = order === "best" ? 1 : order === "worst" ? -1 : 0, merits = new Map(offers.map((o) => [o, sign * base.rank(o)]));
  return sign ? [...offers].sort((a, b) => Number(!contacts(a)) - Number(!contacts(b)) || merits.get(b)! - merits.get(a)!) : offers;
}

/** The days of the week on which an offer seems to have lost its noes. */
const loss = (o: Offer, all: Offers) => lostNoes(o, o.days ?? [], together(all.pagination.total));

/** Whether the share is another than it was, since when, and because of which channel or offers. New offers are left out. */
function Compared(all: Offers) {
  const { previous, days } = all, { fresh, total } = withoutNew(all), { turn, offers } = useTurn(all), old = totalOf(all, fresh);
  const quiet = days.findIndex((d) => d.responses), n = contacts(total);
  const left = fresh.length ? `Without the ${fresh.length > 1 ? `${fresh.length} new offers` : `new offer ${fresh[0].name}`}, whose answers may still come, it is ${pct(share(total))}. ` : "";
  const late = slow(all.total) ? "Yeses take time, so the shares include those that are still expected. " : "";
  const text = `Last 7 days, all channels. ${quiet > 1 && !late ? `The last answer is of ${day(days[quiet].date)}. ` : late}${left}`;
  if (late && quietFor(days, all.total) > 1) return <span>Last 7 days, all channels. Nothing has come after {day(days[quietFor(days, all.total)].date)}. Yeses take time: if they have stopped too, this share is too low.</span>;
  if (n >= 30 && total.positives === reached(total)) return <span>{text}No answer was a no: this share says nothing until noes or impressions are recorded too.</span>;
  if (turn?.days) {
    const fell = share(turn.since) < share(turn.before), z = together(offers?.pagination.total ?? 1);
    const lost = ([now, was]: Count[]) => (share(was) - share(now)) * contacts(now) * (fell ? 1 : -1); // answers that make the difference
    const daysBefore = days.slice(turn.days).filter(contacts).length + (contacts(previous) ? 7 : 0);
    const mix = offers && shifted(combined([totalOf(all), earlier(all)]), totalOf(offers), turn.days / daysBefore);
    const causes = (offers && !mix && !turn.ended ? offers.data : []).flatMap((offer) => { const pair = moved(offer, z); return pair && lost(pair) > 0 ? [{ offer, pair }] : []; }).sort((a, b) => lost(b.pair) - lost(a.pair)).slice(0, 2);
    const named = causes.map((c) => c.offer), rest = offers && named.length > 0 && alike(totalOf(offers, named), combined([earlier(offers)], named.map(earlier)));
    const others = rest && differ(...rest) && (share(rest[0]) < share(rest[1])) === fell;
    const began = day(days[turn.days - 1].date), was = `before it was ${pct(share(turn.before))}`, { ended } = turn;
    const course = ended ? `For a while from ${began} it was ${pct(share(ended.before))}, ${was}. Since ${day(days[ended.days - 1].date)} it is ${pct(share(ended.since))}` : `Since ${began} it is ${pct(share(turn.since))}, ${was}`;
    return <span>{text}<span class="ink">{course}{causes.length > 0 && `: ${list(causes.map(({ offer, pair: [now, was] }) => `${offer.name} ${fell ? "fell" : "rose"} from ${pct(share(was))} to ${pct(share(now))}`))}${sameChannels(named)}`}.
      {others && ` Other offers ${fell ? "fell" : "rose"} too.`}
      {mix && ` The mix of channels explains most of that: ${channelName(mix)} had ${mix.before ? pct(mix.before) : all.channels?.[19] ? "few" : "none"} of the answers, and ${mix.since ? pct(mix.since) : offers.channels?.[19] ? "few" : "none"} since.`}
      {mix?.lost && " If that is not planned, check that its answers arrive."}</span></span>;
  }
  if (!n) return <span>{text}The week before, {pct(previous.rate)} were a yes.</span>;
  if (!previous.responses) return <span>{text}There are no answers from the week before.</span>;
  const really = moved(old);
  return <span>{text}The week before it was {pct(previous.rate)}: {!differ(total, previous) ? "chance may explain the difference" : really && (share(really[0]) < share(really[1])) === (share(total) < share(previous)) ? "more than chance explains" : "the mix of channels may explain the difference"}.</span>;
}

/** Says of shares that they were weighted, if there are several channels. */
const sameChannels = (of: Pick<Offer, "channels" | "previousChannels">[]): string =>
  (new Set(of.flatMap((o) => [...o.channels ?? [], ...o.previousChannels ?? []]).map((c) => c.channelId)).size > 1 ? ", for the same mix of channels" : "");

/** Accepted by day with the range that chance explains; days come newest first. */
export function ByDay({ days }: { days: (Count & { date: string; rate: number | null })[] }) {
  const shown = [...days].reverse(), bands = shown.map((x) => (contacts(x) ? interval(x) : [null, null]));
  return <Lines what="accepted by day" labels={shown.map((x) => day(x.date))}
    lines={[{ name: "Accepted", values: shown.map((x) => x.rate), lower: bands.map((b) => b[0]), upper: bands.map((b) => b[1]) }]} />;
}

const orders: [string, string][] = [["best", "accepted most, allowing for chance"], ["worst", "accepted least, allowing for chance"], ["responses", "most answers"], ["name", "name"]];

/** Says in which channels an offer is better than another; empty for none. */
function better(a: Offer, b: Offer): string {
  const where = betterIn(a, b);
  return where.length ? `${a.name} is better than ${b.name} in ${list(where.map(channelName))}` : "";
}

/** Offers by how often they are accepted. Colour is for what chance does not explain. */
function Works() {
  const [order, setOrder] = useState("best");
  const offers = useGet<Offers>(order === "best" ? week : `${week}&order=${order}`), { data: first, failed } = useWeek(), lead = useLeader(), yeses = useYeses();
  const [last, setLast] = useState<Offers>(); // while another order loads
  const [values, setValues] = useState<Values>();
  const shown = offers.data ?? last;
  useEffect(() => { if (offers.data) setLast(offers.data); }, [offers.data]);
  const base = useMemo(() => first && baseline(first), [first]), problem = offers.error ? offers : failed;
  if (!shown || !base) return problem ? <Problem error={problem.error!} again={problem.again} /> : <Waiting rows={8} />;
  const { mean, without, byChannel, unsure } = base;
  // An offer with few answers has a range so wide that it would press the others together.
  const max = Math.min(niceMax(Math.max(...shown.data.map((o) => (contacts(o) >= 30 ? Math.max(range(o, shown)[1], base.of(o)) : o.rate ?? 0)), mean * 1.5)), 1);
  const verdict = lead?.winner ? `${lead.winner.name} stands out above the average${byChannel ? " of its channels" : ""}`
    : lead?.suits ? `no offer stands out: ${list([better(lead.suits, lead.rival!), better(lead.rival!, lead.suits)].filter(Boolean))}`
    : lead?.rival ? `no offer stands out: ${lead.rival.name} may be the best, but its figures do not show that for sure` : lead && shown.pagination.total > 1 && "no offer stands out above the average";
  return (
    <section>
      <div class="head">
        <h2>What works <small>{verdict}</small></h2>
        {shown.data.length > 8 && <label class="inline">Order <select value={order} onChange={(e) => setOrder(e.currentTarget.value)}>{orders.map(([id, name]) => <option value={id}>{byChannel ? name.replace("chance", "chance and channel") : name}</option>)}</select></label>}
      </div>
      {unsure.length > 0 && <p class="why">No yes is recorded in {list(unsure.map(channelName))}. Either nobody says yes there, or those yeses are recorded under another channel, such as that of the checkout.
        An offer stands out only if it does in both cases, and the order is not sure. Send each yes with the channel where the offer was shown.</p>}
      <p class="why">This counts yeses, not what they are worth: an offer with fewer yeses may earn more.{" "}
        {!values && <button type="button" class="link" onClick={() => setValues(new Map())}>Compare by value</button>}</p>
      {yeses.length > 0 && <p class="why">Each of {list(yeses)} is a yes.{values && " So enter what such a yes brings on average, not the price of a purchase."}
        {" "}To count only one of them, your application must send the others with an outcome type that is neutral.</p>}
      <p class="why">It is not an A/B test. Models and bandits show different offers to different customers, so the last offer may be the best one for those who get it.
        Before you drop one, try some customers in <a href="#/play/models">Play</a>.</p>
      <Scroll label="What works">
        <table class={byChannel ? "by-channel" : undefined}>
          <thead><tr>
            <th scope="col">Offer</th><th scope="col" class="wide">Category</th><th scope="col" class="n">Answers</th><th scope="col" class="n">Accepted</th>
            <th scope="col" class="chart"><span class="sr">Range that chance explains</span><Scale max={max} mean={byChannel ? undefined : mean} /></th>
            {values && <Fragment><th scope="col" class="n">Value of a yes</th><th scope="col" class="n">Earns per 100</th></Fragment>}
            <th scope="col" class="n wide">Points to last week</th>
          </tr></thead>
          <tbody><Rows key={order} offers={shown} order={order} max={max} base={base} values={values} setValues={setValues} /></tbody>
        </table>
      </Scroll>
      {byChannel && <p class="quiet">Each offer is compared with the average of the channels where it was shown, on its days: the thin mark. So a lower share can be the better one.</p>}
      <p class="quiet">The comparison allows for the days on which an offer ran. A new offer is compared only with those that began on the same day.{shown.pagination.hasMore && " The order holds within each hundred rows."}</p>
      {!byChannel && shown.channels?.[1] && <p class="quiet">Channels are not compared: yeses and noes seem to be recorded in different ones. Send the same channel with a ranking and with all its outcomes.</p>}
      {values && <p class="quiet">Enter what a yes is worth to you; it is not stored. An offer earns that times its share of yes, per 100 customers who answered or saw it.{byChannel && (unsure.length ? " There is no estimate for the same mix of channels while one of them has no yes."
        : ` The large figure is an estimate for the same mix of channels for all offers: this week's. It is a guess for a channel where the offer has fewer than ${leastContacts} answers. Below it is what the offer earns where it was shown.`)}</p>}
      {without.length > 0 && <p class="quiet">The average leaves out {list(without.map((o) => o.name))}: there are no noes, or the share is far from last week's in the same channels. Check that all answers arrive.</p>}
      <p class="quiet">The ranges are wider where the same customers answer again and again.</p>
    </section>
  );
}

/** What a yes is worth, by offer, as it was typed. */
type Values = Map<string, string>;
interface RowsProps { offers: Offers; order: string; max: number; base: Baseline; values?: Values; setValues: (v: Values) => void }

/** A hundred offers, and the next hundred for who asks for them. */
function Rows(props: RowsProps) {
  const { offers, order, max, base, values, setValues } = props;
  const [more, setMore] = useState(false), falls = useFalls(), silent = useSilent();
  const sorted = ordered(offers.data, order, base), rows = order === "best" ? sorted.sort((a, b) => Number(silent(a)) - Number(silent(b))) : sorted;
  const worth = (o: Offer): number | undefined => { const value = typed(values?.get(o.offerId)); return value && 100 * value; };
  const next = useGet<Offers>(more && offers.pagination.cursor ? `${week}&order=${order}&cursor=${encodeURIComponent(offers.pagination.cursor)}` : null);
  return (
    <Fragment>
      {rows.map((o) => (
        <tr key={o.offerId + "/" + o.categoryId}>
          <th scope="row">{o.name} <small>{silent(o) ? "no answer since yesterday" : remark(o, offers, base.of(o), falls)}</small>{base.byChannel && <Channels of={o} worth={worth(o)} />}</th>
          <td class="wide quiet">{o.categoryId}</td>
          <td class="n">{num(o.responses)}{reached(o) > o.responses && <small> {o.responses === 1 ? "answer" : "answers"}, {num(reached(o))} shown</small>}</td>
          <td class="n strong">{pct(o.rate)}</td>
          <td class="chart">{o.rate != null && <Interval value={o.rate} lower={range(o, offers)[0]} upper={range(o, offers)[1]} max={max} mean={base.mark(o)} tone={silent(o) || falls.some((f) => same(f.offer, o)) || loss(o, offers) || lifted(o, offers).length || answersOnly(o, offers) ? "" : tone(o, offers, base.of(o))} />}
            <span class="sr">{range(o, offers).map(pct).join(" to ")}{base.byChannel && `, compared with ${pct(base.mark(o))}`}</span></td>
          {values && <Fragment>
            <td class="n"><AmountInput label={`Value of a yes to ${o.name}`} value={values.get(o.offerId) ?? ""} set={(text) => setValues(new Map(values).set(o.offerId, text))} /></td>
            <td class="n strong">{o.rate != null && worth(o) != null ? <Earns of={o} all={offers} base={base} worth={worth(o)!} /> : "–"}</td>
          </Fragment>}
          <td class="n wide">{toLastWeek(o, offers)}</td>
        </tr>
      ))}
      {next.data ? <Rows {...props} offers={next.data} /> : offers.pagination.hasMore && <tr><td colSpan={values ? 8 : 6}><button type="button" onClick={() => setMore(true)}>Show 100 more of {num(offers.pagination.total)}</button></td></tr>}
    </Fragment>
  );
}

/** With several channels the large figure is for the same mix of them. A new offer is not compared with the others, so it has none. */
function Earns({ of, all, base, worth }: { of: Offer; all: Offers; base: Baseline; worth: number }) {
  const asShown = amount(of.rate! * worth), chance = <small class="below">{range(of, all).map((r) => amount(r * worth)).join(" to ")}</small>;
  if (!base.byChannel) return <Fragment>{asShown}{chance}</Fragment>;
  const mix = base.atMix(of), guess = !!mix?.guessed.length && <small class="below">a guess for {list(mix.guessed.map(channelName))}</small>;
  return <Fragment>{mix ? amount(mix.share * worth) : "–"}{guess}<small class="below">as shown {asShown}</small>{chance}</Fragment>;
}

/** An offer in its largest channels. A share of fewer than 30 would mislead without its range. */
function Channels({ of, worth }: { of: Offer; worth?: number }) {
  const largest = (of.channels ?? []).filter((c) => contacts(c) >= leastContacts).sort((a, b) => contacts(b) - contacts(a)).slice(0, 4).sort((a, b) => a.channelId.localeCompare(b.channelId));
  return <div class="channels">{largest.map((c) => <small>{c.channelId || "no channel"} {pct(share(c))} of {num(contacts(c))}{worth != null && `, earns ${amount(share(c) * worth)}`}</small>)}</div>;
}

function toLastWeek(o: Offer, all: Offers) {
  const pair = moved(o, together(all.pagination.total));
  return pair ? points(share(pair[0]) - share(pair[1])) : <span class="quiet">{alike(o, earlier(o)) ? "no clear change" : "–"}</span>;
}

function remark(o: Offer, all: Offers, mean: number, falls: Fall[]): string {
  const fall = falls.find((f) => same(f.offer, o));
  if (fall) return `${fall.ofNoes ? "rose" : "fell"} to ${pct(share(fall.since))}${fall.lowBefore ? ", and was low before yesterday too" : " since yesterday"}`;
  const lost = loss(o, all);
  if (lost) return `may be too high: ${pct(share(lost.during))} were a yes ${lost.oldest > lost.newest ? `from ${day(all.days[lost.oldest].date)} to` : "on"} ${day(all.days[lost.newest].date)}, as if noes or impressions got lost`;
  const loose = lifted(o, all);
  if (loose.length) return `may be too high: ${list(loose.map(channelName))} ${loose.length > 1 ? "have" : "has"} only yeses`;
  if (o.positives && answersOnly(o, all)) return "may be too high: other offers count customers who do not answer, this one does not";
  if (outage(o)) return "may be too low: it had days without a yes";
  // Doubts matter where they could move the rate out of its range.
  const d = o.doubts, n = contacts(o);
  if (o.positives / (n + deferred(o)) < o.ciLower && deferred(o)) return `may be too high: ${num(deferred(o))} more customers said neither yes nor no`;
  if (d?.uncountedNegatives && o.positives / (n + d.uncountedNegatives) < o.ciLower) return `may be too high: ${num(d.uncountedNegatives)} noes on pages are not counted; have an impression sent for each offer`;
  if (d?.unjoinedPositives && o.positives / (n - d.unjoinedPositives) > o.ciUpper) return `may be too low: ${num(d.unjoinedPositives)} yeses have no decision id, and count as noes too; have it sent`;
  if (d && (o.positives - d.repeatedPositives) / n < o.ciLower) return "may be too high: yeses without a decision id repeat";
  if (d && (o.positives + d.uncountedPositives) / (n - d.repeatedImpressions) > o.ciUpper) return d.uncountedPositives * n > d.repeatedImpressions * o.positives ? "may be too low: yeses after another answer are not counted" : "may be too low: impressions repeat";
  if (crowdedOut(o)) return "unsure: a few customers, or a robot, have many of its contacts";
  const young = age(o, all);
  if (young) return `new since ${day(all.days[young - 1].date)}, answers may still come`;
  const is = tone(o, all, mean), part = contacts(o) / contacts(all.total), fair = 1 / all.pagination.total;
  if (is === "more" && part < fair / 2) return "accepted more, shown seldom";
  if (is === "less" && part > fair * 1.5) return "accepted less, shown often";
  return "";
}

interface Need { mark: Mark; title: string; text: string; link?: string; action?: string; alerts?: any[] }
const urgency: Mark[] = ["critical", "decide", "warning", "info"];

function Needs() {
  const alerts = useGet<any[]>("+v1/alerts?state=open");
  const families = useGet<any[]>("+v1/families");
  const experiments = useGet<any[]>("+v1/experiments");
  const jobs = useGet("v1/jobs?limit=100");
  const models = useGet("v1/monitoring?days=1"), optimizations = useGet("v2/optimizations?limit=100");
  const open = ["active", "paused"].flatMap((status) => (experiments.data ?? []).filter((e) => e.status === status));
  const relevant = [...open, ...endedTests(families.data, experiments.data)], checked = relevant.slice(0, mostResults);
  const live: any[] = (optimizations.data?.optimizations ?? []).filter((o: any) => o.status === "live");
  const lifts = useGets(live.slice(0, mostResults).map((o) => resultsOfOptimization(o.id)));
  const results = useGets(checked.map((e) => resultsOf(e.id)));
  const all = useGet<Offers>(week).data, lately = useGet<Offers>(sinceYesterday), falls = useFalls();
  const needs = [false, true].flatMap((ofNoes) => ofFalls(falls.filter((f) => f.ofNoes === ofNoes)));
  if (!needs.length && all && lately.data) needs.push(...ofTotal(all, lately.data));
  if (all && lately.data) needs.push(...ofChannels(all, lately.data));
  const paused = all && quietFor(all.days, all.total) >= leastQuietDays, fortnight = useGets<Offers>(paused ? ["v1/offers?days=14&limit=1"] : []);
  needs.push(...ofQuiet(fortnight[0]?.data));
  const members: any[] = (families.data ?? []).flatMap((f) => f.members.map((m: any) => ({ ...m, family: f.family })));
  const names = new Map<string, string>(members.map((m) => [m.modelId, members.some((o) => o.name === m.name && o.modelId !== m.modelId) ? `${m.name} (${m.family})` : m.name]));
  const later = (alerts.data ?? []).filter((a) => !due(a));
  needs.push(...grouped((alerts.data ?? []).filter(due)).map((found) => ofAlerts(found, names)));
  needs.push(...checked.flatMap((e, i) => ofExperiment(e, results[i].data && conclusion(e, results[i].data, names), beatenChampion(e, results[i].data, families.data), models.data?.data ?? [])));
  needs.push(...live.flatMap((o, i) => ofOptimization(o, lifts[i]?.data)), ...(models.data?.data ?? []).flatMap((m: any) => ofModel(m, experiments.data ?? [])));
  needs.push(...(families.data ?? []).flatMap((f) => ofFamily(f, experiments.data ?? [])));
  needs.push(...failures(jobs.data?.data ?? []).map((j) => ofFailure(j, names, optimizations.data?.optimizations ?? [])));
  needs.sort((a, b) => urgency.indexOf(a.mark) - urgency.indexOf(b.mark));
  const sources = [alerts, families, experiments, jobs, models, optimizations, lately, ...fortnight, ...results, ...lifts], complete = sources.every((s) => s.data);
  const failed = sources.filter((s, i) => s.error && sources.findIndex((o) => o.error?.message === s.error!.message) === i); // each problem once
  return (
    <section>
      <h2>Needs you <small>{complete ? needs.length || "" : ""}</small></h2>
      {failed.map((s) => <Problem error={s.error!} again={() => sources.forEach((o) => o.error && o.again())} />)}
      {!sources.every((s) => s.data || s.error) ? <Waiting rows={3} /> : !needs.length ? complete && <p class="quiet">Nothing. No alert is due, no test waits for a decision, and no training failed.</p> : (
        <ul class="needs">
          {needs.slice(0, 20).map((n) => <li><Marked as={n.mark} /><div><strong>{n.title}</strong><p>{n.text}</p></div><span class="does">{n.link && <a href={n.link}>{n.action}<span class="sr">: {n.title}</span></a>}{n.alerts && <Snooze alerts={n.alerts} />}</span></li>)}
          {needs.length > 20 && <li><span />and {needs.length - 20} more</li>}
        </ul>
      )}
      {(Math.max(relevant.length, live.length) > mostResults || optimizations.data?.total > 100) && <p class="quiet">Not all tests were checked: see <a href="#/tests">Tests</a>.</p>}
      {later.length > 0 && <details><summary>{plural(later.length, "snoozed alert")}</summary><ul class="needs">{grouped(later).map((found) => ofAlerts(found, names)).map((n) => (
        <li><Marked as={n.mark} /><div><strong>{n.title}</strong><p>{n.text} {snoozed(n.alerts![0])}</p></div><span class="does"><Snooze alerts={n.alerts!} /></span></li>
      ))}</ul></details>}
    </section>
  );
}

const sinceAndBefore = (since: Count, before: Count, answers: number, of: Pick<Offer, "channels" | "previousChannels">): string =>
  `Since yesterday ${pct(share(since))} of ${num(answers)} were a yes, before it was ${pct(share(before))}${sameChannels([of])}.`;

/** One entry for all: a broken feed makes many offers fall. */
function ofFalls(falls: Fall[]): Need[] {
  if (!falls.length) return [];
  const { offer, before, since, ofNoes, answers, lowBefore } = falls[0], many = falls.length > 1;
  return [{
    mark: "warning", title: falls.length > 3 ? plural(falls.length, "offer") : list(falls.map((f) => f.offer.name)),
    text: `${sinceAndBefore(since, before, answers, offer)}${lowBefore ? " That includes low days: the fall began before yesterday." : ""}${many ? ` The figures are of ${offer.name}.` : ""} Check that ${ofNoes ? "its noes or impressions arrive" : "the offer works and that its yeses arrive"}.`,
  }];
}

/** Each offer may have too few answers to show a fall that all have together. New offers are left out. */
function ofTotal(all: Offers, last: Offers): Need[] {
  const { fresh } = withoutNew(all), since = totalOf(last, fresh), found = fall(totalOf(all, fresh), since, together(1));
  return found && !found.ofNoes ? [{ mark: "warning", title: "All offers", text: `${sinceAndBefore(found.since, found.before, reached(since), all)} Check that the yeses arrive.` }] : [];
}

/** Where all channels fall, the cause is not a channel. */
function ofChannels(all: Offers, last: Offers): Need[] {
  const found = channelFalls(all, last);
  return found.length === last.channels?.length ? [] : found.map(({ since, before }) => ({
    mark: "warning", title: `The channel ${since.channelId}`, text: `${sinceAndBefore(since, before, reached(since), {})} Check that it works and that its yeses arrive.`,
  }));
}

function ofQuiet(fortnight?: Offers): Need[] {
  const quiet = fortnight ? quietDays(fortnight.days) : 0;
  return quiet ? [{ mark: "warning", title: "All offers", text: `No answer has come after ${day(fortnight!.days[quiet].date)}. If that is not planned, check that your application sends its outcomes.` }] : [];
}

function ofAlerts(alerts: any[], names: Map<string, string>): Need {
  const first = alerts[0], name = (a: any): string => names.get(a.modelId) ?? a.modelKey;
  const each = [...new Map(alerts.map((a) => [a.modelId, a])).values()], text = told(alerts);
  const need = { alerts, mark: first.closing ? "info" : worst(alerts).severity, link: `#/models/${first.modelId}` };
  if (each.length === 1) return { ...need, title: name(first), text: text + ".", action: "See the model" };
  const same = alerts.every((a) => a.rule === "predictor_psi" || text.includes(said([a])));
  return { ...need, title: first.family, text: `${each.length > 3 ? plural(each.length, "model") : list(each.map(name))}: ${text}.${same ? "" : ` The figures are of ${name(first)}.`}`, action: "See a model" };
}

/** A paused test harms nobody and its days do not matter, but its winner waits. */
function ofExperiment(e: any, v: Conclusion | undefined, beaten: any, models: any[]): Need[] {
  const off = models.find((m) => m.modelId === v?.winner?.modelId && stopped(m));
  const need = { title: e.name, text: v ? `${v.answer}. ${off ? `But ${off.name} is ${stopped(off)} and gives no scores. ` : ""}${v.text}` : "Its planned days are over.", link: `#/tests/${e.id}`, action: "Decide" };
  if (e.status === "completed") {
    const stayed = beaten?.modelId === e.championModelId;
    return beaten ? [{ ...need, mark: stayed ? "decide" : "warning", text: `${stayed ? "It has ended and " : ""}${stillChampion(e, beaten)} ${need.text}` }] : [];
  }
  if (e.status === "paused") return v?.decided ? [{ ...need, mark: "decide", text: `It is paused, so everybody gets the champion. ${need.text}` }] : [];
  return v?.decided || v?.broken || v?.harmful || Date.now() >= ends(e) ? [{ ...need, mark: v?.harmful ? "warning" : "decide" }] : [];
}

function ofOptimization(o: any, results: any): Need[] {
  const v = finding(o, results), failed = o.model_status === "failed", wrong = v.broken || v.harmful || failed;
  if (!wrong && !v.decided) return [];
  return [{ mark: wrong ? "warning" : "decide", title: o.name, text: `${failed ? "Its last training failed. " : ""}${v.answer}. ${v.text}`, link: `#/tests/${o.id}`, action: v.decided ? "Decide" : "See the test" }];
}

/** A family without a champion answers only while it has an open test. One that is there for the test of another family need not answer. */
function ofFamily(f: any, experiments: any[]): Need[] {
  const tests = experiments.filter((e) => e.family === f.family && e.startedAt), members: any[] = f.members.filter((m: any) => m.registryStatus !== "archived");
  if (f.champion || !members.length || openTest(f.family, tests)) return [];
  const need = { title: f.family, action: "Choose one" };
  if (tests.length) return [{ ...need, mark: "critical", link: "#/models", text: "Its test has ended and it has no champion: requests to the family get an error and no score." }];
  const challenger = members.find((m) => m.registryStatus === "challenger" && !experiments.some((e) => e.startedAt && challenges(e, m.modelId)));
  return challenger ? [{ ...need, mark: "warning", link: `#/models/${challenger.modelId}`, text: "The family has challengers and no champion: nobody can ask it for a score." }] : [];
}

/** A model that is asked for scores and gives none. No alert says so. */
function ofModel(m: any, tests: any[]): Need[] {
  const why = stopped(m), need = { title: m.name, link: `#/models/${m.modelId}`, action: "See the model" };
  if (!why) return [];
  if (actsAsChampion(m, tests)) return [{ ...need, mark: "critical", text: `The champion of ${m.family} is ${why}: its customers get an error and no score.` }];
  const test = tests.find((e) => e.status === "active" && challenges(e, m.modelId));
  if (test) return [{ ...need, mark: "warning", text: `It is ${why}, so its customers in “${test.name}” get the champion. That spoils the test.` }];
  return m.fault ? [{ ...need, mark: "critical", text: `It is ${why}.` }] : [];
}

/** A job trains a model or an optimization. One that is deleted has no name and no page. */
function ofFailure(job: any, names: Map<string, string>, optimizations: any[]): Need {
  const test = optimizations.find((o) => o.model_id === job.modelId), name = test?.name ?? names.get(job.modelId);
  const need: Need = { mark: "warning", title: name ? `The training of ${name} failed` : "A training failed", text: plainly(job.error?.message ?? "The job says no reason.") };
  return test ? { ...need, link: `#/tests/${test.id}`, action: "See the test" } : name ? { ...need, link: `#/models/${job.modelId}`, action: "See the model" } : need;
}

/** The last training of each model, if it failed. */
function failures(jobs: any[]): any[] {
  const seen = new Set<string>();
  return jobs.filter((j) => ["succeeded", "failed"].includes(j.status) && !seen.has(j.modelId) && seen.add(j.modelId)).filter((j) => j.status === "failed" && days(j.createdAt) < 7);
}

/** Nothing was answered yet: how to begin. The page changes by itself with the first answer. */
function Empty() {
  const url = base.replace(/\/$/, "");
  const optimizations = useGet("v2/optimizations?limit=100"), history = useGet("v1/interaction-history?limit=1"), families = useGet<any[]>("+v1/families");
  if (![optimizations, history, families].every((s) => s.data || s.error)) return <Waiting />;
  const total = optimizations.data?.total;
  if (total || history.data?.data.length) {
    return (
      <div>
        <Answer sub={total > 0 && <span>Visitors of optimizations are counted under <a href="#/tests">Tests</a>. The figures of this page are of offers.</span>}>{history.data?.data.length ? "No yes or no to an offer for 14 days" : `You have ${plural(total, "optimization")}`}</Answer>
        <Needs />
      </div>
    );
  }
  return (
    <div class="empty">
      <Answer sub="This page changes by itself as soon as the first answer arrives.">No answers yet</Answer>
      <p>Make a model, ask it which offer a customer should see, and say what the customer did:</p>
      <pre tabIndex={0}>{`export PRAETOR_URL=${url} PRAETOR_KEY=prk_…
post() { curl -sS -H "Authorization: Bearer $PRAETOR_KEY" -H 'Content-Type: application/json' -d "$2" "$PRAETOR_URL/api/v1$1"; echo; }

post /algorithm-models '{"key":"next-best-offer","name":"Next best offer","modelType":"contextual_bandit"}'
post /algorithm-models/next-best-offer/score-offer-set '{"customerId":"C1","customerAttributes":{"segment":"student"},"offers":[{"id":"travel"},{"id":"cashback"}]}'
post /respond '{"decisionId":"dec_…","outcome":"accept"}'`}</pre>
      <p>Or, in a tenant without real models, look at a shop that is already running: <code>praetor demo --shop --url {url}</code>. Or <a href="#/play">play</a>.</p>
      {!!families.data?.length && <Needs />}
    </div>
  );
}
