// Which steps of a run the diagram folds. A fold is { from, to, label }, and includes both ends.

import { nameOf, plural, wordsOf } from "quorate/words";
import { annotationsOf } from "quorate/diagram/annotations";
import { tickNote } from "quorate/diagram/leases";

/** Up to this length, only ticks are folded. */
const SHORT_RUN = 15;
const ROUND_STEPS_MAX = 48;

/** The given rows and all rows that happen before them. */
export function causalPast(diagram, rows) {
  const past = new Set(rows);
  for (let row = diagram.events.length; row > 0; row -= 1) {
    if (past.has(row)) diagram.events[row - 1].after.forEach((earlier) => past.add(earlier));
  }
  return past;
}

/** Rows that are never folded: key steps, faults, restarts, the cause, the sending of a late message, violations, and the ends of the run and of its loop. */
function keyRows(run, cause) {
  const faults = run.steps.flatMap((step, at) => (step.fault || step.kind === "restart" ? [at + 1] : []));
  const violations = run.diagram.flags.filter((flag) => !flag.witness).map((flag) => flag.row);
  const { key_rows: keys, late } = annotationsOf(run);
  return new Set([...keys, late && run.diagram.arrows[late.arrow].sent, ...faults, ...violations, cause?.diverges, cause?.unavoidable,
    run.explanation?.trapped_at, run.diagram.loop_to, run.steps.length]);
}

/**
 * The causal past of a violation or witness; null if every step may matter. A property can read several nodes and the
 * history, so this starts from the nodes that the evidence names and from every step that the history records.
 */
function relevantRows(run, keys) {
  if (!run.goal || run.ending || run.goal.kind === "no-deadlock") return null;
  const named = new Set(wordsOf(run.goal.evidence));
  const seeds = run.diagram.events.flatMap(({ lane, kind }, at) => {
    const isRecorded = run.states[at].history !== run.states[at + 1].history;
    const isNamed = lane !== null && wordsOf(run.nodes[lane]).every((word) => named.has(word));
    return isRecorded || isNamed || kind === "tick" || kind === "heal" ? [at + 1] : [];
  });
  return causalPast(run.diagram, [...keys, ...seeds]);
}

/** The longest stretch from `from` on that repeats the round before it, except for its last round. */
function repeatedRounds(shapes, from, keys) {
  let best = null;
  for (let period = 1; period < from && period <= ROUND_STEPS_MAX; period += 1) {
    let end = from;
    while (end < shapes.length && !keys.has(end) && shapes[end] === shapes[end - period]) end += 1;
    const rounds = Math.floor((end - from - 1) / period);
    const to = from + rounds * period - 1;
    if (to - from >= 3 && to > (best?.to ?? 0)) {
      const original = period === 1 ? `step ${from - 1}` : `steps ${from - period}–${from - 1}`;
      best = { from, to, label: `${plural(rounds, "more round")} like ${original}` };
    }
  }
  return best;
}

/** The folds of a run, in order. `auto` folds ticks, rounds and unrelated steps; `local` steps that send nothing. */
export function foldsOf(run, cause, { auto, local }) {
  const { events } = run.diagram;
  const keys = keyRows(run, cause);
  const isLong = auto && events.length > SHORT_RUN;
  const relevant = isLong && relevantRows(run, keys);
  const shape = ({ kind, action, subject }) => (run.explanation?.has_internals || kind === "request"
    ? [kind, subject]
    : [kind, action.from, action.to, action.node, nameOf(action.message ?? action.timer)]);
  const shapes = ["start", ...run.steps.map((step) => shape(step).join())];
  const stretch = (from, least, test, label) => {
    let end = from;
    while (end <= events.length && !keys.has(end) && test(end)) end += 1;
    return end - from >= least && { from, to: end - 1, label: label(end - from) };
  };
  const ticks = (from) => {
    const fold = stretch(from, 2, (at) => events[at - 1].kind === "tick", (count) => `${count} ticks pass`);
    const now = run.explanation?.clock?.[fold.to]?.now;
    return now ? { ...fold, label: `${fold.label}, now ${now}`, note: tickNote(run, fold.to, events[fold.to - 1].note) } : fold;
  };
  const folds = [];
  for (let row = 1; row <= events.length; row += 1) {
    const fold = (auto && ticks(row))
      || (relevant && stretch(row, 2, (at) => !relevant.has(at), (count) => `${count} steps outside the causal past`))
      || (isLong && repeatedRounds(shapes, row, keys))
      || (local && stretch(row, 1, (at) => events[at - 1].is_local, (count) => plural(count, "local step")));
    if (!fold) continue;
    folds.push(fold);
    row = fold.to;
  }
  return folds;
}
