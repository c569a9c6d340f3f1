/**
 * Client of praetor, for Node and browsers: ask which offer, say what happened.
 *
 * Every write carries an idempotency key, so that every call may be repeated: the
 * engine applies it once.
 */
import type { components, paths } from "./api.js";

export type Schemas = components["schemas"];
export type Attributes = Record<string, unknown>;
export type Offer = string | Schemas["Offer"];

export interface Options {
  /** A node, or several nodes of one cluster. */
  url: string | string[];
  /** An API key; without one, only what the engine serves to everybody. */
  key?: string;
  /** Milliseconds for each try. */
  timeout?: number;
  /** How often a call is repeated. */
  retries?: number;
  /** Makes the requests, by default the platform's fetch. */
  fetch?: typeof fetch;
  /** Waits between two tries. */
  pause?: (seconds: number) => Promise<void>;
}

/** What the engine refused, with its own message; `details` names each field at fault. */
export class ApiError extends Error {
  override readonly name = "ApiError";

  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
    readonly reason: string,
    readonly requestId: string,
    readonly details: Schemas["Problem"][],
    /** Seconds, where the engine named them. */
    readonly retryAfter: number | undefined,
  ) {
    let text = `${status}${code && " " + code}: ${message}`;
    // One fault is in the message already.
    const faults = details.map((d) => `${d.path}: ${d.message}`).filter((fault) => !message.endsWith(`: ${fault}`));
    if (details.length > 1) text += faults.map((fault) => `; ${fault}`).join("");
    if (requestId) text += ` (request ${requestId})`;
    super(text);
  }

  /** Whether the same request may succeed later. */
  get temporary(): boolean {
    return [429, 502, 503, 504].includes(this.status) && this.reason !== "not_configured";
  }
}

/** No node answered. */
export class ConnectionFailed extends Error {
  override readonly name = "ConnectionFailed";
}

/** A ranking of offers, the best first. Outcomes name it by its `id`. */
export interface Decision {
  id: string;
  /** The id of the first offer. */
  best: string;
  offers: Schemas["OfferScore"][];
  customer: string | undefined;
  variant: string | undefined;
  /** The model that ranked, if the caller chose the id: the engine cannot see its family in that id. */
  modelId?: string;
}

/** What a visitor sees of an optimization: a level of each factor. */
export interface Variant {
  number: number;
  levels: Schemas["V2Variant"];
  /** With `public_serve`: what `reward` reports the visitor's reward with. */
  token: string | undefined;
}

type Method = "get" | "post" | "put" | "patch" | "delete";
type Operation<P extends keyof paths, M extends Method> = M extends keyof paths[P] ? paths[P][M] : never;
type Text<A> = A extends { content: { "text/csv": unknown } } ? string : undefined;
type Success<R> = { [S in keyof R]: S extends 200 | 201 | 202 ? (R[S] extends { content: { "application/json": infer J } } ? J : Text<R[S]>) : never }[keyof R];
/** The answer to a method of a path. */
export type Answer<P extends keyof paths, M extends Method> = Operation<P, M> extends { responses: infer R } ? Success<R> : never;
/** The JSON body that a method of a path takes. */
export type Body<P extends keyof paths, M extends Method> =
  Operation<P, M> extends { requestBody?: infer B } ? (NonNullable<B> extends { content: { "application/json": infer J } } ? J : undefined) : undefined;

/** Parameters that are undefined or null are not sent. */
export type Query = Record<string, string | number | boolean | null | undefined>;

interface Call {
  method: string;
  path: string;
  body?: unknown;
  query?: Query | undefined;
  /** A score changes nothing; an outcome has an idempotency key in its body. */
  kind?: "score" | "outcome";
  /** A browser finishes the request even if its page is left. For small bodies only. */
  keepalive?: boolean;
}

const FIRST_PAUSE = 0.1; // seconds; it doubles with every round over the nodes
const LONGEST_PAUSE = 5;

export class Client {
  readonly #nodes: string[];
  readonly #options: Options;
  #at = 0; // the node that answers
  // Log indexes of this client's last write, and of its last one that was no outcome.
  // Reads wait until their node has the first, scores until it has the second.
  #written = 0;
  #changed = 0;

  constructor(options: Options) {
    this.#options = options;
    this.#nodes = [options.url].flat().map((url) => url.replace(/\/+$/, ""));
    if (this.#nodes.length === 0) throw new TypeError("url: got no node");
  }

  /**
   * Ranks offers for a customer, by a model or by the champion of a family. Pass `dryRun` if you do not show the
   * ranking. It then leaves no trace, and its id is empty. Otherwise a model that learns from silence counts it as a refusal.
   */
  async rank(
    model: string | { family: string },
    offers: Offer[],
    more: { customer?: string; attributes?: Attributes; context?: Attributes; channel?: string; explain?: boolean; decisionId?: string; dryRun?: boolean } = {},
  ): Promise<Decision> {
    for (const o of offers) {
      if (typeof o !== "string" && Number.isNaN(o.value)) throw new TypeError(`the value of the offer ${o.id} is NaN; give every offer a value, or none`);
    }
    const answer = await this.#call<Schemas["FamilyRanking"]>({
      method: "POST",
      path: scorer(model) + "/score-offer-set",
      query: { ...(more.explain && { explain: true }), ...(more.dryRun && { dryRun: true }) },
      body: {
        customerId: more.customer,
        customerAttributes: more.attributes,
        context: more.context,
        channelId: more.channel,
        decisionId: more.decisionId,
        offers: offers.map((o) => (typeof o === "string" ? { id: o } : o)),
      },
      kind: "score",
    });
    return {
      id: answer.decisionId,
      best: answer.scores[0]!.offerId,
      offers: answer.scores,
      customer: answer.customerId ?? undefined,
      variant: answer.variant,
      ...(more.decisionId ? { modelId: answer.modelId } : {}),
    };
  }

  /**
   * Says what a customer did: "accept", "dismiss", "click" or another outcome type. The offer is the
   * first of the decision unless another one is named. Without a decision, name the customer. The same
   * `key` again counts nothing twice; each call has its own otherwise. If `decision` is just an id of your
   * own, name the `model` that ranked. Otherwise a late outcome teaches the models of every family.
   */
  async respond(
    decision: Decision | string | null,
    outcome: string,
    more: { offer?: string; customer?: string; value?: number; attributes?: Attributes; model?: string; key?: string } = {},
  ): Promise<Schemas["Recorded"]> {
    if ((typeof decision === "string" ? decision : decision?.id) === "") {
      throw new TypeError("a dry run is no decision; pass null, with the customer, the attributes and the offer that was shown");
    }
    if (Number.isNaN(more.value)) throw new TypeError("value is NaN; give the amount, or leave it out");
    // With its customer and offer, the outcome is recorded even if the decision was forgotten.
    const known = typeof decision === "string" ? { id: decision } : (decision ?? undefined);
    const { customer, best, modelId } = { customer: undefined, best: undefined, modelId: undefined, ...known };
    return this.#call({
      method: "POST",
      path: "/api/v1/respond",
      body: {
        decisionId: known?.id,
        outcome,
        offerId: more.offer ?? best,
        customerId: more.customer ?? customer,
        modelId: more.model ?? modelId,
        conversionValue: more.value,
        attributes: more.attributes,
        idempotencyKey: more.key ?? newKey(),
      },
      kind: "outcome",
    });
  }

  /** Scores one customer, with explanations, by a model or by the champion of a family. */
  score(model: string | { family: string }, attributes: Attributes, more: { customer?: string; offer?: string; context?: Attributes } = {}): Promise<Schemas["Score"]> {
    const body = { attributes, customerId: more.customer, offerId: more.offer, context: more.context };
    return this.#call({ method: "POST", path: scorer(model) + "/score", body, kind: "score" });
  }

  /** The variant of an optimization that a visitor sees. */
  async serve(optimization: string, visitor: string, context?: Attributes): Promise<Variant> {
    const answer = await this.#call<Schemas["V2Served"]>({
      method: "POST",
      path: `/api/v2/optimizations/${encodeURIComponent(optimization)}/serve`,
      body: { anonymous_id: visitor, context },
      kind: "score",
    });
    return { number: answer.variant_number, levels: answer.variant, token: answer.reward_token };
  }

  /** Reports the reward of a visitor who was served a variant of a public optimization; it counts once. A page needs no key for it. */
  async reward(optimization: string, variant: Variant, value?: number): Promise<Schemas["V2PageRewardAnswer"]> {
    if (value === null || Number.isNaN(value)) throw new TypeError(`value is ${value}, which would count as 1; give the amount, or do not report the reward`);
    return this.#call({
      method: "POST",
      path: `/api/v2/optimizations/${encodeURIComponent(optimization)}/reward`,
      body: { token: variant.token, value },
      kind: "outcome",
      keepalive: true, // the click that is rewarded often opens another page
    });
  }

  /**
   * Calls any route of the API, with the types of its description:
   * `client.request("get", "/api/v1/algorithm-models/{id}", { params: { id: "credit" } })`.
   */
  request<P extends keyof paths, M extends Method>(
    method: M,
    path: P,
    more: { params?: Record<string, string>; query?: Query; body?: Body<P, M> } = {},
  ): Promise<Answer<P, M>> {
    const filled = path.replace(/\{(\w+)\}/g, (_, name: string) => {
      const value = more.params?.[name];
      if (value === undefined) throw new TypeError(`${path}: params has no ${name}`);
      return encodeURIComponent(value);
    });
    const call: Call = { method: method.toUpperCase(), path: filled, query: more.query, body: more.body };
    const key = (call.body as { idempotencyKey?: string } | undefined)?.idempotencyKey;
    if (key && ["/api/v1/respond", "/api/v1/capture"].includes(filled)) call.kind = "outcome";
    return this.#call(call);
  }

  async #call<T>(call: Call): Promise<T> {
    const write = call.method !== "GET" && call.kind !== "score";
    const headers: Record<string, string> = { Accept: "application/json" };
    if (this.#options.key) headers["Authorization"] = `Bearer ${this.#options.key}`;
    if (write && call.kind !== "outcome") headers["Idempotency-Key"] = newKey();
    const index = call.kind === "score" ? this.#changed : this.#written;
    if (!write && index > 0) headers["X-Min-Index"] = String(index);
    const init: RequestInit = { method: call.method, headers };
    if (call.keepalive) init.keepalive = true;
    if (call.body !== undefined) {
      headers["Content-Type"] = "application/json";
      init.body = JSON.stringify(call.body, plain);
    }
    const query = new URLSearchParams(Object.entries(call.query ?? {}).flatMap(([k, v]) => (v == null ? [] : [[k, String(v)]]))).toString();

    const { response, text } = await this.#send(call.path + (query && "?" + query), init);
    const applied = Number(response.headers.get("X-Applied-Index") ?? 0);
    if (write || !response.headers.has("X-Stale")) { // a job that has succeeded has an index too
      this.#written = Math.max(this.#written, applied);
      if (call.kind !== "outcome") this.#changed = Math.max(this.#changed, applied);
    }
    if (/ndjson|csv|xml/.test(response.headers.get("Content-Type") ?? "")) return text as T; // exports
    return (text ? JSON.parse(text) : undefined) as T;
  }

  async #send(path: string, init: RequestInit): Promise<{ response: Response; text: string }> {
    const { timeout = 10_000, retries = 4, pause = sleep } = this.#options;
    const request = this.#options.fetch ?? fetch;
    for (let attempt = 0; ; attempt++) {
      let wait: number | undefined;
      const at = this.#at;
      try {
        const response = await request(this.#nodes[at] + path, { ...init, signal: AbortSignal.timeout(timeout) });
        const text = await response.text();
        if (response.ok) return { response, text };
        const failure = readError(response, text);
        if (failure.temporary) this.#leave(at);
        if (!failure.temporary || attempt >= retries) throw failure;
        wait = failure.retryAfter;
      } catch (cause) {
        if (cause instanceof ApiError) throw cause;
        this.#leave(at);
        if (attempt >= retries) throw new ConnectionFailed(`${init.method} ${path}: no answer of ${this.#nodes.join(", ")}: ${cause}`, { cause });
      }
      // A pause follows when all nodes were asked.
      if ((attempt + 1) % this.#nodes.length === 0) {
        const round = (attempt + 1) / this.#nodes.length;
        wait ??= FIRST_PAUSE * 2 ** (round - 1) * (0.5 + Math.random() / 2);
        await pause(Math.min(wait, LONGEST_PAUSE));
      }
    }
  }

  /** Turns to the next node, which may answer at once, unless another call did. */
  #leave(node: number): void {
    if (this.#at === node) this.#at = (node + 1) % this.#nodes.length;
  }
}

function scorer(model: string | { family: string }): string {
  return typeof model === "string" ? `/api/v1/algorithm-models/${encodeURIComponent(model)}` : `/api/v1/families/${encodeURIComponent(model.family)}`;
}

/** JSON.stringify alone sends a set or a map as {} and an infinite number as null: the engine would take them as missing. */
function plain(name: string, value: unknown): unknown {
  if (value === Infinity || value === -Infinity) throw new TypeError(`${name} is infinite, which JSON cannot say; replace it, by null for instance`);
  if (value instanceof Map) return Object.fromEntries(value);
  return value instanceof Set ? [...value] : value;
}

/** 128 random bits. crypto.randomUUID is missing in pages without https. */
function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (b) => b.toString(16).padStart(2, "0")).join("");
}

function sleep(seconds: number): Promise<void> {
  return new Promise((done) => setTimeout(done, seconds * 1000));
}

function readError(response: Response, text: string): ApiError {
  const after = response.headers.get("Retry-After");
  const retryAfter = after !== null && /^\d+$/.test(after) ? Number(after) : undefined;
  const requestId = response.headers.get("X-Request-Id") ?? "";
  try {
    const answer = JSON.parse(text);
    // A bulk request has an error for each outcome.
    const { error, meta } = (answer.errors?.[0] ?? answer) as { error: Partial<Schemas["ErrorBody"]> & { message: string }; meta?: { request_id: string } };
    if (typeof error.message === "string") {
      const id = error.requestId ?? meta?.request_id ?? requestId;
      return new ApiError(response.status, error.code ?? "", error.message, error.reason ?? "", id, error.details ?? [], retryAfter);
    }
  } catch {
    // Not the engine's answer: a proxy's page, say.
  }
  return new ApiError(response.status, "", text.split(/\s+/).filter(Boolean).join(" ").slice(0, 200) || "no message", "", requestId, [], retryAfter);
}
