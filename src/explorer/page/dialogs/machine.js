// The state machine of a node. States are merged by their phase, or by any one field.
// @ts-check

import { useState } from "preact/hooks";
import { cut, html, nameOf, notation, plural } from "quorate/words";
import { useFetched } from "quorate/hooks";
import { source } from "quorate/source";
import { Dialog } from "quorate/dialogs/dialogs";
import { groupWith, nodeAt } from "quorate/fields";

/** @typedef {{ from: string, to: string, events: Set<string>, rows: number[] }} Edge */
/** @typedef {[number, number]} Point */

// In pixels.
const WIDTH = 760;
const HEIGHT = 380;
const BOX = [54, 14];
const BEND = 48;
/** A larger machine is only listed. */
const DRAWN_MAX = 14;
const LISTED_MAX = 200;

/**
 * The steps between different values: those of the run, and those that the server has found.
 * @type {(run: Run, lane: number, machine: Machine | undefined, valueOf: (state: Value | undefined) => string) => Edge[]}
 */
function edgesOf(run, lane, machine, valueOf) {
  /** @type {Map<string, Edge>} */
  const edges = new Map();
  /** @type {(from: string, to: string) => Edge | null} */
  const edge = (from, to) => {
    const key = JSON.stringify([from, to]);
    if (from !== to && !edges.has(key)) edges.set(key, { from, to, events: new Set(), rows: [] });
    return edges.get(key) ?? null;
  };
  run.steps.forEach(({ kind, action }, at) => {
    const taken = edge(valueOf(nodeAt(run, at, lane).state), valueOf(nodeAt(run, at + 1, lane).state));
    taken?.rows.push(at + 1);
    if (!machine) taken?.events.add((run.explanation?.has_internals
      ? run.diagram.events[at].label
      : nameOf(action.message ?? action.timer ?? action.choice)) || kind);
  });
  const values = machine?.states.map(([state]) => valueOf(state)) ?? [];
  machine?.edges.forEach(([from, to, event]) => edge(values[from], values[to])?.events.add(event));
  return [...edges.values()];
}

/** The point where the line from the centre of a box to `toward` leaves it. @type {(centre: Point, toward: Point) => Point} */
function rim([x, y], toward) {
  const [dx, dy] = [toward[0] - x, toward[1] - y];
  const share = Math.min((BOX[0] + 3) / Math.abs(dx), (BOX[1] + 3) / Math.abs(dy));
  return [x + dx * share, y + dy * share];
}

/** @param {{ edge: Edge, from: Point, to: Point, hasReverse: boolean }} props */
function Arc({ edge, from, to, hasReverse }) {
  const [dx, dy] = [to[0] - from[0], to[1] - from[1]];
  // An edge bends towards the centre, away from the states on the rim. Its reverse bends the other way.
  const isInward = dy * (WIDTH / 2 - from[0]) - dx * (HEIGHT / 2 - from[1]) >= 0;
  const bend = (isInward || hasReverse ? BEND : -BEND) / Math.hypot(dx, dy);
  /** @type {Point} */
  const control = [from[0] + dx / 2 + dy * bend, from[1] + dy / 2 - dx * bend];
  const [start, end] = [rim(from, control), rim(to, control)];
  const angle = Math.atan2(end[1] - control[1], end[0] - control[0]) * 180 / Math.PI;
  const [x, y] = [0, 1].map((axis) => 0.36 * start[axis] + 0.48 * control[axis] + 0.16 * end[axis]);
  const [first = "", ...others] = edge.events;
  return html`<g class=${edge.rows.length ? "edge taken" : "edge"}>
    <path d=${`M${start} Q${control} ${end}`} />
    <path class="tip" d="M0 0l-9 -4v8z" transform=${`translate(${end}) rotate(${angle})`} />
    <text x=${x} y=${y + 3}>${cut(first, 20)}${others.length > 0 && ` +${others.length}`}</text>
  </g>`;
}

/** @param {{ values: string[], edges: Edge[], current: string }} props */
function Drawing({ values, edges, current }) {
  /** @type {(value: string) => Point} */
  const place = (value) => {
    const angle = Math.PI + 2 * Math.PI * values.indexOf(value) / values.length;
    return [WIDTH / 2 + (WIDTH / 2 - 90) * Math.cos(angle), HEIGHT / 2 + (HEIGHT / 2 - 30) * Math.sin(angle)];
  };
  const box = values.length <= 2 ? `0 ${HEIGHT / 2 - 50} ${WIDTH} 100` : `0 0 ${WIDTH} ${HEIGHT}`;
  return html`<svg class="machine" viewBox=${box} aria-hidden="true">
    ${edges.map((edge) => html`<${Arc} edge=${edge} from=${place(edge.from)} to=${place(edge.to)}
      hasReverse=${edges.some(({ from, to }) => from === edge.to && to === edge.from)} />`)}
    ${values.map((value) => html`
      <g class=${value === current ? "value current" : "value"} transform=${`translate(${place(value)})`}>
        <rect x=${-BOX[0]} y=${-BOX[1]} width=${2 * BOX[0]} height=${2 * BOX[1]} rx="12" />
        <text y="4">${cut(value, 14)}</text>
      </g>`)}
  </svg>`;
}

/** @type {(machine: Machine | undefined, error: Error | null) => string} */
function scopeOf(machine, error) {
  if (error) return `Only the steps of this run: ${error.message}`;
  if (!machine) return source.isLive ? "Searching …" : "Only the steps of this run. `quorate explore` finds the others.";
  return machine.is_complete
    ? `From all ${plural(machine.expanded, "reachable state")}.`
    : `From the ${plural(machine.expanded, "state")} nearest to this run. The node may have further steps.`;
}

/** @param {{ run: Run, row: number, lane: number, select(row: number): void, close(): void }} props */
export function MachineDialog({ run, row, lane: first, select, close }) {
  const [{ lane, field }, setChoice] = useState({ lane: first, field: "" });
  const [error, setError] = useState(/** @type {Error | null} */ (null));
  const machine = useFetched(async () => (source.isLive ? source.machine(run.code, lane) : undefined), lane, setError);
  const group = groupWith(run, lane);
  const hasPhase = group.phases.some(Boolean);
  const by = field || (hasPhase ? "" : [...group.varying, ...group.names][0]);
  /** @type {(state: Value | undefined) => string} */
  const valueOf = (state) => {
    if (state === undefined || group.isFailure(state)) return state === undefined ? "down" : "failed";
    const value = group.read(state).get(by);
    return by ? nameOf(value) || notation(value) : group.phaseOf(state) || "no flag";
  };
  const edges = edgesOf(run, lane, machine, valueOf);
  const values = [...new Set([valueOf(nodeAt(run, 0, lane).state), ...edges.flatMap(({ from, to }) => [from, to])])];
  /** @type {(event: Event) => string} */
  const chosen = (event) => /** @type {HTMLSelectElement} */ (event.currentTarget).value;
  return html`<${Dialog} title="State machine" close=${close} wide>
    <p class="row">
      <label>Node <select name="node" value=${lane}
        onChange=${(/** @type {Event} */ event) => setChoice({ lane: Number(chosen(event)), field: "" })}>
        ${run.nodes.map((name, at) => html`<option value=${at}>${name}</option>`)}
      </select></label>
      <label>by <select name="field" value=${by}
        onChange=${(/** @type {Event} */ event) => setChoice({ lane, field: chosen(event) })}>
        ${hasPhase && html`<option value="">its phase</option>`}
        ${group.names.map((name) => html`<option value=${name}>${name}</option>`)}
      </select></label>
      <small role="status">${scopeOf(machine, error)}</small>
    </p>
    ${values.length <= DRAWN_MAX
      ? html`<${Drawing} values=${values} edges=${edges} current=${valueOf(nodeAt(run, row, lane).state)} />`
      : html`<p class="hint">${values.length} values are too many to draw. Choose another field.</p>`}
    <table class="edges">
      <thead><tr><th>From</th><th>To</th><th>On</th><th>In this run</th></tr></thead>
      <tbody>${edges.slice(0, LISTED_MAX).map(({ from, to, events, rows }) => html`<tr>
        <td>${from}</td><td>${to}</td><td>${[...events].join(", ")}</td>
        <td>${rows.slice(0, 8).map((at) => html`
          <button type="button" class="link" onClick=${() => { select(at); close(); }}>step ${at}</button> `)}</td>
      </tr>`)}</tbody>
    </table>
  <//>`;
}
