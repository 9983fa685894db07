// The marks of steps, and their legend. Each has its own shape, so none depends on colour.

import { cut, html } from "quorate/words";
import { annotationsOf, drawnArrows, showsSaves } from "quorate/diagram/annotations";
import { leaseTones } from "quorate/diagram/leases";

/** The bars that the legend names. */
const LEASES_MAX = 6;

/** The legend leaves these out, because the row of such a step says what it is. */
const SELF_EVIDENT = ["deliver", "request", "timeout", "crash", "restart", "pause", "resume", "fault", "partition"];

const crash = () => html`<rect x="-8" y="-8" width="16" height="16" rx="4" /><path d="M-4 -4l8 8m0 -8l-8 8" />`;
const bar = () => html`<rect x="-5" y="-9" width="10" height="18" rx="3" />`;
const play = () => html`<path d="M-5 -7.5L8 0L-5 7.5z" />`;

/** By kind of step: the CSS class, the word in the legend, and the shape. */
const MARKS = {
  deliver: ["dot", "delivery", () => html`<circle r="5.2" />`],
  timeout: ["timer", "timeout", () => html`<circle r="7.5" /><path d="M0 -4.5V0L3.2 2.2" />`],
  local: ["choice", "local step", () => html`<circle r="5.2" />`],
  request: ["dot", "request", () => html`<circle r="5.2" />`],
  fault: ["crash", "fault", crash],
  forged: ["forged", "Byzantine sender", () => html`<path d="M0 -8L8 0L0 8L-8 0z" />`],
  ignored: ["ignored", "ignored", () => html`<circle r="6.5" /><path d="M-4.5 4.5l9 -9" />`],
  invoke: ["choice", "call", () => html`<circle r="5.2" />`],
  return: ["dot", "return", () => html`<circle r="5.2" />`],
  choose: ["choice", "choice", () => html`<path d="M0 -7.5L7.5 0L0 7.5L-7.5 0z" />`],
  crash: ["crash", "crash", crash],
  "lose-save": ["crash", "crash with a lost save", crash],
  "tear-save": ["crash", "crash with lost writes", crash],
  "failed-save": ["save-error", "save error", () => html`<path d="M-8 -6H8L0 8z" />`],
  restart: ["again", "restart", play],
  resume: ["again", "resume", play],
  pause: ["pause", "pause", () => html`<path d="M-6 -7h4.4v14h-4.4zM1.6 -7h4.4v14h-4.4z" />`],
  drift: ["drift", "clock drift", () => html`<path d="M-8 2q4 -8 8 0t8 0" />`],
  corrupt: ["corrupt", "corruption", () => html`<path d="M0 -8.5L8.5 6.5H-8.5z" />`],
  save: ["save", "save", () => html`<path d="M-4 -3.5h6l2 2v5.5h-8zM-2 4v-3h4v3" />`],
  waits: ["waits", "waits forever", () => html`<circle r="11" /><path d="M-4.5 -6.5h9L-4.5 6.5h9z" />`],
  record: ["record", "history", () => html`<circle r="9" />`],
};

const LINES = {
  key: ["key-step", "key step", () => html`<rect x="-9" y="-7" width="18" height="14" /><path d="M-8 -7v14" />`],
  reply: ["arrow reply tone-0", "reply", () => html`<path class="shaft" d="M-10 0h20" />`],
  drop: ["arrow drop", "lost", () => html`<path class="cross" d="M-5 -5l10 10m0 -10l-10 10" />`],
  duplicate: ["arrow", "duplicated", () => html`<path d="M-9 2h18M-9 -2h18" />`],
  fly: ["arrow fly", "in flight after the last step", () => html`<path d="M-10 0h14" /><circle cx="6" r="3" />`],
  late: ["arrow late", "too late to prevent the violation", () => html`<path d="M-10 0h10" /><circle cx="4" r="4.5" />`],
  cut: ["cut-link", "cut link", () => html`<path d="M-9 0h4m3 0H8l-7 -4m0 8L8 0m0 -5v10" />`],
  partition: ["band", "partition", () => html`<rect x="-9" y="-9" width="18" height="18" /><line y1="-9" y2="9" />`],
};

export function Mark({ kind, x, y }) {
  const [name, , shape] = MARKS[kind] ?? MARKS.deliver;
  return html`<g class=${`mark ${name}`} transform=${`translate(${x} ${y})`}>${shape()}</g>`;
}

const icon = ([name, , shape]) => html`
  <svg width="20" height="20" viewBox="-10 -10 20 20" aria-hidden="true"><g class=${`mark ${name}`}>${shape()}</g></svg>`;

/** The mark of a fault, outside the diagram. */
export const Icon = ({ kind }) => icon(MARKS[kind] ?? LINES[kind] ?? MARKS.fault);

/** The marks that occur in a diagram. */
export function Legend({ run }) {
  const { diagram } = run;
  const arrows = drawnArrows(run).map((arrow) => (arrow.is_late ? { kind: "late" } : arrow));
  const kinds = new Set([...diagram.events, ...arrows].map(({ kind }) => (kind === "lost" ? "drop" : kind)));
  const { key_rows: keys, messages, forgers } = annotationsOf(run);
  if (keys.length > 0) kinds.add("key");
  if (messages.some((style) => style.is_reply)) kinds.add("reply");
  if (messages.some((style) => style.is_ignored)) kinds.add("ignored");
  if (Object.values(forgers).flat().length > 0) kinds.add("forged");
  if (showsSaves(run) && diagram.events.some((event) => event.saves)) kinds.add("save");
  if (run.explanation?.records?.some(Boolean)) kinds.add("record");
  const entries = Object.entries({ ...LINES, ...MARKS }).filter(([kind]) => kinds.has(kind) && !SELF_EVIDENT.includes(kind));
  for (const [name, tone] of [...leaseTones(run)].slice(0, LEASES_MAX)) {
    entries.push([`lease ${name}`, [`lease ${tone}`, `countdown: ${cut(name, 30)}`, bar]]);
  }
  return html`<ul class="legend" aria-label="Legend">${entries.map(([kind, entry]) => html`
    <li key=${kind}>${icon(entry)}${entry[1]}</li>`)}</ul>`;
}
