import { h, render } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { actIn, ahead, call, changed, follow, session, signIn, useChanges, useGet } from "./api";
import { clock } from "./format";
import { Answer, Identity, Panel, Problem, useRows, Waiting, type Me } from "./parts";
import { sinceYesterday, Today, week } from "./today";
import { Models } from "./models";
import { Model } from "./model";
import { Tests } from "./tests";
import { isOptimization, Test } from "./test";
import { leaveSandbox } from "./crowd";
import { Customers } from "./customer";
import { Play } from "./play";
import { System } from "./system";

const pages = [["today", "Today"], ["models", "Models"], ["tests", "Tests"], ["customers", "Customers"], ["play", "Play"], ["system", "System"]];

/** #/models/model_1 → ["models", "model_1"] */
const route = (): string[] => {
  const parts = location.hash.replace(/^#\/?/, "").split("/").filter(Boolean);
  return (parts.length ? parts : ["today"]).map((p) => { try { return decodeURIComponent(p); } catch { return p; } });
};

/** The key of a link, until the person says whether to sign in with it. */
let offered = "";

/**
 * A link of `praetor serve --dev` has the key. It must not stay in the address, nor in the history.
 * Anybody can make such a link, into a tenant of his own: it signs in by itself only on the person's
 * own machine, and only where nobody is signed in.
 */
function takeKey(): void {
  const found = /^#key=([^&/]+)$/.exec(location.hash);
  if (!found) return;
  history.replaceState(null, "", location.pathname + location.search + "#/today");
  const key = decodeURIComponent(found[1]);
  if (key === session.key) return;
  if (!session.key && /^(localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname)) {
    signIn(key);
    return;
  }
  offered = key;
  changed();
}

/** Asks before a link's key takes the place of another, or of none. */
function Offer() {
  const [who, setWho] = useState<Me>();
  const [error, setError] = useState<Error>();
  useEffect(() => { call<Me>("GET", "v1/me", undefined, offered).then(setWho, setError); }, []);
  const answer = (yes: boolean) => {
    const key = offered;
    offered = "";
    if (yes) signIn(key);
    else changed();
  };
  return (
    <main class="sign-in">
      <h1>{who ? `Sign in to ${who.tenantName ?? "all tenants"} as ${who.role}?` : "A link wants to sign you in"}</h1>
      <p>The link that you opened has a key in it. Whoever made the link can see what you do with it. Go on only if you expected it.</p>
      {error && <Problem error={error} />}
      <p>{who && <button type="button" onClick={() => answer(true)}>Sign in</button>} <button type="button" class="main" onClick={() => answer(false)}>Do not sign in</button></p>
    </main>
  );
}

function SignIn() {
  const [key, setKey] = useState("");
  const [error, setError] = useState<Error>();
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current!.focus(), []);
  const submit = async (e: Event) => {
    e.preventDefault();
    try {
      await call("GET", "v1/me", undefined, key.trim());
      signIn(key.trim());
    } catch (problem) {
      setError(problem as Error);
    }
  };
  return (
    <main class="sign-in">
      <h1>praetor</h1>
      <p>{session.refused ? "Your key does not hold any more: it is unknown, expired or revoked. Sign in with another; you come back to the same page." : "Sign in with an API key of your tenant. A viewer's key is enough to look."}</p>
      <form onSubmit={submit}>
        <label>API key<input type="password" autocomplete="off" ref={field} required placeholder="prk_…" value={key} onInput={(e) => setKey(e.currentTarget.value)} /></label>
        {error && <Problem error={error} />}
        <button type="submit" class="main">Sign in</button>
      </form>
      <p class="quiet">The key stays in this tab and is forgotten with it. <code>praetor keys create</code> makes one.</p>
    </main>
  );
}

/** An operator's key belongs to no tenant, so one is chosen first. */
function Tenants() {
  const tenants = useGet<any[]>("+v1/tenants");
  const list = useRows(tenants.data ?? [], (t) => `${t.name} ${t.id}`, "a tenant");
  return (
    <div>
      <Answer sub="You are an operator: everything in the tenant that you choose is open to you, as to its admins.">Which tenant do you want to see?</Answer>
      <Panel of={tenants}>{() => <div>
        {list.filter}
        {tenants.data!.length ? <ul class="choice">{list.rows.map((t) => <li><button type="button" class="link" onClick={() => actIn(t.id)}>{t.name}</button> <small>{t.id}</small></li>)}</ul> : <p class="quiet">There is none yet: <code>praetor tenants create</code> makes one.</p>}
        {list.more}
      </div>}</Panel>
    </div>
  );
}

function App() {
  useChanges();
  const [path, setPath] = useState(route);
  const main = useRef<HTMLElement>(null);
  const me = useGet<Me>(session.key ? "v1/me" : null);
  useEffect(() => {
    const go = () => {
      takeKey();
      setPath(route());
      window.scrollTo(0, 0);
      main.current?.focus({ preventScroll: true });
    };
    addEventListener("hashchange", go);
    takeKey(); // the address may have changed since the first drawing
    setPath(route());
    return () => removeEventListener("hashchange", go);
  }, []);
  const who = me.data;
  const looks = who?.tenantId && who.role !== "service";
  useEffect(() => (looks ? follow() : undefined), [looks]);
  const page = pages.find(([id]) => id === path[0]) ?? pages[0];
  const name = useGet<{ name: string }>(looks ? subject(path) : null).data?.name;
  useEffect(() => { document.title = [name, page[1], "praetor"].filter(Boolean).join(" · "); }, [name, page]);
  if (offered) return <Offer key={offered} />;
  if (!session.key) return <SignIn />;
  return (
    <Identity.Provider value={who ?? null}>
      <a class="skip" href="#main" onClick={(e) => { e.preventDefault(); main.current?.focus(); }}>To the content</a>
      <nav aria-label="Pages">
        <strong>praetor</strong>
        <div class="pages">{pages.map(([id, name]) => <a href={`#/${id}`} aria-current={id === page[0] ? "page" : undefined}>{name}</a>)}</div>
        <span class="who">{who && <span>{who.tenantName ?? "No tenant"}{who.sandbox ? ", a sandbox" : ""}, as {who.role}</span>}
          {session.tenant && <button type="button" class="plain" onClick={() => actIn("")}>Other tenant</button>}
          <button type="button" class="plain" onClick={() => { leaveSandbox(); signIn(""); }}>Sign out</button></span>
      </nav>
      {session.lost > 0 && <p class="banner" role="status">The node does not answer since {clock(new Date(session.lost).toISOString())} UTC. The page shows what it knew, and goes on by itself.</p>}
      {session.stale && <p class="banner" role="status">No leader: figures may be old, changes wait.</p>}
      <main id="main" ref={main} tabIndex={-1}>
        {me.error && !who ? <Problem error={me.error} again={me.again} /> : !who ? <Waiting /> : looks ? view(path) : who.tenantId
          ? <Answer sub="Keys with the role service are for applications: they may ask for scores and record answers. A viewer's key is enough to look.">This key cannot look at anything</Answer> : <Tenants />}
      </main>
    </Identity.Provider>
  );
}

/** The model or test that a page is about. Its page reads the same path, so it is asked for once. */
function subject([page, id]: string[]): string | null {
  if (!id || (page !== "models" && page !== "tests")) return null;
  return `${page === "models" ? "v1/algorithm-models" : isOptimization(id) ? "v2/optimizations" : "v1/experiments"}/${encodeURIComponent(id)}`;
}

function view([page, id]: string[]) {
  switch (page) {
    case "models": return id ? <Model key={id} id={id} /> : <Models />;
    case "tests": return id ? <Test key={id} id={id} /> : <Tests />;
    case "customers": return <Customers key={id} id={id} />;
    case "play": return <Play view={id} />;
    case "system": return <System />;
    default: return <Today />;
  }
}

takeKey();
// The first figures need not wait for who asks. An operator's key, which has no tenant, is none of these.
if (session.key) await ahead("v1/me", ...(route()[0] === "today" && session.key.startsWith("prk_") ? [week, sinceYesterday] : []));
render(<App />, document.body);
