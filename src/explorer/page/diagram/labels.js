// The text beside a step in the diagram.

import { annotationsOf } from "quorate/diagram/annotations";
import { tickNote } from "quorate/diagram/leases";

const MESSAGE_FAULTS = { deliver: "", drop: "LOST ", duplicate: "DUPLICATED " };

/** A step as { who, what, note }. `isReply` is for a reply that stands below its request. */
export function headline(run, row, isReply = false) {
  if (row === 0) return { who: "", what: "start", note: "" };
  const { kind, action, subject } = run.steps[row - 1];
  const { lane, label, note } = run.diagram.events[row - 1];
  if (kind === "tick") return { who: "", what: label, note: tickNote(run, row, note) };
  const forgers = annotationsOf(run).forgers[row]?.map((at) => run.nodes[at]);
  if (forgers) return { who: `${forgers.join(", ") || "a Byzantine node"} → ${run.nodes[lane]}`, what: label, note };
  const request = kind === "request" && run.diagram.arrows.find(({ ends }) => ends === row);
  if (request) {
    const [from, to] = [request.from, request.to].map((at) => run.nodes[at]);
    return { who: from, what: subject.slice(`${from} -> ${to}: `.length), note };
  }
  if (!(kind in MESSAGE_FAULTS)) return { who: run.nodes[lane] ?? "", what: label, note };
  const what = MESSAGE_FAULTS[kind] + subject.slice(`${action.from} -> ${action.to}: `.length);
  return { who: isReply ? `↳ to ${action.to}` : `${action.from} → ${action.to}`, what, note };
}

/** The tags of a row, as [tone, text]. */
export function tagsOf(run, row, cause) {
  const flags = run.diagram.flags.filter((flag) => flag.row === row);
  const flag = flags.find((one) => one.property === run.goal?.property) ?? flags.find((one) => !one.witness)
    ?? (row > 0 && flags[0]);
  return [
    cause?.diverges === row && ["warn", cause.is_change ? "base differs" : "deviation"],
    cause?.unavoidable === row && ["warn", "unavoidable"],
    run.diagram.loop_to === row - 1 && ["warn", "loop starts"],
    row === run.steps.length && run.diagram.loop_to !== null && ["warn", `↻ back to step ${run.diagram.loop_to + 1}`],
    row === run.steps.length && ["loop", "stop"].includes(run.ending?.kind) && flag?.property !== run.goal.property
      && ["bad", `✗ ${run.goal.property}`],
    row === run.steps.length && run.ending?.kind === "stop" && ["bad", "may stay so forever"],
    row === run.explanation?.trapped_at && ["bad", `✗ ${run.goal.property}`],
    row === run.steps.length && run.explanation?.after_sequel && ["warn", "standstill"],
    flag && (flag.witness ? ["good", `★ ${flag.property}`] : ["bad", `✗ ${flag.property}`]),
  ].filter(Boolean);
}
