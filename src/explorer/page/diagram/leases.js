// What runs out with time, as bars beside the lanes: timers with a duration, and fields that count down.
//
// A node may have many timers, and most never fire. So a timer has a bar only if it fires in a key step, or as the last timeout
// of its node. In a run without key steps, each timer that fires has one.
// @ts-check

import { html } from "quorate/words";
import { weightOf } from "quorate/diagram/annotations";
import { groupWith, nodeAt } from "quorate/fields";

/**
 * `left` has what is left in each row from `from` on. Bars of one lane that overlap have different slots.
 * @typedef {{ name: string, from: number, to: number | null, left: string[], slot: number, isField: boolean }} Bar
 */

// In pixels.
const GAP = 10;
const SLOT = 21;
const TONES = [3, 6, 5, 4, 2, 1];

/** @type {WeakMap<Run, Bar[][]>} */
const cache = new WeakMap();

/** The numeric fields of a role that a tick lowers. @type {(run: Run, lane: number) => string[]} */
function countdownsOf(run, lane) {
  const { names, lanes, read } = groupWith(run, lane);
  const ticks = run.steps.flatMap(({ kind }, row) => (kind === "tick" ? lanes : [])
    .map((one) => [row, row + 1].map((at) => read(nodeAt(run, at, one).state))));
  return names.filter((name) => {
    const pairs = ticks.map((records) => records.map((record) => record.get(name)));
    const changes = pairs.map(([was, is]) => (typeof was === "number" && typeof is === "number" ? is - was : 0));
    return changes.some((change) => change < 0) && changes.every((change) => change <= 0);
  });
}

/** @type {(run: Run, lane: number, clock: Moment[]) => Bar[]} */
function barsOf(run, lane, clock) {
  const fields = countdownsOf(run, lane);
  /** @type {Bar[]} */
  const bars = [];
  clock.slice(0, run.states.length).forEach(({ timers }, row) => {
    const record = groupWith(run, lane).read(nodeAt(run, row, lane).state);
    /** @type {Map<string, string>} */
    const running = new Map();
    for (const name of fields) if (Number(record.get(name)) > 0) running.set(name, `${record.get(name)}`);
    for (const { node, label, ticks } of timers) if (node === run.nodes[lane]) running.set(label, `${ticks}`);
    for (const bar of bars) if (bar.to === null && !running.has(bar.name)) bar.to = row;
    for (const [name, left] of running) {
      const bar = bars.find((one) => one.to === null && one.name === name);
      if (bar) bar.left.push(left);
      else bars.push({ name, from: row, to: null, left: [left], slot: 0, isField: fields.includes(name) });
    }
  });
  return inSlots(bars.filter((bar) => bar.isField || matters(run, lane, bar)));
}

/** @type {(run: Run, lane: number, bar: Bar) => boolean} */
function matters(run, lane, { name, from, to }) {
  const { events } = run.diagram;
  const lastTimeout = events.findLastIndex((event) => event.lane === lane && event.kind === "timeout") + 1;
  // A timer that is set again when it fires has one bar.
  return events.slice(from, to ?? Infinity).some((event, at) => {
    const row = from + at + 1;
    return event.lane === lane && event.label.endsWith(name) && (row === lastTimeout || weightOf(run, row) !== "minor");
  });
}

/** Gives each bar the first slot that no earlier one still has. @type {(bars: Bar[]) => Bar[]} */
function inSlots(bars) {
  /** By slot: the row in which it is free again. @type {number[]} */
  const ends = [];
  for (const bar of bars) {
    const free = ends.findIndex((end) => end <= bar.from);
    bar.slot = free < 0 ? ends.length : free;
    ends[bar.slot] = bar.to ?? Infinity;
  }
  return bars;
}

/** The bars of each lane. @type {(run: Run) => Bar[][]} */
export function leasesOf(run) {
  const clock = run.explanation?.clock ?? [];
  const byLane = cache.get(run) ?? run.nodes.map((_, lane) => barsOf(run, lane, clock));
  cache.set(run, byLane);
  return byLane;
}

/**
 * The note of a tick. It names only the timers that have a bar, that fire in the next step, or that a pause holds up.
 * @type {(run: Run, row: number, note: string) => string}
 */
export function tickNote(run, row, note) {
  const timers = run.explanation?.clock?.[row]?.timers ?? [];
  const next = run.diagram.events[row];
  const shown = timers.filter(({ node, label }) => {
    const lane = run.nodes.indexOf(node);
    if (lane < 0) return true;
    const hasBar = leasesOf(run)[lane].some(({ name, from, to }) => name === label && from <= row && row < (to ?? Infinity));
    return hasBar || nodeAt(run, row, lane).paused || (next?.lane === lane && next.label.endsWith(label));
  });
  return shown.length === timers.length ? note : shown.map(({ node, label, due }) => `${node}: ${label} ${due}`).join("; ");
}

/** The CSS class for each name of a bar. @type {(run: Run) => Map<string, string>} */
export function leaseTones(run) {
  const names = new Set(leasesOf(run).flat().map(({ name }) => name));
  return new Map([...names].map((name, at) => [name, `tone-${TONES[at % TONES.length]}`]));
}

/** @param {{ run: Run, grid: Grid, isVisible(from: number, to: number): boolean }} props */
export function Leases({ run, grid, isVisible }) {
  const tones = leaseTones(run);
  return grid.lanes.flatMap((lane) => {
    const bars = leasesOf(run)[lane];
    const width = Math.min(SLOT, (grid.laneWidth - 2 * GAP) / (1 + Math.max(0, ...bars.map(({ slot }) => slot))));
    return bars.filter(({ from, to }) => isVisible(from, to ?? run.steps.length)).map(({ name, from, to, left, slot }) => {
      const x = grid.x(lane) + GAP + slot * width;
      // Folded rows share a line, and the last one speaks for it.
      const numbers = new Map(left.flatMap((text, at) => (text === left[at - 1] ? [] : [[grid.y(from + at), text]])));
      return html`<g class=${`lease ${tones.get(name)}`} data-lane=${lane} data-name=${name}>
        <title>${run.nodes[lane]}: ${name}</title>
        <rect x=${x} y=${grid.y(from) - 7} width=${width * 0.8} height=${Math.max(14, grid.y(to) - grid.y(from))} rx="3" />
        ${width > 10 && [...numbers].map(([y, text]) => html`<text x=${x + width * 0.4} y=${y + 4}>${text}</text>`)}
      </g>`;
    });
  });
}
