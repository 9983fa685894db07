// The log of a node on its lane: the name of the field, and a box for each entry. Equal entries have the same colour.
// @ts-check

import { cut, html } from "quorate/words";
import { annotationsOf, toneOf } from "quorate/diagram/annotations";
import { LABEL_CHARACTER, LABELLED_LANE_MIN, labelLinesAt } from "quorate/diagram/lanes";
import { LABEL_LINE } from "quorate/diagram/phases";

/** @typedef {{ text: string, width: number, tone?: string }} Cell Only an entry has a tone. */

// In pixels.
const LOG_LINE = 18;
const CELL_PADDING = 6;
/** From the centre of a mark to what is written below it. */
export const BELOW_MARK = 8;

/** @type {WeakMap<Run, Map<number, ShownLog[]>>} */
const cache = new WeakMap();

/** The logs that a row shows on these lanes. @type {(run: Run, row: number, lanes: number[]) => ShownLog[]} */
function logsAt(run, row, lanes) {
  const byRow = cache.get(run) ?? Map.groupBy(annotationsOf(run).logs, (log) => log.row);
  cache.set(run, byRow);
  return byRow.get(row)?.filter(({ lane }) => lanes.includes(lane)) ?? [];
}

/** @type {(cells: Cell[]) => number} */
const widthOf = (cells) => cells.reduce((sum, { width }) => sum + width, 0);

/**
 * The text of an entry in `limit` characters. A cut may remove what distinguishes it, so it then gets its number.
 * @type {(entry: [string, number], limit: number) => string}
 */
function entryText([text, number], limit) {
  const suffix = `#${number + 1}`;
  return text.length <= limit ? text : cut(text, limit - suffix.length) + suffix;
}

/** The cells of a log, in lines that fit a lane. @type {(log: ShownLog, laneWidth: number) => Cell[][]} */
function cellLines({ name, omitted, entries }, laneWidth) {
  if (laneWidth < LABELLED_LANE_MIN) return [];
  const words = [name, ...(omitted ? [`+${omitted}`] : []), ...(entries.length ? [] : ["empty"])];
  const limit = Math.floor(laneWidth / LABEL_CHARACTER);
  const boxes = entries.map((entry) => ({ text: entryText(entry, limit), tone: toneOf(entry[1]) }));
  const parts = [...words.map((word) => ({ text: cut(word, limit) })), ...boxes];

  /** @type {Cell[][]} */
  const lines = [];
  for (const part of parts) {
    const cell = { ...part, width: Math.min(laneWidth, part.text.length * LABEL_CHARACTER + ("tone" in part ? CELL_PADDING : 2)) };
    const last = lines.at(-1);
    if (last && widthOf([...last, cell]) <= laneWidth) last.push(cell);
    else lines.push([cell]);
  }
  return lines;
}

/** The height of the logs in a row. @type {(run: Run, row: number, lanes: number[], laneWidth: number) => number} */
export const logHeightAt = (run, row, lanes, laneWidth) =>
  LOG_LINE * Math.max(0, ...logsAt(run, row, lanes).map((log) => cellLines(log, laneWidth).length));

/** The cells of a row with their places, below the labels of its lanes. @type {(run: Run, row: number, grid: Grid) => (Cell & Box)[]} */
export function logCellsAt(run, row, grid) {
  const top = grid.y(row) + BELOW_MARK + 1 + labelLinesAt(run, row, grid.lanes, grid.laneWidth) * LABEL_LINE;
  return logsAt(run, row, grid.lanes).flatMap((log) => cellLines(log, grid.laneWidth).flatMap((cells, line) => {
    const left = grid.x(log.lane) - widthOf(cells) / 2;
    return cells.map((cell, at) => ({ ...cell, x: left + widthOf(cells.slice(0, at)), y: top + line * LOG_LINE, height: LOG_LINE - 2 }));
  }));
}

/** @param {{ run: Run, grid: Grid, rows: number[] }} props */
export function Logs({ run, grid, rows }) {
  return rows.flatMap((row) => logCellsAt(run, row, grid).map(({ text, tone, x, y, width, height }) => html`
    <g class=${tone ? `log entry ${tone}` : "log"} data-after=${row}>
      <rect x=${x} y=${y} width=${width} height=${height} rx="2" /><text x=${x + width / 2} y=${y + 12}>${text}</text>
    </g>`));
}
