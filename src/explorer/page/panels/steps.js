// The run of a design without nodes. It has nothing to draw, so each action stands above the parts of the state that it changes.
// @ts-check

import { useEffect, useRef } from "preact/hooks";
import { cut, headOf, html, notation, partsOf } from "quorate/words";

/** A longer value is cut, and the panel State has all of it. */
const VALUE_CHARS = 240;
const START_CHARS = 90;
/** A longer value of the start is shown in parts, and so many of them. */
const LINE_CHARS = 60;
const PARTS_MAX = 40;
const MARKS = { A: "added", M: "modified", D: "deleted" };

/** @param {{ change: Change }} props */
function ChangedPart({ change: { mark, path, before, after } }) {
  const shown = (/** @type {Value | undefined} */ value) => cut(notation(value), VALUE_CHARS);
  return html`<li>
    <span class=${`badge mark-${mark}`} title=${MARKS[mark]} aria-label=${MARKS[mark]}>${mark}</span>
    <span class="path">${path}</span>
    <code>${mark !== "A" && html`<del>${shown(before)}</del>`}${mark === "M" && " → "}${mark !== "D" && shown(after)}</code>
  </li>`;
}

/** The parts of a value, as a tree. @type {(props: { value: Value | undefined }) => View} */
function Parts({ value }) {
  const parts = partsOf(value) ?? [];
  if (!parts.length) return html`<li><code>${cut(notation(value), VALUE_CHARS)}</code></li>`;

  return html`${parts.slice(0, PARTS_MAX).map(([name, part]) => (notation(part).length > LINE_CHARS && partsOf(part)
    ? html`<li><details><summary><span class="path">${name}</span> <code>${headOf(part)}</code></summary><ul class="tree"><${Parts} value=${part} /></ul></details></li>`
    : html`<li><span class="path">${name}</span><code>${cut(notation(part), VALUE_CHARS)}</code></li>`))}
    ${parts.length > PARTS_MAX && html`<li class="hint">${parts.length - PARTS_MAX} more under State</li>`}`;
}

/** How a run ends that violates a liveness property. @param {{ run: Run }} props */
function Ending({ run: { goal, ending, steps } }) {
  if (!ending || goal?.outcome !== "violated") return null;
  const how = ending.kind === "loop" ? `steps ${ending.from + 1} to ${steps.length} repeat forever`
    : ending.kind === "stop" ? "the run can stay here forever" : "its goal can no longer be reached";
  return html`<span class="finding bad">✗ ${goal.property} violated: ${how}</span>`;
}

/** @param {{ run: Run, open(code: string): void }} props */
function OtherStarts({ run: { other_starts: starts = [] }, open }) {
  const choose = (/** @type {Event} */ event) => open(/** @type {HTMLSelectElement} */ (event.currentTarget).value);
  return starts.length > 0 && html`<select aria-label="Start in another state" value="" onChange=${choose}>
    <option value="" disabled>Start in another state …</option>
    ${starts.map(({ code, text }) => html`<option value=${code}>${cut(text, START_CHARS)}</option>`)}
  </select>`;
}

/** What the properties find in a row. @param {{ run: Run, row: number }} props */
function Findings({ run, row }) {
  return run.diagram.flags.filter((flag) => flag.row === row).map(({ property, witness }) => html`
    <span class=${`finding ${witness ? "seen" : "bad"}`}>${witness ? `★ ${property} reached` : `✗ ${property} violated`}</span>`);
}

/** @param {{ run: Run, row: number, select(row: number): void, matches: number[], diverges?: number | null }} props */
function Rows({ run, row, select, matches, diverges }) {
  const loopFrom = run.diagram.loop_to;
  const start = /** @type {NodeState} */ (run.pool[run.states[0].nodes[0]]).state;

  /** @type {(at: number, title: string, details: View) => View} */
  const item = (at, title, details) => {
    const styles = [at === row && "current", matches.includes(at) && "found", loopFrom !== null && at > loopFrom && "looped"];
    return html`<li key=${at} class=${styles.filter(Boolean).join(" ")} onClick=${() => select(at)}>
      <button type="button" aria-current=${at === row ? "step" : undefined}>
        <span class="number">${at || ""}</span><b>${title}</b>
        ${loopFrom !== null && at === loopFrom + 1 && html`<span class="finding warn">↻ repeats forever from here</span>`}
        ${at === diverges && html`<span class="finding warn">first difference</span>`}
        <${Findings} run=${run} row=${at} />
        ${at === run.steps.length && html`<${Ending} run=${run} />`}
      </button>
      <ul>${details}</ul>
    </li>`;
  };

  return html`
    ${item(0, "Start", html`<${Parts} value=${start} />`)}
    ${run.steps.map((step, ix) => item(ix + 1, step.subject, step.changes.map((change) => html`<${ChangedPart} change=${change} />`)))}`;
}

/**
 * `children` are the search and the forks.
 * @param {Parameters<typeof Rows>[0] & { open(code: string): void, find: View, children: View }} props
 */
export function Steps({ open, find, children, ...props }) {
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => list.current?.querySelector(".current")?.scrollIntoView({ block: "nearest" }), [props.run, props.row]);

  return html`<section class="panel diagram" aria-label="Steps">
    <header>${find}<${OtherStarts} run=${props.run} open=${open} /></header>
    <ol class="scroll actions" ref=${list}><${Rows} ...${props} /></ol>
    ${children}
  </section>`;
}
