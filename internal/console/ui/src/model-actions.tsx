// What can be done to a model, and what follows for its customers.
import { h } from "preact";
import { useState } from "preact/hooks";
import { ApiError, call, refresh, useGet, useGets } from "./api";
import { auc, days, field, num, pct, plural } from "./format";
import { useLastTest } from "./last-test";
import { stopped } from "./models";
import { Act, Dialog, Problem } from "./parts";
import { plainly } from "./refusals";
import { actsAsChampion, against, beforeChange, conclusion, latest, openTest, resultsOf, takesPart, useNames } from "./verdict";

const trained = (type: string): boolean => type !== "external_endpoint";

export function Actions({ model, loses }: { model: any; loses: boolean }) {
  const [asked, setAsked] = useState("");
  const [undo, setUndo] = useState<Replaced>();
  const [error, setError] = useState<Error>();
  const path = `v1/algorithm-models/${model.id}`;
  const close = () => setAsked("");
  const resume = async () => {
    setError(undefined);
    try { await call("PUT", path, { status: "active" }); refresh(); } catch (e) { setError(e as Error); }
  };
  const paused = model.status === "paused";
  const tests = useGet<any[]>("+v1/experiments").data, champion = actsAsChampion(model, tests);
  const test = tests?.find((e) => e.status === "active" && takesPart(e, model.id));
  const spoils = test && <p>It takes part in “{test.name}”, so this spoils the test.</p>;
  return (
    <div class="actions">
      {model.registryStatus !== "champion" && <Act needs="admin" kind={loses ? "" : "main"} onClick={() => setAsked("promote")}>Make champion</Act>}
      {undo && model.registryStatus === "champion" && <Act needs="admin" onClick={() => setAsked("undo")}>Undo</Act>}
      {trained(model.modelType) && <Train path={path} model={model} />}
      {paused ? <Act needs="editor" onClick={resume}>Resume</Act> : model.status !== "archived" && <Act needs="editor" onClick={() => setAsked("pause")}>Pause</Act>}
      {trained(model.modelType) && model.modelType !== "scorecard" && <Act needs="editor" onClick={() => setAsked("reset")}>Reset learning</Act>}
      <Act needs="editor" onClick={() => setAsked("delete")}>Delete</Act>
      {error && <Problem error={error} />}
      {asked === "promote" && <Promote model={model} close={close} done={setUndo} />}
      {asked === "undo" && undo && <Undo before={undo} family={model.family} close={close} done={() => setUndo(undefined)} />}
      {asked === "pause" && (
        <Dialog title={`Pause ${model.name}?`} confirm={`Pause ${model.name}`} close={close} run={() => call("PUT", path, { status: "paused" })}>
          <p>{champion ? <span>It is the champion of <em>{model.family}</em>. Until somebody resumes it, requests to the family get an error and no score.</span> : "Requests that name it get an error and no score, until somebody resumes it."}</p>
          {spoils}
        </Dialog>
      )}
      {asked === "reset" && (
        <Dialog title={`Have ${model.name} forget what it learned?`} confirm="Forget everything" danger type={model.key} close={close} run={() => call("POST", path + "/reset-learning")}>
          <p>It scores customers as if it had never seen an answer. What it knows now is stored as a version, which can be restored.</p>
          {spoils}
        </Dialog>
      )}
      {asked === "delete" && (
        <Dialog title={`Delete ${model.name}?`} confirm="Delete the model" danger leaves type={model.key} close={close} run={async () => { await call("DELETE", path); location.hash = "#/models"; }}>
          <p>The model and its versions are gone for good. {model.registryStatus === "champion" && <span>It is the champion: requests to <em>{model.family}</em> will get an error.</span>}</p>
        </Dialog>
      )}
    </div>
  );
}

const underWay = (job: any): boolean => ["queued", "running"].includes(job?.status);

/** Starts a training and shows how far it is. */
function Train({ path, model }: { path: string; model: any }) {
  const [job, setJob] = useState<any>();
  const [error, setError] = useState<Error>();
  const start = async () => {
    setError(undefined);
    try {
      let now = await call("POST", path + "/train?async=true");
      for (setJob(now); underWay(now); setJob(now)) {
        await new Promise((next) => setTimeout(next, 500));
        now = await call("GET", `v1/jobs/${now.jobId}`);
      }
    } catch (e) {
      setJob(undefined);
      setError(e as Error);
    }
    refresh();
  };
  const cancel = async () => { try { await call("DELETE", `v1/jobs/${job.jobId}`); } catch (e) { setError(e as Error); } };
  return (
    <span class="act">
      {underWay(job) ? <span class="act"><progress aria-label={`Training of ${model.name}`} max="1" value={job.progress} /><Act needs="editor" onClick={cancel}>Cancel the training</Act></span> : <Act needs="editor" onClick={start}>Train</Act>}
      {job && !underWay(job) && <small role="status">{job.status === "succeeded" ? `trained${job.metrics?.auc == null ? "" : `, AUC ${auc(job.metrics.auc)}`}` : plainly(job.error?.message ?? job.status)}</small>}
      {error && <Problem error={error} />}
    </span>
  );
}

const signal = (name: string): string => ({ auc: "AUC, relative drop", errorRate: "errors", logLoss: "log-loss, relative rise", calibration: "miscalibration" })[name] ?? `${field(name.replace(/^psi\./, ""))} has moved (PSI)`;

/** A former champion, and the id of the model that took its place. */
export interface Replaced { id: string; name: string; by: string }

/** Gives a family the champion back that it had before. */
export function Undo({ before, family, close, done }: { before: Replaced; family: string; close: () => void; done: () => void }) {
  const run = async () => {
    // The API takes no expected champion, so a promotion between these two calls is still replaced.
    const { champion } = await call("GET", `v1/families/${encodeURIComponent(family)}`);
    if (champion?.modelId !== before.by) {
      refresh();
      throw new Error(`Nothing was undone: ${champion ? `${champion.name} has become the champion` : "the family has lost its champion"} since your change.`);
    }
    await call("POST", `v1/models/${before.id}/registry`, { status: "champion", bypassRollbackGuard: true });
    done();
  };
  return (
    <Dialog title={`Make ${before.name} the champion again?`} confirm={`Make ${before.name} the champion`} close={close} run={run}>
      <p>All of <em>{family}</em> get it again. A test that ended with the change stays ended. If you have paused it since, resume it first: a paused champion refuses all requests.</p>
    </Dialog>
  );
}

/** Both models over the same days, and what the rollback guard says. */
export function Promote({ model, close, done }: { model: any; close: () => void; done: (before: Replaced | undefined) => void }) {
  const family = useGet<any>(`v1/families/${encodeURIComponent(model.family)}`);
  const champion = family.data?.champion, tests = useGet<any[]>("+v1/experiments").data ?? [];
  // A family without a champion has had that of its last test.
  const last = latest(tests.filter((e) => takesPart(e, model.id) && (!champion || takesPart(e, champion.modelId))));
  const open = openTest(model.family, tests), replaced = champion?.modelId ?? (open ?? last)?.championModelId;
  const before = replaced !== model.id && family.data?.members.find((m: any) => m.modelId === replaced);
  const now = useGet<any>(`v1/algorithm-models/${model.id}`).data, idle = now && stopped(now);
  const results = useGet<any>(family.data && last ? resultsOf(last.id) : null).data;
  // A loss counts whoever won. A win counts only in a test with the champion.
  const own = useLastTest(model), shown = [...new Set([own.loss && own.test, last].filter(Boolean))];
  const doubt = own.loss || (results && objection(last, results, model.id).replace("its last test", last === own.test ? "$&" : "an earlier test"));
  const [breaches, setBreaches] = useState<any[]>();
  const run = async () => {
    const set = (status: string) => call("POST", `v1/models/${model.id}/registry`, { status, ...(breaches && { bypassRollbackGuard: true }) });
    try {
      if (model.registryStatus === "archived") await set("draft");
      if (model.registryStatus !== "challenger") await set("challenger");
    } catch (e) {
      // A first attempt that the guard refused has made it a challenger already.
      if (!breaches) throw e;
    }
    try {
      await set("champion");
    } catch (e) {
      if (e instanceof ApiError && e.body?.rollbackGuardBreaches) setBreaches(e.body.rollbackGuardBreaches);
      throw e;
    }
    done(champion && { id: champion.modelId, name: champion.name, by: model.id });
  };
  return (
    <Dialog title={`Make ${model.name} the champion?`} confirm={breaches ? "Make it the champion all the same" : `Make ${model.name} the champion`} danger={!!(breaches || idle)} close={close} run={run}>
      {doubt && <p><strong>{model.name} {doubt}.</strong></p>}
      <p>From now on all of <em>{model.family}</em> get it. {champion ? `${champion.name} becomes a challenger, and a test with it as the champion ends. You can make it the champion again.` : open && before ? `The test “${open.name}” ends. Its champion is ${before.name}.` : "The family has no champion now."}</p>
      <p>That holds for requests to the family. If your application asks a model by its name, it still gets that model.</p>
      {idle && <p><strong>{model.name} is {idle}.</strong> While it is, requests to the family would get an error and no score.</p>}
      <Compare models={[...(before ? [{ id: before.modelId, name: before.name }] : []), model]} />
      <p class="quiet">Impressions do not count here, so a model that gets fewer noes can look better and sell less. Only a test compares models.</p>
      {family.data && shown.map((test) => <Tested key={test.id} test={test} />)}
      {breaches && <ul>{breaches.map((b) => <li>{signal(b.signal)}: {b.value.toFixed(2)}, the limit is {b.threshold.toFixed(2)}</li>)}</ul>}
    </Dialog>
  );
}

/** What a test says against promoting a model. Its verdict may be about another one. */
function objection(test: any, results: any, modelId: string): string {
  const winner = conclusion(test, results, new Map()).winner;
  const unfair = results.variants.some((v: any) => v.sharedLearning && v.modelId !== modelId);
  return against(test, results, modelId) || (winner && winner.modelId !== modelId ? "is not the winner of its test" : unfair ? "was compared with a bandit in a test that may be unfair to the bandit" : "");
}

/** The verdict of a test. The share of yes alone misses values and late answers. */
export function Tested({ test }: { test: any }) {
  const results = useGet<any>(resultsOf(test.id)).data, names = useNames(); // a challenger may be of another family
  if (!results) return null;
  const verdict = conclusion(test, results, names);
  return <p class="why">From the test “<a href={`#/tests/${test.id}`}>{test.name}</a>”: <strong>{verdict.answer}.</strong> {verdict.text} {beforeChange(results, names)}</p>;
}

const monitoring = (id: string, span: number) => `v1/algorithm-models/${id}/monitoring?days=${span}`;

/** Days before a model's first answer are left out: they may have been better or worse for all. */
function Compare({ models }: { models: { id: string; name: string }[] }) {
  const ages = useGets(models.map((m) => monitoring(m.id, 14))).flatMap((r) => r.data?.days.filter((d: any) => d.responses).slice(-1) ?? []).map((d) => days(d.date));
  const span = new Set(ages).size > 1 ? Math.max(Math.min(...ages), 0) + 1 : 14;
  return (
    <table>
      <thead><tr><th scope="col">Last {plural(span, "day")}</th><th scope="col" class="n">Answers</th><th scope="col" class="n">Yes among answers</th><th scope="col" class="n">AUC</th></tr></thead>
      <tbody>{models.map((m) => <Compared key={m.id} {...m} span={span} />)}</tbody>
    </table>
  );
}

function Compared({ id, name, span }: { id: string; name: string; span: number }) {
  const total = useGet<any>(monitoring(id, span)).data?.total;
  return <tr><th scope="row">{name}</th><td class="n">{total ? num(total.responses) : "–"}</td><td class="n">{pct(total?.rate)}</td><td class="n">{auc(total?.auc)}</td></tr>;
}
