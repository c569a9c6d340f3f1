// Calls of the API with the key of this tab, and resources that stay current.
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { plainly } from "./refusals";

const stored = "praetor.key", chosen = "praetor.tenant";

/** The console is at …/console/, the API next to it, behind any path of a proxy. */
export const base = new URL("..", location.href.split("#")[0]).href;

export class ApiError extends Error {
  constructor(
    readonly status: number, message: string, readonly requestId = "", readonly body: any = null,
  ) { super(message); }
}

export const session = {
  key: sessionStorage.getItem(stored) ?? "",
  tenant: sessionStorage.getItem(chosen) ?? "", // that an operator acts in; others have the one of their key
  refused: false, // the last key does not hold any more
  stale: false, // the node knows no leader
  lost: 0, // since when the node does not answer, in Unix milliseconds
};

export function signIn(key: string, refused = false): void {
  session.key = key;
  session.refused = refused;
  if (key) sessionStorage.setItem(stored, key);
  else sessionStorage.removeItem(stored);
  actIn("");
}

/** Chooses the tenant of an operator. */
export function actIn(tenant: string): void {
  session.tenant = tenant;
  if (tenant) sessionStorage.setItem(chosen, tenant);
  else sessionStorage.removeItem(chosen);
  resources.clear();
  changed();
}

/** Calls the API. Throws an ApiError with the API's sentence, or a plainer one. */
export async function call<T = any>(method: string, path: string, body?: unknown, key = session.key): Promise<T> {
  const headers: Record<string, string> = { Authorization: "Bearer " + key };
  if (body !== undefined) headers["Content-Type"] = "application/json";
  if (session.tenant && key === session.key) headers["X-Tenant-Id"] = session.tenant;
  let answer: Response;
  try {
    answer = await fetch(base + "api/" + path, { method, headers, body: body === undefined ? undefined : JSON.stringify(body), cache: "no-store" });
  } catch {
    setLost(true);
    throw new ApiError(0, "The node does not answer.");
  }
  const text = await answer.text();
  let json: any = null;
  try { json = text ? JSON.parse(text) : null; } catch { /* a proxy's page */ }
  setLost(answer.status >= 502 && !json);
  if (!answer.ok) {
    if (answer.status === 401 && key && key === session.key) signIn("", true);
    const e = json?.error ?? {};
    const details = (e.details ?? []).map((d: any) => `${d.path}: ${d.message}`).filter((d: string) => d !== e.message).join("; ");
    const id = e.requestId ?? json?.meta?.request_id ?? answer.headers.get("X-Request-Id") ?? "";
    throw new ApiError(answer.status, plainly((e.message ?? `The node answered ${answer.status}.`) + (details ? ` (${details})` : ""), e.reason), id, json);
  }
  if (method === "GET" && path.startsWith("v1/")) setStale(answer.headers.get("X-Stale") === "true");
  return json as T;
}

/** When `follow` last refreshed the page; 0 makes its next step do so. An answer must not refresh the
 *  page itself: behind a balancer, answers of a good and a bad node would do that without end. */
let asked = 0;

function setLost(lost: boolean): void {
  if (lost === !!session.lost) return;
  session.lost = lost ? Date.now() : 0;
  changed();
  if (!lost) asked = 0;
}

function setStale(stale: boolean): void {
  if (stale !== session.stale) {
    session.stale = stale;
    changed();
    asked = 0; // what was loaded before may say otherwise
  }
}

const listeners = new Set<() => void>();

/** Has every part of the page draw itself again. */
export function changed(): void { listeners.forEach((f) => f()); }

export function useChanges(): void {
  const [, draw] = useState(0);
  useEffect(() => {
    const f = () => draw((n) => n + 1);
    listeners.add(f);
    return () => { listeners.delete(f); };
  }, []);
}

/** What a GET answers. Old data stays while it loads again and when that fails. */
export interface Resource<T> {
  data?: T;
  error?: ApiError;
  again: () => void;
}

interface Entry { data?: any; error?: ApiError; running: boolean; repeat: boolean; fresh: boolean; loadedAt?: number; first?: Promise<void>; draw: Set<() => void> }
const resources = new Map<string, Entry>();

/** The resource of a path. A new one is asked for at once, not only after the page was drawn. */
function start(path: string): Entry {
  let entry = resources.get(path);
  if (!entry) {
    resources.set(path, entry = { running: false, repeat: false, fresh: true, draw: new Set() });
    entry.first = load(path, entry);
  }
  return entry;
}

/** Asks for what a page begins with, and gives it a moment to arrive: one drawing is faster than two. */
export const ahead = (...paths: string[]): Promise<unknown> =>
  Promise.race([Promise.all(paths.map((path) => start(path).first)), new Promise((go) => setTimeout(go, 150))]);

async function load(path: string, entry: Entry): Promise<void> {
  if (entry.running) { entry.repeat = true; return; }
  entry.running = true;
  do {
    entry.repeat = false;
    try {
      entry.data = path.startsWith("+") ? await all(path.slice(1)) : await call("GET", path.replace(costly, ""));
      entry.error = undefined;
      entry.loadedAt = Date.now();
    } catch (e) {
      entry.error = e as ApiError;
    }
  } while (entry.repeat);
  entry.running = false;
  entry.draw.forEach((f) => f());
}

/** Follows a path of the API, such as "v1/alerts"; null: nothing yet. With a + before it, a list is
 *  read to its end, and data is its items. */
export function useGet<T = any>(path: string | null): Resource<T> {
  return useGets<T>(path ? [path] : [])[0] ?? { again: () => {} };
}

/** The same for several paths. */
export function useGets<T = any>(paths: string[]): Resource<T>[] {
  const [, draw] = useState(0);
  const entries = paths.map(start);
  useLayoutEffect(() => { // useEffect would wait for the first picture
    const f = () => draw((n) => n + 1);
    entries.forEach((e, i) => {
      e.draw.add(f);
      if (!e.fresh) void load(paths[i], e);
      else if (!e.running) f(); // it was there before the page was drawn
      e.fresh = false;
    });
    return () => entries.forEach((e, i) => {
      e.draw.delete(f);
      // Old figures of other pages go. Not at once: when the list of paths changes, most are followed again.
      queueMicrotask(() => { if (resources.size > 200 && !e.draw.size) resources.delete(paths[i]); });
    });
  }, [paths.join(" "), session.key, session.tenant]);
  return entries.map((e, i) => ({ data: e.data, error: e.error, again: () => { void load(paths[i], e); } }));
}

/** A path with a ~ before it is read again less often. */
const costly = /^~/, costlyEveryMs = 300e3;

/** Loads again what is on the page. */
export function refresh(): void {
  resources.forEach((entry, path) => {
    if (entry.draw.size && !(costly.test(path) && Date.now() - (entry.loadedAt ?? 0) < costlyEveryMs)) void load(path, entry);
  });
}

/** Reads a list to its end, at most `pages` parts of 100. */
export async function all<T>(path: string, pages = 10): Promise<T[]> {
  const out: T[] = [];
  let cursor = "";
  for (let i = 0; i < pages; i++) {
    const part = await call("GET", `${path}${path.includes("?") ? "&" : "?"}limit=100${cursor && "&cursor=" + encodeURIComponent(cursor)}`);
    out.push(...part.data);
    if (!part.pagination.hasMore) break;
    cursor = part.pagination.cursor;
  }
  return out;
}

/** Asks for events while the tab is visible, and refreshes the page after each. Outcomes make
 *  no events, so figures are also read again every 15 seconds. */
export function follow(): () => void {
  let cursor = "latest", stopped = false, timer = 0;
  const step = async () => {
    if (!document.hidden && session.key) {
      try {
        const page = await call("GET", `v1/events?format=json&limit=100&after=${encodeURIComponent(cursor)}`);
        cursor = page.cursor || cursor;
        if (page.data.length || Date.now() - asked > 15000) {
          asked = Date.now();
          refresh();
        }
      } catch { /* the panels show what fails */ }
    }
    if (!stopped) timer = window.setTimeout(step, 3000);
  };
  asked = Date.now();
  void step();
  return () => { stopped = true; clearTimeout(timer); };
}
