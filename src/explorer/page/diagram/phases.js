// The phase of each node, on its lane and on its head.
// @ts-check

import { cut, html } from "quorate/words";
import { groupWith, nodeAt } from "quorate/fields";

/** @typedef {{ from: number, to: number | null, name: string, tone: number }} Stretch */

const TONES = 6;
/** The width of a character of a phase, in pixels. */
const CHARACTER = 5.6;

/** @type {WeakMap<Run, Stretch[][]>} */
const cache = new WeakMap();

/**
 * The phase of a node after a step. The first phase of its role has the tone 0, which is grey.
 * @type {(run: Run, row: number, lane: number) => { name: string, tone: number }}
 */
export function phaseAt(run, row, lane) {
  const group = groupWith(run, lane);
  const name = group.phaseOf(nodeAt(run, row, lane).state);
  const index = group.phases.indexOf(name);
  return { name, tone: index <= 0 ? 0 : 1 + ((index - 1) % TONES) };
}

/** @type {(run: Run, lane: number) => Stretch[]} */
function stretchesOf(run, lane) {
  /** @type {Stretch[]} */
  const stretches = [];
  run.states.forEach((state, row) => {
    if (row > 0 && state.nodes[lane] === run.states[row - 1].nodes[lane]) return;
    const [last, phase] = [stretches.at(-1), phaseAt(run, row, lane)];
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
  const limit = Math.floor(grid.laneWidth / CHARACTER);
  return grid.lanes.flatMap((lane) => byLane[lane]
    .filter(({ from, to }) => isVisible(from, to ?? run.steps.length))
    .map(({ from, to, name, tone }) => (areNames
      ? !grid.isFolded(from) && html`
        <text class=${`phase-name tone-${tone}`} x=${grid.x(lane)} y=${grid.y(from) + 15}>${cut(name, limit)}</text>`
      : html`<rect class=${`phase tone-${tone}`} data-lane=${lane} data-phase=${name} x=${grid.x(lane) - 4}
        y=${grid.y(from)} width="8" height=${grid.y(to) - grid.y(from)} rx="4" />`)));
}
