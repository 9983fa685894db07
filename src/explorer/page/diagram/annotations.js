// What the server adds to a diagram: key steps, logs, the styles of arrows, the senders of lies, remarks and endnotes.
// @ts-check

/** @type {Annotations} */
const NONE = { key_rows: [], messages: [], forgers: {}, logs: [], remarks: {}, fields_read: [], late: null, waits: [], endnotes: [] };
/** The tones of arrows and of entries. None is red or amber, which mean a fault. */
const TONES = [6, 2, 3, 5, 4];

/** A page that a program has made from a bare run has none. @type {(run: Run) => Annotations} */
export const annotationsOf = (run) => run.explanation?.annotations ?? NONE;

/** The CSS class for a kind of message, or for an entry of a log. @type {(number: number) => string} */
export const toneOf = (number) => `tone-${TONES[number % TONES.length]}`;

/**
 * `key` for a key step, and `minor` for the other steps of a run that has some.
 * @type {(run: Run, row: number | null) => "key" | "minor" | ""}
 */
export function weightOf(run, row) {
  const keys = annotationsOf(run).key_rows;
  if (keys.length === 0) return "";
  return row !== null && keys.includes(row) ? "key" : "minor";
}

/** Whether the node of a lane sends a forged message in the run. @type {(run: Run, lane: number) => boolean} */
export const isForger = (run, lane) => Object.values(annotationsOf(run).forgers).some((lanes) => lanes.includes(lane));

/** The row in which the two ends of an arrow are split for the rest of the run. @type {(run: Run, arrow: Arrow) => number | undefined} */
const lastingSplit = (run, { from, to }) =>
  run.diagram.bands.find((band) => band.to === null && band.sides.some((side) => side.includes(from) !== side.includes(to)))?.from;

/** The arrows of the messages with their styles, and one from each sender of a lie. @type {(run: Run) => StyledArrow[]} */
export function arrowsOf(run) {
  const { messages, forgers, late } = annotationsOf(run);
  const sent = run.diagram.arrows.map((arrow, index) => ({ ...arrow, ...messages[index], index, is_late: index === late?.arrow }))
    .map((arrow) => ({ ...arrow, cut_off_at: arrow.ends === null ? lastingSplit(run, arrow) : undefined }));
  const lies = Object.entries(forgers).flatMap(([key, senders]) => {
    const row = Number(key);
    const to = run.diagram.events[row - 1].lane ?? 0;
    return senders.map((from, at) => ({ from, to, sent: row, ends: row, kind: "forged", label: "", name: at ? "" : "forged" }));
  });
  return [...sent, ...lies];
}

/**
 * The arrows without a broadcast of the violating step itself, which would only hide that step.
 * @type {(run: Run) => StyledArrow[]}
 */
export function drawnArrows(run) {
  const arrows = arrowsOf(run);
  const endsInViolation = run.goal?.outcome === "violated" && run.goal.kind === "always";
  const last = arrows.filter(({ sent, ends }) => ends === null && sent === run.steps.length);
  return endsInViolation && last.length > 1 ? arrows.filter((arrow) => !last.includes(arrow)) : arrows;
}

/** The kind of mark on the lane that takes a step. @type {(run: Run, row: number) => string} */
export function markOf(run, row) {
  const { messages, forgers } = annotationsOf(run);
  // The receiver of a lie has done nothing wrong.
  if (row in forgers) return "deliver";
  const isIgnored = messages.some((style, at) => style.is_ignored && run.diagram.arrows[at].ends === row);
  return isIgnored ? "ignored" : run.diagram.events[row - 1].kind;
}

/** Saves matter to a reader only if a node restarts from them. @type {(run: Run) => boolean} */
export const showsSaves = (run) => run.steps.some(({ kind }) => kind === "restart");
