// Offers and customers as the application sends them. The engine has no catalogue of either, so they
// are read from recorded outcomes. These do not have the offers' values.
import { useEffect, useState } from "preact/hooks";
import { call, useGet, type Resource } from "./api";

export interface Offer { id: string; name?: string; categoryId?: string; attributes?: object }
export interface Field { name: string; kind: string; values?: string[]; start: unknown }
export interface Recalled { offers: Offer[]; rows: any[] }

/** The input that a request names as channelId. */
export const channel = "channel.id";
export const mostOffers = 12;

/** The offers with most answers, and their names. */
const commonOffers = "v1/offers?days=28&order=responses&limit=100";

/** What offers are called; the id for those that are not among the common ones. */
export function useOfferNames(): (id: string) => string {
  const offers: any[] = useGet(commonOffers).data?.data ?? [];
  return (id) => offers.find((o) => o.offerId === id)?.name ?? id;
}

/** What an interaction says of its customer. */
export const inputs = (row: any): Record<string, unknown> => ({ ...row.attributes, ...row.context, ...(row.channelId && { [channel]: row.channelId }) });

/** The offers of a model's family, and recent interactions. They are read once, so that a ranking does not
 *  change while somebody reads it. The offer of the interaction `first` is among them, as it was then. */
export function useRecalled(model: any, models: any[], first?: any): Resource<Recalled> {
  const [state, set] = useState({});
  const again = () => { recall(new Set(models.filter((m) => m.family === model.family).map((m) => m.id)), first).then((data) => set({ data }), (error) => set({ error })); };
  useEffect(again, []);
  return { ...state, again };
}

/** The newest interactions that match. After a large mailing of another offer, the first pages have none. */
async function history(query: string, cursor = "", pages = 20): Promise<any[]> {
  const { data, pagination } = await call("GET", "v1/interaction-history?" + query + cursor);
  return data.length || !pagination.hasMore || pages === 1 ? data : history(query, "&cursor=" + encodeURIComponent(pagination.cursor), pages - 1);
}

async function recall(family: Set<string>, first?: any): Promise<Recalled> {
  const ours = (row: any) => !row.modelId || family.has(row.modelId);
  const prefer = <T,>(all: T[], good: (x: T) => unknown, least = 1) => (all.filter(good).length >= least ? all.filter(good) : all);
  const [recent, report] = await Promise.all([history("limit=100"), call("GET", commonOffers)]);
  const ids = [...new Set<string>([first, ...recent.filter(ours), ...report.data].map((x) => x?.offerId).filter(Boolean))];
  const found: { id: string; rows: any[] }[] = [], own = (f: { rows: any[] }) => !f.rows.length || f.rows.some(ours);
  // The most common offers may all be of another family.
  while (ids.length && found.filter(own).length < mostOffers) {
    found.push(...await Promise.all(ids.splice(0, mostOffers).map(async (id) => ({ id, rows: id === first?.offerId ? [first] : prefer(await history(`limit=20&offerId=${encodeURIComponent(id)}`), ours) }))));
  }
  const offers = prefer(found, own, first ? 1 : 2).slice(0, mostOffers).map(({ id, rows }): Offer => {
    const row = prefer(rows, (r) => Object.keys(r.offerAttributes ?? {}).length)[0];
    return { id, name: report.data.find((o: any) => o.offerId === id)?.name, categoryId: row?.categoryId, attributes: row?.offerAttributes };
  });
  return { offers, rows: prefer([...recent, ...found.flatMap((f) => f.rows)], (r) => ours(r) && Object.keys(inputs(r)).length) };
}

/** The form of a customer: each input with its median or its most common value. */
export function fields(rows: any[]): Field[] {
  const seen = new Map<string, any[]>();
  for (const [name, v] of rows.flatMap((r) => Object.entries(inputs(r)))) {
    if (v != null) seen.set(name, [...(seen.get(name) ?? []), v]);
  }
  return [...seen].map(([name, all]): Field => {
    const kind = Array.isArray(all[0]) ? "set" : typeof all[0], values = all.filter((v) => typeof v === typeof all[0]);
    if (kind === "number") return { name, kind, start: values.sort((a, b) => a - b)[values.length >> 1] };
    const counts = new Map<any, number>();
    for (const v of values) counts.set(v, (counts.get(v) ?? 0) + 1);
    return { name, kind, values: [...counts.keys()].map(String).sort(), start: [...counts].sort((a, b) => b[1] - a[1])[0][0] };
  });
}
