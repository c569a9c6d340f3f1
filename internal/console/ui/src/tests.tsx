// Did the challenger win? Experiments and optimizations in one list.
import { h } from "preact";
import { useGet, useGets } from "./api";
import { plural } from "./format";
import { Answer, Panel, Problem, Scroll, useRows, Waiting, When } from "./parts";
import { conclusion, finding, mostResults, resultsOf, resultsOfOptimization, useNames } from "./verdict";

interface Row { id: string; name: string; kind: string; state: string; running: boolean; at: string; item: any }

export function Tests() {
  const experiments = useGet<any[]>("+v1/experiments");
  const optimizations = useGet<any>("v2/optimizations?limit=100"), withArchived = useGet<any>("v2/optimizations?limit=100&include_archived=true");
  // Two lists, so that archived ones cannot take the place of live ones.
  const listed = new Map<string, any>([withArchived, optimizations].flatMap((l) => l.data?.optimizations ?? []).map((o: any) => [o.id, o]));
  const failed = [optimizations, withArchived].find((l) => l.error);
  // Both or nothing: rows that come later would push the others away from under the pointer.
  const complete = experiments.data && ((optimizations.data && withArchived.data) || failed);
  const rows: Row[] = !complete ? [] : [
    ...(experiments.data ?? []).map((e) => ({ id: e.id, name: e.name, kind: "experiment", state: e.status, running: e.status === "active", at: e.startedAt ?? e.createdAt, item: e })),
    ...[...listed.values()].map((o) => ({ id: o.id, name: o.name, kind: "optimization", state: o.status, running: o.status === "live", at: o.created_at, item: o })),
  ].sort((a, b) => Number(b.running) - Number(a.running) || b.at.localeCompare(a.at));
  const running = rows.filter((r) => r.running).length;
  const list = useRows(rows, (r) => `${r.name} ${r.kind} ${r.state}`, "a test");
  const begun = list.rows.filter((r) => r.kind === "experiment" && r.state !== "draft"), names = useNames();
  const results = useGets(begun.map((r) => resultsOf(r.id)));
  const verdicts = new Map(begun.map((r, i) => [r.id, results[i].data ? conclusion(r.item, results[i].data, names) : results[i].error && { answer: results[i].error!.message, decided: false }]));
  const optimized = list.rows.filter((r) => r.kind === "optimization");
  const lifts = useGets(optimized.slice(0, mostResults).map((r) => resultsOfOptimization(r.id)));
  optimized.forEach((r, i) => { if (!lifts[i] || lifts[i].data || lifts[i].error) verdicts.set(r.id, finding(r.item, lifts[i]?.data)); });
  const known = rows.every((r) => !r.running || verdicts.get(r.id));
  const decided = list.rows.filter((r) => r.running && verdicts.get(r.id)?.decided).length;
  return (
    <div>
      <Answer sub="An experiment compares models, an optimization variants of a page or a mail.">
        {!complete ? "Tests" : !rows.length ? "No tests yet" : !running ? "No test is running" : `${plural(running, "test")} ${running === 1 ? "is" : "are"} running${known ? `, ${decided || "none"} ${decided > 1 ? "are" : "is"} decided` : ""}`}
      </Answer>
      {failed && <Problem error={failed.error!} again={failed.again} />}
      <Panel of={experiments}>
        {list.filter}
        {!complete ? <Waiting /> : rows.length > 0 ? <Scroll label="Tests">
          <table>
            <thead><tr><th scope="col">Test</th><th scope="col">Verdict</th><th scope="col" class="wide">Kind</th><th scope="col">State</th><th scope="col" class="wide">Since</th></tr></thead>
            <tbody>{list.rows.map((r) => (
              <tr key={r.id}>
                <th scope="row"><a href={`#/tests/${r.id}`}>{r.name}</a></th>
                <td>{r.state === "draft" ? <span class="quiet">not started</span> : verdicts.get(r.id)?.answer ?? "…"}</td>
                <td class="wide quiet">{r.kind}</td><td class={r.running ? "" : "quiet"}>{r.state}</td><td class="wide quiet"><When at={r.at} /></td>
              </tr>
            ))}</tbody>
          </table>
        </Scroll> : <p class="quiet">To compare a model with the champion of its family: <code>praetor experiments create</code></p>}
        {list.more}
        {withArchived.data?.total > listed.size && <p class="quiet">Only {listed.size} of {withArchived.data.total} optimizations are listed.</p>}
      </Panel>
    </div>
  );
}
