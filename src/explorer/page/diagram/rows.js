// The lines of the diagram: which steps share one, and how high each is.

import { annotationsOf, showsSaves } from "quorate/diagram/annotations";
import { headline, tagsOf } from "quorate/diagram/labels";
import { labelLinesAt } from "quorate/diagram/lanes";
import { BELOW_MARK, logHeightAt } from "quorate/diagram/logs";
import { LABEL_LINE } from "quorate/diagram/phases";

// In pixels.
/** The widths of a character in the name of a step, in its note and in a tag. */
export const CHARACTER = 7.3;
const NOTE_CHARACTER = 6.3;
const TAG_CHARACTER = 7;
const TEXT_LINE = 16;
const PADDING = 12;
/** A request and its reply are closer together. */
const PAIR_PADDING = 5;
/** What a short run adds to each line. */
const SPARE_MAX = 24;
/** Below the last line, for the name of a phase. */
const FOOT = 8;
const REPLY_INDENT = 12;
/** The style sheet cuts a name or a note after this many lines. */
const TEXT_LINES_MAX = 4;
/** The share of a line that is left after breaking at spaces. */
const FILL = 0.85;
/** Below this width, tags stand under the text. */
export const NARROW_LABELS = 300;

/** These steps have no arrow, so they need no room for its name. */
const BARE_KINDS = ["pause", "resume", "tick", "heal"];

/** The text lines that the label of a step needs in this width. */
function textLines(run, row, cause, width, isReply) {
  const { who, what, note } = headline(run, row, isReply);
  const tags = tagsOf(run, row, cause).map(([, word]) => word.length * TAG_CHARACTER + 22);
  const isNarrow = width < NARROW_LABELS;
  const room = Math.max(60, width - 8 - (isReply ? REPLY_INDENT : 0) - (isNarrow ? 0 : Math.max(0, ...tags)));
  const name = (who.length + 1 + what.length) * CHARACTER;
  const effect = note.length * NOTE_CHARACTER;
  const uncut = (length) => Math.ceil(length / (length > room ? room * FILL : room));
  const wrapped = (length) => Math.min(TEXT_LINES_MAX, uncut(length));
  const remarks = (annotationsOf(run).remarks[row] ?? []).reduce((sum, { length }) => sum + uncut(length * NOTE_CHARACTER), 0);
  const text = remarks + (name + 12 + effect <= room ? 1 : wrapped(name) + wrapped(effect));
  return isNarrow ? text + tags.length : Math.max(text, tags.length);
}

/**
 * The lines, as { from, to, top, height }, and `lineOf`, which maps each row to its line. A fold has a `label`. Any other
 * line shows the step `to`, with its `part` in a pair: "request" or "reply". `joins` says which rows may share a line.
 * Labels have this `width`, and the lines grow if they are lower than `room`.
 */
export function linesOf(run, cause, folds, joins, { width, room, columns }) {
  const starts = new Map(folds.map((fold) => [fold.from, fold]));
  const hasSaves = showsSaves(run);
  const lines = [];
  const lineOf = [];
  while (lineOf.length <= run.steps.length) {
    const from = lineOf.length;
    const next = starts.has(from + 1) ? null : joins(from + 1);
    const part = (next === "reply" && "request") || (lines.at(-1)?.part === "request" && "reply");
    const line = starts.get(from) ?? { from, to: next === "sent" ? from + 1 : from, part };
    const count = line.label ? 1 + Boolean(line.note) : textLines(run, line.to, cause, width, part === "reply");
    // One line of a lane's label fits between two plain marks. Further ones, or a save in the next step, need room `below` the mark.
    const laneLines = line.label ? 0 : labelLinesAt(run, line.to, columns.lanes, columns.laneWidth);
    const [own, following] = [line.to - 1, line.to].map((at) => run.diagram.events[at]);
    const isCrowded = hasSaves && following?.saves && following.lane === own?.lane;
    const logs = line.label ? 0 : logHeightAt(run, line.to, columns.lanes, columns.laneWidth);
    const below = logs || laneLines > (isCrowded ? 0 : 1) ? laneLines * LABEL_LINE + (logs ? BELOW_MARK + logs : PAIR_PADDING) : 0;
    const isBare = !line.label && laneLines === 0 && BARE_KINDS.includes(own?.kind);
    const height = Math.max(count * TEXT_LINE + (line.part || isBare || count > 1 ? PAIR_PADDING : PADDING), PADDING + below);
    while (lineOf.length <= line.to) lineOf.push(lines.length);
    lines.push({ ...line, height, below });
  }
  const needed = lines.reduce((sum, { height }) => sum + height, FOOT);
  const spare = Math.max(0, Math.min(SPARE_MAX, Math.floor((room - needed) / lines.length)));
  let top = 0;
  for (const line of lines) {
    line.top = top;
    line.height += line.part ? Math.floor(spare / 2) : spare;
    top += line.height;
  }
  return { lines, lineOf, height: top + FOOT };
}
