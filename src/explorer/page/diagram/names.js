// The names on the arrows. Each takes the free place that is nearest to the middle of its arrow.
//
// Key steps choose first. An arrow without a free place gets no name, and its row still has the whole message.
// @ts-check

import { html } from "quorate/words";
import { annotationsOf, toneOf, weightOf } from "quorate/diagram/annotations";
import { LABEL_CHARACTER, laneLabels, wrapped } from "quorate/diagram/lanes";
import { BELOW_MARK, logCellsAt } from "quorate/diagram/logs";
import { LABEL_LINE } from "quorate/diagram/phases";

/** @typedef {StyledArrow & { points: [number, number][] }} RoutedArrow */

// In pixels.
const NAME_CHARACTER = 5.6;
const MARK_SIZE = 15;
/** Above the line, on it, and below it. */
const OFFSETS = [-6, 0, 7, -11];
/** The places that are tried, as shares of the last stretch of an arrow. */
const SHARES = [0.5, 0.6, 0.4, 0.7, 0.3, 0.8, 0.2];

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

/** The places for a text along an arrow, the best first. @type {(arrow: RoutedArrow, text: string) => (Box & { text: string })[]} */
function placesOn({ points }, text) {
  const [[x0, y0], [x1, y1]] = points.slice(-2);
  return OFFSETS.flatMap((offset) => SHARES.map((share) =>
    ({ text, ...around(x0 + (x1 - x0) * share, y0 + (y1 - y0) * share + offset, text.length * NAME_CHARACTER, LABEL_LINE - 1) })));
}

/** @param {{ run: Run, grid: Grid, rows: number[], arrows: RoutedArrow[] }} props */
export function Names({ run, grid, rows, arrows }) {
  const taken = rows.flatMap((row) => obstaclesAt(run, row, grid));
  const keysFirst = arrows.toSorted((a, b) => Number(weightOf(run, b.ends) === "key") - Number(weightOf(run, a.ends) === "key"));

  const names = [];
  for (const arrow of keysFirst) {
    if (!arrow.name || arrow.ends === null) continue;
    const texts = [arrow.name, arrow.name.split(" ")[0]];
    const place = texts.flatMap((text) => placesOn(arrow, text))
      .find((box) => box.x + box.width < grid.width && !taken.some((other) => overlap(box, other)));
    if (!place) continue;

    taken.push(place);
    const tone = arrow.kind === "forged" ? "tone-bad" : toneOf(arrow.sort ?? 0);
    names.push(html`<text class=${`arrow-name ${tone} ${weightOf(run, arrow.ends)}`} x=${place.x + place.width / 2} y=${place.y + 8}>${place.text}</text>`);
  }
  return names;
}
