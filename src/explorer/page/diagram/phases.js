// The labels of each lane, as coloured bands with their names.
// @ts-check

import { html } from "quorate/words";
import { laneLabels, wrapped } from "quorate/diagram/lanes";

/** @typedef {{ from: number, to: number | null, name: string, tone: number | "bad" }} Stretch */

/** The height of a line of a label, in pixels. */
export const LABEL_LINE = 13;

/** @type {WeakMap<Run, Stretch[][]>} */
const cache = new WeakMap();

/** @type {(run: Run, lane: number) => Stretch[]} */
function stretchesOf(run, lane) {
  /** @type {Stretch[]} */
  const stretches = [];
  laneLabels(run)[lane].forEach((phase, row) => {
    const last = stretches.at(-1);
    if (last?.name === phase.name) return;
    if (last) last.to = row;
    stretches.push({ from: row, to: null, ...phase });
  });
  return stretches.filter(({ name }) => name);
}

/**
 * Bands along the lanes, or with `areNames` the names at their starts. Arrows go between the two.
 * @param {{ run: Run, grid: Grid, isVisible(from: number, to: number): boolean, areNames?: boolean }} props
 */
export function Phases({ run, grid, isVisible, areNames }) {
  const byLane = cache.get(run) ?? run.nodes.map((_, lane) => stretchesOf(run, lane));
  cache.set(run, byLane);
  return grid.lanes.flatMap((lane) => byLane[lane]
    .filter(({ from, to }) => isVisible(from, to ?? run.steps.length))
    .map(({ from, to, name, tone }) => (areNames
      ? !grid.isFolded(from) && html`
        <text class=${`phase-name tone-${tone}`}>${wrapped(name, grid.laneWidth).map((line, at) => html`
          <tspan x=${grid.x(lane)} y=${grid.y(from) + 19 + at * LABEL_LINE}>${line} </tspan>`)}</text>`
      : html`<rect class=${`phase tone-${tone}`} data-lane=${lane} data-phase=${name} x=${grid.x(lane) - 4}
        y=${grid.y(from)} width="8" height=${grid.y(to) - grid.y(from)} rx="4" />`)));
}
