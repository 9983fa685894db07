// One click crashes a node or loses a message: in the diagram, and for the keyboard under Next. The server raises the budget.
// @ts-check

import { after, cut, html } from "quorate/words";
import { nodeAt } from "quorate/fields";
import { arrowsOf } from "quorate/diagram/annotations";

/** @typedef {{ route: "crash" | "lose", query: { at: number, node?: number, arrow?: number }, title: string }} Fault */

/** @type {(run: Run, at: number, lane: number) => Fault} */
const crashOf = (run, at, lane) => ({ route: "crash", query: { at, node: lane }, title: `Crash ${run.nodes[lane]}` });

/** @type {(run: Run, at: number, arrow: StyledArrow) => Fault} */
const lossOf = (run, at, { index, from, to, label }) =>
  ({ route: "lose", query: { at, arrow: index }, title: `Lose ${run.nodes[from]} → ${run.nodes[to]}: ${label}` });

/** @type {(run: Run, row: number, lane: number) => boolean} */
const isUp = (run, row, lane) => nodeAt(run, row, lane).state !== undefined;

/** @type {(arrow: StyledArrow) => boolean} */
const canBeLost = ({ kind }) => ["deliver", "duplicate", "corrupt", "fly"].includes(kind);

/** The loss of a message in the place of its arrival, or else right after it is sent. @type {(run: Run, arrow: StyledArrow) => Fault | null} */
export const lossAt = (run, arrow) => (canBeLost(arrow) ? lossOf(run, arrow.ends === null ? arrow.sent : arrow.ends - 1, arrow) : null);

/**
 * A cross on each lane at the lower edge of a row. They appear while the pointer is on that row.
 * @param {{ run: Run, row: number, grid: Grid, inject(fault: Fault): void }} props
 */
export function CrashTargets({ run, row, grid, inject }) {
  return grid.lanes.filter((lane) => isUp(run, row, lane)).map((lane) => html`
    <span class="crash-target" aria-hidden="true" title=${`Crash ${run.nodes[lane]} ${after(row)}`} style=${{ left: `${grid.x(lane)}px` }}
      onClick=${(/** @type {Event} */ event) => {
        event.stopPropagation();
        inject(crashOf(run, row, lane));
      }} />`);
}

/** @param {{ run: Run, row: number, inject(fault: Fault): void, openSettings(): void }} props */
export function AddFaults({ run, row, inject, openSettings }) {
  const crashes = [...run.nodes.keys()].filter((lane) => isUp(run, row, lane)).map((lane) => crashOf(run, row, lane));
  const inFlight = arrowsOf(run).filter((arrow) => canBeLost(arrow) && arrow.sent <= row && row < (arrow.ends ?? Infinity));
  const faults = new Map([...crashes, ...inFlight.map((arrow) => lossOf(run, row, arrow))].map((fault) => [fault.title, fault]));

  return html`<h3>Add a fault ${after(row)}</h3>
    <div class="add-faults">
      ${[...faults].map(([title, fault]) => html`<button type="button" title=${title} onClick=${() => inject(fault)}>${cut(title, 60)}</button>`)}
      <button type="button" onClick=${openSettings}>Other faults …</button>
    </div>`;
}
