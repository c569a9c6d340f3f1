// Are the models good? All of them, by family.
import { h } from "preact";
import { useGet, useGets } from "./api";
import { auc, field, modelType, num, pct, plural } from "./format";
import { beatenChampion, endedTests } from "./last-test";
import { Answer, Marked, Panel, Scroll, useRows, type Mark } from "./parts";
import { actsAsChampion, against, challenges, lostTo, mostResults, resultsOf } from "./verdict";

export const role = (status: string) => (status === "champion" ? <span class="champion"><i aria-hidden="true">★</i> champion</span> : <span class="quiet">{status}</span>);

/** The severity of the worst alert. */
export const worst = (alerts: any[]): any => ["critical", "warning", "info"].map((s) => alerts.find((a) => a.severity === s)).find(Boolean);

/** Why a model gives no scores; empty if it does. */
export const stopped = (m: any): string => (m.fault ? "out of service" : ["paused", "archived"].includes(m.status) ? m.status : "");

const rank = ["champion", "challenger", "draft", "archived"];

export function Models() {
  const monitoring = useGet<any>("v1/monitoring?days=14"), tests = useGet<any[]>("+v1/experiments").data;
  const registry = useGet<any[]>("+v1/families").data;
  const checked = [...(tests ?? []).filter((e) => e.status === "active"), ...endedTests(registry, tests)].slice(0, mostResults), results = useGets(checked.map((e) => resultsOf(e.id)));
  // An active test speaks of its challengers, an ended one of today's champion.
  const read = checked.map((e, i) => ({ e, r: results[i].data, beaten: beatenChampion(e, results[i].data, registry)?.modelId })).filter(({ r }) => r);
  const about = (m: any) => read.filter(({ e, beaten }) => (e.status === "active" ? challenges(e, m.modelId) : beaten === m.modelId));
  const loss = (m: any): string | undefined => about(m).map(({ e, r }) => against(e, r, m.modelId)).find(Boolean);
  const severity = (m: any): Mark | "" => (m.fault || (stopped(m) && actsAsChampion(m, tests)) ? "critical" : m.severity !== "critical" && about(m).some(({ r }) => lostTo(r, m.modelId).length) ? "warning" : m.severity);
  // By family, as the API orders them, and the champion first.
  const models: any[] = [...(monitoring.data?.data ?? [])].sort((a, b) => a.family.localeCompare(b.family) || rank.indexOf(a.registryStatus) - rank.indexOf(b.registryStatus));
  const troubled = models.filter(severity).length;
  const families = new Set(models.map((m) => m.family)).size, champions = models.filter((m) => m.registryStatus === "champion").length;
  const { rows, filter, more } = useRows(models, (m) => `${m.name} ${m.modelKey} ${m.family} ${m.modelType} ${m.registryStatus}`, "a model");
  return (
    <div>
      {monitoring.data && <Answer sub={models.length > 0 && `${plural(families, "family", "families")}, ${champions} with a champion. Figures are of the last 14 days. Impressions do not count here: compare models with a test.${models.some((m) => m.auc != null) ? " AUC says how often a yes had a higher score than a no: 0.50 is chance, 1 is always." : ""}`}>
        {!models.length ? "There are no models yet" : troubled ? `${troubled} of ${plural(models.length, "model")} ${troubled === 1 ? "needs" : "need"} attention` : models.length === 1 ? "No alert is due for the only model" : `No alert is due for the ${num(models.length)} models`}
      </Answer>}
      <Panel of={monitoring} rows={8}>
        {filter}
        {models.length > 0 && <Scroll label="Models">
          <table>
            <thead><tr>
              <th scope="col" class="wide">Family</th><th scope="col">Model</th><th scope="col">Role</th><th scope="col">Needs</th><th scope="col" class="n">Answers</th><th scope="col" class="n">Yes among answers</th>
              <th scope="col" class="n wide">AUC</th><th scope="col" class="wide">Inputs</th><th scope="col" class="wide">Type</th>
            </tr></thead>
            <tbody>{rows.map((m, i) => {
              const same = i > 0 && rows[i - 1].family === m.family;
              return (
                <tr key={m.modelId} class={same ? "same" : ""}>
                  <td class="wide strong">{same ? <span class="sr">{m.family}</span> : m.family}</td>
                  <th scope="row"><a href={`#/models/${m.modelId}`}>{m.name}</a></th>
                  <td>{stopped(m) && stopped(m) !== m.registryStatus ? <span class="quiet">{m.registryStatus}, {stopped(m)}</span> : role(m.registryStatus)}</td>
                  <td>{severity(m) ? <Marked as={severity(m) as Mark} /> : !loss(m) && <span class="quiet">nothing</span>}{loss(m) && <small> {loss(m)}</small>}</td>
                  <td class="n">{num(m.responses)}</td>
                  <td class="n strong">{pct(m.rate)}</td>
                  <td class="n wide">{auc(m.auc)}</td>
                  <td class="wide quiet">{m.drifted.length ? `${field(m.drifted[0])}${m.drifted.length > 1 ? ` and ${m.drifted.length - 1} more` : ""} moved` : m.lastTrainedAt ? "no move seen" : ""}</td>
                  <td class="wide quiet">{modelType(m.modelType)}</td>
                </tr>
              );
            })}</tbody>
          </table>
        </Scroll>}
        {more}
      </Panel>
    </div>
  );
}
