// The text beside a step in the diagram.

const MESSAGE_FAULTS = { deliver: "", drop: "LOST ", duplicate: "DUPLICATED " };

/** A step as { who, what, note }. */
export function headline(run, row) {
  const { kind, action, subject } = run.steps[row - 1];
  const { lane, label, note } = run.diagram.events[row - 1];
  const request = kind === "request" && run.diagram.arrows.find(({ ends }) => ends === row);
  if (request) {
    const [from, to] = [request.from, request.to].map((at) => run.nodes[at]);
    return { who: from, what: subject.slice(`${from} -> ${to}: `.length), note };
  }
  if (!(kind in MESSAGE_FAULTS)) return { who: run.nodes[lane] ?? "", what: label, note };
  const what = MESSAGE_FAULTS[kind] + subject.slice(`${action.from} -> ${action.to}: `.length);
  return { who: `${action.from} → ${action.to}`, what, note };
}
