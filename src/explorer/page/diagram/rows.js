// The lines of the diagram: which steps share one, and how high each is.

import { annotationsOf, showsSaves } from "quorate/diagram/annotations";
import { headline, tagsOf } from "quorate/diagram/labels";
import { labelLinesAt, wrapped as wrappedLabel } from "quorate/diagram/lanes";
import { BELOW_MARK, logHeightAt } from "quorate/diagram/logs";
import { LABEL_LINE } from "quorate/diagram/phases";

// In pixels.
/** The widths of a character in the name of a step, in its note and in a tag. */
export const CHARACTER = 7.6;
const NOTE_CHARACTER = 6.5;
const TAG_CHARACTER = 7;
const TEXT_LINE = 16;
const PADDING = 12;
/** A request and its reply are closer together. */
const PAIR_PADDING = 5;
/** What a short run adds to each line. */
const SPARE_MAX = 36;
/** Below the last line, for the name of a phase. */
const FOOT = 12;
/** From the end of the steps to the marks of the endnotes. */
export const END_MARK = 20;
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

/** The height of the endnotes, and of what the lanes say beside them. */
function endnotesHeight(run, width, laneWidth) {
  const { endnotes, waits } = annotationsOf(run);
  if (endnotes.length === 0) return 0;
  const linesOfText = (length) => Math.ceil(length / (length > width - 8 ? (width - 8) * FILL : width));
  const count = endnotes.reduce((sum, { who, what, note }) =>
    sum + linesOfText((who.length + what.length) * CHARACTER) + linesOfText(note.length * NOTE_CHARACTER), 0);
  const labelLines = Math.max(0, ...waits.map(({ label }) => wrappedLabel(label, laneWidth).length));
  return Math.max(count * TEXT_LINE + endnotes.length * PAIR_PADDING + PADDING, 2 * END_MARK + labelLines * LABEL_LINE);
}

/**
 * The lines, as { from, to, top, height }, and `lineOf`, which maps each row to its line. A fold has a `label`. Any other
 * line shows the step `to`, with its `part` in a pair: "request" or "reply". `joins` says which rows may share a line.
 * Labels have this `width`, and the lines grow if they are lower than `room`. The endnotes begin at `end`.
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
  const endnotes = endnotesHeight(run, width, columns.laneWidth);
  const needed = lines.reduce((sum, { height }) => sum + height, FOOT + endnotes);
  const spare = Math.max(0, Math.min(SPARE_MAX, Math.floor((room - needed) / lines.length)));
  let top = 0;
  for (const line of lines) {
    line.top = top;
    line.height += line.part ? Math.floor(spare / 2) : spare;
    top += line.height;
  }
  return { lines, lineOf, end: top + FOOT, height: top + FOOT + endnotes };
}
