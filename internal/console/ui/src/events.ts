// What happened, in sentences.
import { auc, day, list, num, plural } from "./format";

const words = (name: string): string => name.replace(/([a-z])([A-Z])/g, "$1 $2").replaceAll("_", " ").toLowerCase();

/** An event of the API as a sentence. Types of later releases are shown by their name. Some events
 *  have no names, only the ids and keys of models; names has those that still exist. */
export function sentence(type: string, d: any, names: Map<string, string>): string {
  const model = d.modelName ?? names.get(d.modelId) ?? d.modelKey, before = names.get(d.previousModelId) ?? d.previousModelKey, test = `“${d.experimentName ?? d.experimentKey}”`;
  switch (type) {
    case "registry.champion_changed": return d.modelId ? `${d.family}: the champion is now ${model}${before ? `, before it was ${before}` : ""}` : `${d.family}: no champion any more, before it was ${before}`;
    case "registry.status_changed": return `${model}: ${d.previousStatus}, now ${d.status}`;
    case "model.created": return `${model} was ${d.origin === "import" ? "imported" : "made"}`;
    case "model.trained": return `${model} was trained${d.metrics?.auc != null ? `, AUC ${auc(d.metrics.auc)}` : ""}`;
    case "model.restored": return `${model} went back to version ${d.restoredVersion}`;
    case "model.reset": return `${model} forgot what it had learned`;
    case "model.upgraded": return `${model} was made as the next type of another model`;
    case "model.deleted": return `${model} was deleted`;
    case "experiment.created": return `Test ${test} was made`;
    case "experiment.deleted": return `Test ${test} was deleted`;
    case "experiment.status_changed": return `Test ${test} is now ${d.status}`;
    case "experiment.promoted": return `Test ${test} promoted its winner`;
    case "experiment.promotion_refused": return `Test ${test} could not promote its winner: ${d.reason}`;
    case "alert.opened": return `${model}: ${d.message}`;
    case "alert.snoozed": return d.snoozedUntil ? `${model}: the alert “${d.message}” is snoozed until ${day(d.snoozedUntil)}` : `${model}: the alert “${d.message}” is due again`;
    case "alert.closed": return `${model}: ${d.closedBecause === "idle" ? "an alert ended, as it was paused or archived" : d.closedBecause === "deleted" ? "an alert ended, as it was deleted" : "good again"} (${words(d.rule)})`;
    case "webhook.disabled": return `The webhook to ${d.host} was disabled: ${d.reason}`;
    default: return `${type} ${model ?? d.experimentName ?? ""}`;
  }
}

/** The most important of some events in a sentence: who serves customers, which tests ended, what
 *  needs somebody, what was trained. */
export function summary(events: any[], names: Map<string, string>): string {
  const of = (type: string) => events.filter((e) => e.type === type).map((e) => e.data);
  const last = <T,>(all: any[], by: string): any[] => [...new Map(all.map((d) => [d[by], d])).values()];
  const name = (d: any): string => d.modelName ?? names.get(d.modelId) ?? d.modelKey;
  const some = (all: any[], one: (d: any) => string, what: string, did: string): string => (!all.length ? "" : `${all.length > 2 ? `${num(all.length)} ${what}` : list(all.map(one))} ${did}`);
  const ended = of("experiment.status_changed").filter((d) => d.status === "completed"), trained = last(of("model.trained"), "modelId");
  return [
    some(last(of("registry.champion_changed"), "family").filter((d) => d.modelId), (d) => `${name(d)} in ${d.family}`, "models", "became champion"),
    some(last(of("registry.champion_changed"), "family").filter((d) => !d.modelId), (d) => d.family, "families", "lost the champion"),
    some(ended, (d) => `the test “${d.experimentName}”`, "experiments", "ended"),
    some(last(of("alert.opened").filter((d) => d.severity !== "info"), "modelId"), name, "models", "needed attention"),
    some(trained, name, "models", trained.length > 1 ? "were trained" : "was trained"),
  ].filter(Boolean).join("; ");
}

const entities: Record<string, string> = { algorithmModel: "", experiment: "Test ", apiKey: "API key ", outcomeType: "Outcome type ", webhook: "Webhook ", optimization: "Optimization ", optimizationModel: "Model of ", customer: "Customer ", node: "Node ", tenant: "Tenant " };
const done: Record<string, string> = {
  create: "was made", delete: "was deleted", update: "was changed", import: "was imported", train: "was trained", revoke: "was revoked", erase: "was erased", restore: "went back to an earlier version",
  "reset-learning": "forgot what it had learned", "reset-input": "forgot an input", upgrade: "was upgraded", transition: "has another role", promote: "promoted its winner", complete: "ended", set: "was set", operate: "was operated",
};

/** An entry of the audit log as a sentence. */
export function entry(e: any): string {
  const name = e.entityName || e.entityId, what = (entities[e.entityType] ?? words(e.entityType) + " ") + (/^(experiment|optimization)$/.test(e.entityType) ? `“${name}”` : name);
  if (e.action === "transition") return `${what}: ${e.before?.registryStatus ?? "draft"}, now ${e.after?.registryStatus}`;
  if (e.entityType === "experiment" && e.before?.status && e.after?.status) return `${what} is now ${e.after.status}`;
  if (e.action === "reset-offer" && e.after?.action) {
    const of = e.after.scopeId ? `${e.after.scope} ${e.after.scopeId}` : "all offers";
    return `${what}: learning of ${of} was ${e.after.action === "reset" ? "reset" : e.after.paused ? "paused" : "resumed"}`;
  }
  if (e.action === "update" && e.after) {
    const changed = Object.keys(e.after).filter((k) => k !== "updatedAt" && k !== "version").map(words);
    if (changed.length === 1 && e.after.status) return `${what} is now ${e.after.status}`;
    if (changed.length) return `${what}: ${changed.length > 3 ? plural(changed.length, "setting") : list(changed)} changed`;
  }
  return `${what} ${done[e.action] ?? words(e.action)}`;
}
