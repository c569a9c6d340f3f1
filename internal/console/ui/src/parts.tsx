// What every page is made of: panels with their states, actions with their roles, dialogs.
import { h, Fragment, createContext, type ComponentChildren } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ApiError, refresh, type Resource } from "./api";
import { ago, exact, typed } from "./format";

export interface Me {
  tenantId: string | null; tenantName: string | null; role: string; keyName: string;
  expiresAt: string | null; sandbox: boolean; node: string; version: string;
}
export const Identity = createContext<Me | null>(null);

const ranks = ["service", "viewer", "editor", "admin", "operator"];
export const useCan = (role: string): boolean => {
  const me = useContext(Identity);
  return !!me && ranks.indexOf(me.role) >= ranks.indexOf(role);
};

/** The answer of a page: a sentence, and what is known about it. */
export function Answer({ children, sub, actions }: { children: ComponentChildren; sub?: ComponentChildren; actions?: ComponentChildren }) {
  return (
    <header class="answer">
      <div><h1>{children}</h1>{sub && <p>{sub}</p>}</div>
      {actions && <div class="actions">{actions}</div>}
    </header>
  );
}

interface PanelProps<T> { title?: string; note?: ComponentChildren; of?: Resource<T>; rows?: number; children?: ComponentChildren | ((data: T) => ComponentChildren) }

/** A part of a page. An error or the wait for its data is its own: the others go on. */
export function Panel<T>({ title, note, of, rows = 4, children }: PanelProps<T>) {
  const ready = !of || of.data !== undefined;
  return (
    <section>
      {title && <h2>{title} {note && <small>{note}</small>}</h2>}
      {of?.error && <Problem error={of.error} again={of.again} />}
      {ready ? (typeof children === "function" ? children(of!.data!) : children) : !of?.error && <Waiting rows={rows} />}
    </section>
  );
}

/** Grey rows. The style sheet shows them after 300 ms only. */
export const Waiting = ({ rows = 4 }: { rows?: number }) => (
  <div class="waiting" role="status"><span class="sr">Loading</span>{Array.from({ length: rows }, () => <i />)}</div>
);

export function Problem({ error, again }: { error: Error; again?: () => void }) {
  const id = error instanceof ApiError ? error.requestId : "";
  return (
    <div class="problem" role="alert">
      <p>{error.message}{id && <small> (request {id})</small>}{again && error instanceof ApiError && error.status === 404 && ". It was deleted, or it is of another tenant than your key."}</p>
      {again && !(error instanceof ApiError && error.status === 403) && <button type="button" onClick={again}>Try again</button>}
    </div>
  );
}

/** How long ago; the exact time for who points at it or reads it aloud. */
export const When = ({ at }: { at: string }) => <time dateTime={at} title={exact(at)}>{ago(at)}</time>;

export type Mark = "critical" | "warning" | "info" | "decide";
const marks: Record<Mark, [string, string]> = {
  critical: ["◆", "Critical"], warning: ["▲", "Needs attention"], decide: ["○", "To decide"], info: ["○", "Worth knowing"],
};
/** Shape, colour and word, as colour alone does not reach everybody. */
export const Marked = ({ as }: { as: Mark }) => <span class={"mark " + as}><i aria-hidden="true">{marks[as][0]}</i> {marks[as][1]}</span>;

/** A box that scrolls sideways, also by keyboard when it has to. */
export function Scroll({ label, children }: { label: string; children: ComponentChildren }) {
  const box = useRef<HTMLDivElement>(null);
  const [wide, setWide] = useState(false);
  useLayoutEffect(() => {
    const element = box.current!;
    const measure = () => setWide(element.scrollWidth > element.clientWidth + 1);
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    observer.observe(element.firstElementChild!);
    return () => observer.disconnect();
  }, []);
  return <div class="scroll" ref={box} {...(wide ? { tabIndex: 0, role: "region", "aria-label": label } : {})}>{children}</div>;
}

const step = 100;

/** A long list a hundred at a time, and a field that filters it. */
export function useRows<T>(items: T[], text: (item: T) => string, what: string): { rows: T[]; filter: ComponentChildren; more: ComponentChildren } {
  const [limit, setLimit] = useState(step);
  const [query, setQuery] = useState("");
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  const found = words.length ? items.filter((i) => { const t = text(i).toLowerCase(); return words.every((w) => t.includes(w)); }) : items;
  return {
    rows: found.slice(0, limit),
    filter: items.length > 20 && <input type="search" class="filter" placeholder={`Find ${what}`} aria-label={`Find ${what}`} value={query} onInput={(e) => { setQuery(e.currentTarget.value); setLimit(step); }} />,
    more: found.length > limit ? <p><button type="button" onClick={() => setLimit(limit + step)}>Show {Math.min(step, found.length - limit)} more of {found.length}</button></p>
      : words.length && !found.length ? <p class="quiet">Nothing has “{query}” in it.</p> : null,
  };
}

const focusPage = () => document.getElementById("main")?.focus({ preventScroll: true });

interface ActProps { needs: string; onClick: () => unknown; children: ComponentChildren; kind?: "" | "main"; disabled?: boolean; label?: string; inRow?: boolean }

/** A button that says which role it needs, to who has not got it. In the rows of a table the head of
 *  the column says it for all: ActionsHead. */
export function Act({ needs, onClick, children, kind = "", disabled, label, inRow }: ActProps) {
  const can = useCan(needs), box = useRef<HTMLSpanElement>(null);
  useLayoutEffect(() => { // an action often removes its own button
    const element = box.current!;
    return () => { if (element.contains(document.activeElement)) focusPage(); };
  }, []);
  return (
    <span class="act" ref={box}>
      <button type="button" class={kind} disabled={!can || disabled} aria-label={label && !can ? `${label}, needs the role ${needs}` : label} onClick={() => void onClick()}>{children}</button>
      {!can && !inRow && <small>needs {needs}</small>}
    </span>
  );
}

export const ActionsHead = ({ needs, children = "Actions" }: { needs: string; children?: string }) => (
  <th scope="col" class="n"><span class="sr">{children}</span>{!useCan(needs) && ` needs ${needs}`}</th>
);

interface DialogProps {
  title: string; children?: ComponentChildren; confirm: string; danger?: boolean;
  type?: string; // what has to be typed before the button works
  run: () => Promise<unknown>; close: () => void; // if run gives false, the dialog stays open
  leaves?: boolean; // the page that asked is left, so there is nothing to load again
}

/** Says what will follow, then does it. An error stays in the dialog, with what it was about. */
export function Dialog({ title, children, confirm, danger, type, run, close, leaves }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [error, setError] = useState<Error>();
  const [busy, setBusy] = useState(false);
  const [typed, setTyped] = useState("");
  useEffect(() => { dialog.current!.showModal(); }, []);
  const go = async (e: Event) => {
    e.preventDefault();
    if (busy || (type && typed !== type)) return;
    setBusy(true);
    setError(undefined);
    try {
      if ((await run()) === false) return setBusy(false);
      dialog.current?.close();
      if (document.activeElement === document.body || dialog.current?.contains(document.activeElement)) focusPage();
      if (!leaves) refresh();
    } catch (problem) {
      setError(problem as Error);
      setBusy(false);
    }
  };
  return (
    <dialog ref={dialog} onClose={close} aria-labelledby="dialog-title">
      <form onSubmit={go}>
        <h2 id="dialog-title">{title}</h2>
        {children}
        {type && <label><span>Type <code>{type}</code> to confirm</span><input autocomplete="off" spellcheck={false} value={typed} onInput={(e) => setTyped(e.currentTarget.value)} /></label>}
        {error && <Problem error={error} />}
        <div class="actions">
          <button type="button" onClick={() => dialog.current!.close()}>Cancel</button>
          <button type="submit" class={danger ? "danger" : "main"} disabled={busy || (!!type && typed !== type)}>{confirm}</button>
        </div>
      </form>
    </dialog>
  );
}

/** A command of the console's user, to copy. */
export function Command({ children }: { children: string }) {
  const [copied, setCopied] = useState(false);
  const copy = async () => {
    try { await navigator.clipboard.writeText(children); setCopied(true); } catch { /* the text can be selected */ }
  };
  return <span class="command"><code>{children}</code>{navigator.clipboard && <button type="button" onClick={copy}>{copied ? "Copied" : "Copy"}<span class="sr"> {children}</span></button>}</span>;
}

/** A field for `typed`. One of the type "number" drops the comma of 12,50 in some browsers. */
export function AmountInput({ value, set, label }: { value: string; set: (text: string) => void; label?: string }) {
  const wrong = value !== "" && typed(value) === undefined;
  return <Fragment><input inputMode="decimal" aria-label={label} aria-invalid={wrong} value={value} onInput={(e) => set(e.currentTarget.value)} />{wrong && <small role="alert"> Write it as 1250.50</small>}</Fragment>;
}
