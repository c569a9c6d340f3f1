// Is it healthy, who leads, what changed? It changes nothing: it shows the command to copy.
import { h } from "preact";
import { useState } from "preact/hooks";
import { useGet, type Resource } from "./api";
import { clock, day, exact, num, plural } from "./format";
import { Answer, Command, Panel, Problem, Scroll, useCan, Waiting, When } from "./parts";
import { entry, sentence, summary } from "./events";
import { useNames } from "./verdict";

export function System() {
  const admin = useCan("admin"), cluster = useGet<any>(admin ? "v1/cluster" : null);
  const events = useGet<any>("v1/events?format=json&after=recent&limit=100"), names = useNames();
  const c = cluster.data, healthy = c?.nodes.filter((n: any) => n.healthy).length;
  const evening = new Date();
  evening.setUTCHours(-6, 0, 0, 0);
  const since = evening.toISOString();
  // A new champion is an event of its family, and one of each of the two models.
  const happened: any[] | undefined = events.data?.data.filter((e: any) => e.type !== "registry.status_changed" || ![e.data.status, e.data.previousStatus].includes("champion"));
  const recent = happened?.filter((e) => e.timestamp >= since);
  const cutOff = events.data?.data.length >= 100 && events.data.data.every((e: any) => e.timestamp >= since);
  const news = recent && <span>{cutOff ? "In the last 100 events" : "Since yesterday, 18:00 UTC"}: <span class="ink">{summary(recent, names) || "no new champion, ended experiment, warning or trained model"}.</span></span>;
  const nodes = admin ? <Panel title="Nodes" of={cluster}>{(d) => <Nodes cluster={d} />}</Panel> : <p class="quiet">All changes with what was there before, nodes and webhooks: this needs admin.</p>;
  const ill = c && healthy < c.nodes.length; // then it comes first
  return (
    <div>
      {!c && (cluster.error || !admin) ? <Answer sub={news}>{!recent || admin ? "What changed" : `${cutOff ? "At least " : ""}${recent.length ? plural(recent.length, "change") : "No changes"} since yesterday`}</Answer> : !c ? <Waiting rows={2} /> :
        <Answer sub={news}>
          {c.leader ? `${c.leader} leads` : "No node leads, so changes wait"}, {healthy === c.nodes.length ? (healthy === 1 ? "and it is healthy" : `all ${healthy} nodes are healthy`) : `${healthy} of ${c.nodes.length} nodes are healthy`}
        </Answer>}
      {ill && nodes}
      <Changes events={events} happened={happened ?? []} names={names} since={since} />
      {!ill && nodes}
      {c && <section><h2>Load <small>of each node</small></h2><Load nodes={c.nodes.filter((n: any) => n.load)} /></section>}
      <Jobs />
      <Webhooks />
    </div>
  );
}

function Nodes({ cluster }: { cluster: any }) {
  const other = cluster.leader && cluster.nodes.find((n: any) => n.role === "voter" && n.healthy);
  return (
    <Scroll label="Nodes">
      <table>
        <thead><tr><th scope="col">Node</th><th scope="col">Role</th><th scope="col">State</th><th scope="col" class="n">Behind by</th><th scope="col" class="n wide">Heard the leader</th><th scope="col" class="wide">Version</th><th scope="col" class="wide">Certificates end</th></tr></thead>
        <tbody>{cluster.nodes.map((n: any) => (
          <tr><th scope="row">{n.id}</th><td>{n.role === "nonvoter" ? "without a vote" : n.role}</td>
            <td>{n.healthy ? "healthy" : <span class="critical"><i aria-hidden="true">◆</i> {n.problem ?? "not healthy"}</span>}</td>
            <td class="n">{n.appliedIndex == null ? "–" : num(Math.max(0, cluster.appliedIndex - n.appliedIndex))}</td>
            <td class="n wide">{n.role === "leader" ? "" : n.lastContactMs == null || n.lastContactMs < 0 ? "never" : `${num(n.lastContactMs)}\u202fms ago`}</td>
            <td class="wide quiet">{n.version ?? ""}</td><td class="wide quiet">{(n.certificates ?? []).map((x: any) => `${x.of} ${day(x.expires)} ${new Date(x.expires).getUTCFullYear()}`).join(", ") || "none"}</td></tr>
        ))}</tbody>
      </table>
      {cluster.nodes.some((n: any) => !n.healthy) && <p class="quiet">What is wrong, and what to do: <Command>praetor doctor</Command></p>}
      {other && <p class="quiet">To have another node lead: <Command>{`praetor cluster transfer ${other.id}`}</Command></p>}
    </Scroll>
  );
}

const gigabytes = (bytes: number): string => `${(bytes / 1e9).toFixed(bytes < 1e10 ? 1 : 0)}\u202fGB`;
const rate = (n: number, seconds: number): string => { const r = seconds > 0 ? n / seconds : 0; return r < 10 ? r.toFixed(1) : num(r); };

/** How busy the nodes are, and how much room they have. */
function Load({ nodes }: { nodes: any[] }) {
  if (!nodes.length) return <p class="quiet">No node says.</p>;
  return (
    <Scroll label="Load">
      <table>
        <thead><tr><th scope="col">Node</th><th scope="col" class="n">Requests a second</th><th scope="col" class="n">Scores a second</th><th scope="col" class="n">99{"\u202f"}% of scores within</th><th scope="col" class="n">Free disk</th><th scope="col" class="n">Changes of the leader</th><th scope="col" class="n wide">Figures of the last</th></tr></thead>
        <tbody>{nodes.map(({ id, load: l }: any) => {
          const low = l.diskBytes > 0 && l.diskFreeBytes < 0.1 * l.diskBytes;
          return (
            <tr><th scope="row">{id}</th><td class="n">{rate(l.requests, l.seconds)}</td><td class="n">{rate(l.scores, l.seconds)}</td><td class="n">{l.scoreP99Ms == null ? "–" : `${l.scoreP99Ms.toPrecision(2)}\u202fms`}</td>
              <td class="n">{low && <span class="warning"><i aria-hidden="true">▲</i> little: </span>}{gigabytes(l.diskFreeBytes)} of {gigabytes(l.diskBytes)}</td><td class="n">{num(l.leaderChanges)}</td><td class="n wide quiet">{num(l.seconds)}{"\u202f"}s</td></tr>
          );
        })}</tbody>
      </table>
    </Scroll>
  );
}

interface Entry { at: string; id: string; text: string; who: string; link?: string; change?: { before: any; after: any }; times?: number }

/** One timeline of what happened and of what somebody changed. */
function Changes({ events, happened, names, since }: { events: Resource<any>; happened: any[]; names: Map<string, string>; since: string }) {
  const admin = useCan("admin");
  const audit = useGet<any>(admin ? "v1/audit-logs?limit=100" : null);
  const [open, setOpen] = useState("");
  if (!events.data && !audit.data) return events.error ? <Problem error={events.error} again={events.again} /> : <Waiting />;
  const entries = merge(timeline(happened, audit.data?.logs ?? [], names));
  const recent = entries.filter((e) => e.at >= since).reduce((n, e) => n + e.times!, 0);
  return (
    <section>
      <h2>What changed <small>{recent ? `${audit.data?.logs.length >= 100 || events.data?.data.length >= 100 ? "at least " : ""}${plural(recent, "change")} since yesterday, 18:00 UTC` : "nothing since yesterday, 18:00 UTC"}</small></h2>
      {audit.error && <Problem error={audit.error} again={audit.again} />}
      <ol class="timeline">
        {entries.slice(0, 100).map((e, i) => (
          <li>
            {(!i || day(entries[i - 1].at) !== day(e.at)) && <h3>{day(e.at)}</h3>}
            <div>
              <time dateTime={e.at} title={exact(e.at)}>{clock(e.at)}</time>
              <span>{e.link ? <a href={e.link}>{e.text}</a> : e.text}{e.times! > 1 && `, ${e.times} times that day`}{e.who && <small> by {e.who}</small>}</span>
              {e.change && <button type="button" class="link" aria-expanded={open === e.id} onClick={() => setOpen(open === e.id ? "" : e.id)}>what changed<span class="sr">: {e.text}</span></button>}
            </div>
            {open === e.id && <Difference {...e.change!} />}
          </li>
        ))}
      </ol>
    </section>
  );
}

/** Admins see each change with who made it and what was there before, from the audit log; the
 *  events add what happened by itself. Others see the events. */
function timeline(events: any[], audit: any[], names: Map<string, string>): Entry[] {
  const happened = audit.length ? events.filter((e) => /^(alert|webhook)\.|champion_changed|refused/.test(e.type)) : events;
  // The event of a new champion says more than the entry of the same change: it takes over its details.
  const crowned = new Set(happened.filter((e) => e.type === "registry.champion_changed").map((e) => e.timestamp + e.data.modelId));
  const promotions = new Map(audit.filter((a) => a.action === "transition" && crowned.has(a.timestamp + a.entityId)).map((a) => [a.timestamp + a.entityId, { before: a.before, after: a.after }]));
  const link = (type: string, id?: string) => (!id ? undefined : type === "model" ? `#/models/${id}` : type === "experiment" ? `#/tests/${id}` : undefined);
  return [
    ...happened.map((e): Entry => ({
      at: e.timestamp, id: e.id, text: sentence(e.type, e.data, names), who: e.data.actor ?? e.data.snoozedBy ?? "", change: e.type === "registry.champion_changed" ? promotions.get(e.timestamp + e.data.modelId) : undefined,
      link: e.type.endsWith(".deleted") ? undefined : link("model", e.data.modelId) ?? link("experiment", e.data.experimentId),
    })),
    ...audit.filter((a) => a.entityType !== "alert" && a.action !== "displace" && !promotions.has(a.timestamp + a.entityId)).map((a): Entry => ({
      at: a.timestamp, id: a.id, text: entry(a), who: a.actor, change: a.before || a.after ? { before: a.before, after: a.after } : undefined,
      link: a.action === "delete" ? undefined : link(({ algorithmModel: "model", experiment: "experiment", optimization: "experiment" } as any)[a.entityType] ?? "", a.entityId),
    })),
  ].sort((a, b) => b.at.localeCompare(a.at));
}

/** What happened again and again on a day is one entry, the newest. */
function merge(entries: Entry[]): Entry[] {
  const seen = new Map<string, Entry>();
  for (const e of entries) {
    const same = [day(e.at), e.text, e.who].join("\n"), first = seen.get(same);
    if (first) first.times!++;
    else seen.set(same, { ...e, times: 1 });
  }
  return [...seen.values()];
}

const shown = (v: unknown): string => (v === undefined ? "–" : typeof v === "string" ? v : JSON.stringify(v, null, 1));

function Difference({ before, after }: { before: any; after: any }) {
  const fields = [...new Set([...Object.keys(before ?? {}), ...Object.keys(after ?? {})])].filter((f) => shown(before?.[f]) !== shown(after?.[f]));
  return (
    <Scroll label="What changed"><table class="inner">
      <thead><tr><th scope="col">Field</th><th scope="col">Before</th><th scope="col">After</th></tr></thead>
      <tbody>{fields.map((f) => <tr><th scope="row">{f}</th><td><pre>{shown(before?.[f])}</pre></td><td><pre>{shown(after?.[f])}</pre></td></tr>)}</tbody>
    </table></Scroll>
  );
}

function Jobs() {
  const jobs = useGet<any>("v1/jobs?limit=100");
  const shownJobs = (jobs.data?.data ?? []).filter((j: any) => j.status !== "succeeded").slice(0, 20);
  return (
    <Panel title="Jobs" note="running, failed or cancelled" of={jobs}>
      {() => !shownJobs.length ? <p class="quiet">None among the latest trainings of models.</p> : <Scroll label="Jobs"><table>
        <thead><tr><th scope="col">Model</th><th scope="col">State</th><th scope="col">Why</th><th scope="col">Started</th></tr></thead>
        <tbody>{shownJobs.map((j: any) => <tr><th scope="row"><a href={`#/models/${j.modelId}`}>{j.modelId}</a></th><td>{j.status}{j.status === "running" && ` ${Math.round(j.progress * 100)}\u202f%`}</td><td>{j.error?.message ?? ""}</td><td class="quiet"><When at={j.createdAt} /></td></tr>)}</tbody>
      </table></Scroll>}
    </Panel>
  );
}

function Webhooks() {
  const admin = useCan("admin");
  const hooks = useGet<any>(admin ? "v1/webhooks" : null);
  if (!admin) return null;
  return (
    <Panel title="Webhooks" note="that fail or are disabled" of={hooks}>
      {(d) => {
        const failing = d.data.filter((w: any) => !w.enabled || w.delivery.consecutiveFailures);
        return !failing.length ? <p class="quiet">{d.data.length ? "None fails." : "There are none."}</p> : <Scroll label="Webhooks"><table>
          <thead><tr><th scope="col">To</th><th scope="col">State</th><th scope="col" class="n">Waiting</th><th scope="col">To look at it</th></tr></thead>
          <tbody>{failing.map((w: any) => <tr><th scope="row">{w.url}</th><td>{w.enabled ? `fails: ${w.delivery.lastFailure?.reason ?? `status ${w.delivery.lastFailure?.status}`}` : `disabled${w.disabledReason ? `, ${w.disabledReason}` : ""}`}</td><td class="n">{num(w.delivery.pending)}</td><td><Command>{`praetor webhooks test ${w.id}`}</Command></td></tr>)}</tbody>
        </table></Scroll>;
      }}
    </Panel>
  );
}
