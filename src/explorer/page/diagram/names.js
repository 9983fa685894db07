// The names on the arrows. Each takes the free place that is nearest to the middle of its arrow.
//
// The late message and the key steps choose first, and messages that never arrive last. A name has the values of its
// message if there is room. Otherwise it is shortened, and its row still has the whole message.
// @ts-check

import { cut, html } from "quorate/words";
import { annotationsOf, toneOf, weightOf } from "quorate/diagram/annotations";
import { LABEL_CHARACTER, laneLabels, wrapped } from "quorate/diagram/lanes";
import { BELOW_MARK, logCellsAt } from "quorate/diagram/logs";
import { LABEL_LINE } from "quorate/diagram/phases";

/** @typedef {StyledArrow & { points: [number, number][] }} RoutedArrow */
/** @typedef {{ lines: string[], x: number, y: number, angle: number, boxes: Box[] }} Place Its centre, and the boxes that cover it. */

// In pixels.
const NAME_CHARACTER = 6.8;
const MARK_SIZE = 16;
/** Above the line, on it, and below it. */
const OFFSETS = [-8, 9, 0, -16];
/** The places that are tried, as shares of the last stretch of an arrow. */
const SHARES = [0.5, 0.6, 0.4, 0.7, 0.3, 0.8, 0.2];
/** A name follows an arrow that is no steeper, so that the two do not cross. In radians. */
const SLANT_MAX = 0.55;
/** A slanted name is covered by boxes of about this width. */
const BOX_WIDTH = 30;
/** The lengths to which a name is cut if it does not fit. */
const SHORT_LENGTHS = [14, 9, 6];

/** @type {(x: number, y: number, width: number, height: number) => Box} */
const around = (x, y, width, height) => ({ x: x - width / 2, y: y - height / 2, width, height });

/** @type {(a: Box, b: Box) => boolean} */
const overlap = (a, b) => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

/** What a name must not cover in a row: marks, new labels of lanes, and logs. @type {(run: Run, row: number, grid: Grid) => Box[]} */
function obstaclesAt(run, row, grid) {
  const y = grid.y(row);
  const labels = grid.lanes.flatMap((lane) => {
    const own = laneLabels(run)[lane];
    const lines = own[row].name === own[row - 1]?.name ? [] : wrapped(own[row].name, grid.laneWidth);
    return lines.map((line, at) => around(grid.x(lane), y + BELOW_MARK + (at + 0.5) * LABEL_LINE, line.length * LABEL_CHARACTER, LABEL_LINE));
  });

  const marks = [grid.markX(row), ...(annotationsOf(run).forgers[row] ?? []).map(grid.x)].filter((x) => x !== null);
  return [...labels, ...logCellsAt(run, row, grid), ...marks.map((x) => around(x, y, MARK_SIZE, MARK_SIZE))];
}

/** A text in two lines of about equal length, or in one if it has no space. @type {(text: string) => string[]} */
function halves(text) {
  const spaces = [...text.matchAll(/ /g)].map(({ index }) => index);
  const [middle] = spaces.sort((a, b) => Math.abs(2 * a - text.length) - Math.abs(2 * b - text.length));
  return middle === undefined ? [text] : [text.slice(0, middle), text.slice(middle + 1)];
}

/** What an arrow may say, the best first. A text with values must not be longer than its arrow is wide. @type {(arrow: RoutedArrow) => string[][]} */
function wordingsOf({ name = "", text = name, points, ends, is_late: isLate }) {
  const width = Math.abs(points[points.length - 1][0] - points[0][0]);
  const fits = isLate || text.length * NAME_CHARACTER <= width;
  const shortened = ends === null && !isLate ? [] : SHORT_LENGTHS.map((length) => [cut(name, length)]);
  return [...(fits ? [[text]] : []), [name], halves(name), ...shortened];
}

/** The places for some lines along an arrow, the best first. @type {(arrow: RoutedArrow, lines: string[]) => Place[]} */
function placesOn({ points }, lines) {
  const [[x0, y0], [x1, y1]] = points.slice(-2);
  const width = Math.max(...lines.map(({ length }) => length)) * NAME_CHARACTER;
  const slope = Math.atan((y1 - y0) / (x1 - x0));
  const angle = Math.abs(slope) <= SLANT_MAX ? slope : 0;
  const count = angle ? Math.ceil(width / BOX_WIDTH) : 1;
  const distances = Array.from({ length: count }, (_, at) => width * ((at + 0.5) / count - 0.5));

  return OFFSETS.flatMap((offset) => SHARES.map((share) => {
    const [x, y] = [x0 + (x1 - x0) * share, y0 + (y1 - y0) * share + offset];
    const boxes = distances.map((along) =>
      around(x + along * Math.cos(angle), y + along * Math.sin(angle), width / count, lines.length * LABEL_LINE - 1));
    return { lines, x, y, angle, boxes };
  }));
}

/** The lower, the earlier an arrow chooses its place. @type {(run: Run, arrow: RoutedArrow) => number} */
function rankOf(run, arrow) {
  if (arrow.is_late) return 0;
  if (arrow.ends === null) return 3;
  return weightOf(run, arrow.ends) === "key" ? 1 : 2;
}

/** @type {(run: Run, arrow: RoutedArrow) => string} */
function classOf(run, arrow) {
  if (arrow.ends === null) return arrow.is_late ? "late" : "fly";
  const isBad = ["forged", "drop", "lost"].includes(arrow.kind);
  return `${isBad ? "tone-bad" : toneOf(arrow.sort ?? 0)} ${weightOf(run, arrow.ends)}`;
}

/** @param {{ run: Run, grid: Grid, rows: number[], arrows: RoutedArrow[] }} props */
export function Names({ run, grid, rows, arrows }) {
  const taken = rows.flatMap((row) => obstaclesAt(run, row, grid));
  const isFree = (/** @type {Box} */ box) =>
    box.x > grid.left && box.x + box.width < grid.width && !taken.some((other) => overlap(box, other));
  // A copy that never arrives needs no name if another message of its broadcast has one.
  const named = new Set();

  const names = [];
  for (const arrow of arrows.filter(({ name }) => name).sort((a, b) => rankOf(run, a) - rankOf(run, b))) {
    const broadcast = `${arrow.sent} ${arrow.from} ${arrow.to > arrow.from} ${arrow.name}`;
    if (arrow.ends === null && named.has(broadcast)) continue;

    let place;
    for (const lines of wordingsOf(arrow)) place ??= placesOn(arrow, lines).find(({ boxes }) => boxes.every(isFree));
    if (!place) continue;

    const { lines, x, y, angle, boxes } = place;
    taken.push(...boxes);
    named.add(broadcast);
    names.push(html`<text class=${`arrow-name ${classOf(run, arrow)}`} transform=${`translate(${x} ${y}) rotate(${angle * 180 / Math.PI})`}>
      ${lines.map((line, at) => html`<tspan x="0" y=${4 + (at - (lines.length - 1) / 2) * LABEL_LINE}>${line} </tspan>`)}
    </text>`);
  }
  return names;
}
