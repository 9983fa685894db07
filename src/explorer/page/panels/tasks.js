// What a node holds besides its fields: tasks with their variables, and tables such as open transactions.
// @ts-check

import { cut, equal, html } from "quorate/words";
import { nodeAt } from "quorate/fields";

const VALUE_CHARS = 120;

/** @param {{ locals: Variable[], before?: Variable[] }} props Those that `before` lacks are marked. */
export function Variables({ locals, before = locals }) {
  return locals.length > 0 && html`<div class="variables">${locals.map(([name, value]) => html`
    <span class=${before.some((old) => equal(old, [name, value])) ? "variable" : "variable added"} title=${value}>
      <i>${name}</i> = ${cut(value, VALUE_CHARS)}
    </span> `)}</div>`;
}

/** The tasks of some nodes. @param {{ run: Run, row: number, lanes: number[], heading(lane: number): View }} props */
export function Tasks({ run, row, lanes, heading }) {
  const ofLane = (/** @type {number} */ lane) => {
    const [was, is] = [row - 1, row].map((at) => nodeAt(run, at, lane).tasks ?? []);
    const { command } = nodeAt(run, row, lane);
    return html`<tr>
      <th scope="row">${heading(lane)}</th>
      <td class=${equal(was, is) ? "" : "changed"} data-waits=${run.nodes[lane]}>
        ${command ? html`<code class="command">${command}</code>` : is.length === 0 && html`<span class="none">—</span>`}
        ${is.map(({ name, file, line, text, locals, awaits }) => html`
          <div class="wait" title=${`${file}:${line}\n${text}`}>${awaits && html`<b>waits for ${awaits.join(", ")} </b>`}<i>${name}:${line}</i> ${text}</div>
          <${Variables} locals=${locals} before=${was.filter((old) => old.name === name).flatMap((old) => old.locals)} />`)}
      </td>
    </tr>`;
  };
  return lanes.length > 0 && html`<table class="tasks"><tbody>${lanes.map(ofLane)}</tbody></table>`;
}

/** In a timed run: what is left of each timer. @param {{ run: Run, row: number }} props */
export function Timers({ run, row }) {
  const [was, is] = [Math.max(0, row - 1), row].map((at) => run.explanation?.clock?.[at]?.timers ?? []);
  return is.length > 0 && html`<table class="timers" aria-label="Timers"><tbody>${is.map((timer) => html`<tr>
    <th scope="row">${timer.node}</th>
    <td class=${was.some((old) => equal(old, timer)) ? "" : "changed"}>${timer.label} <b>${timer.due}</b></td>
  </tr>`)}</tbody></table>`;
}

/** The tables of a node, without empty columns. @param {{ run: Run, row: number, lane: number }} props */
export function Tables({ run, row, lane }) {
  const [was, is] = [row - 1, row].map((at) => nodeAt(run, at, lane).tables ?? []);
  return is.map(({ title, columns, rows }) => {
    const shown = [...columns.keys()].filter((at) => rows.some((cells) => cells[at]));
    const old = was.find((table) => table.title === title)?.rows ?? [];
    /** @type {(cells: string[], at: number) => boolean} */
    const isOld = (cells, at) => old.some((other) => other[0] === cells[0] && other[at] === cells[at]);
    return html`<table class="held">
      <caption><b>${run.nodes[lane]}</b> ${title}</caption>
      <thead><tr>${shown.map((at) => html`<th scope="col">${columns[at]}</th>`)}</tr></thead>
      <tbody>${rows.map((cells) => html`<tr>${shown.map((at) => html`
        <td class=${isOld(cells, at) ? "" : "changed"}>${cells[at]}</td>`)}</tr>`)}</tbody>
    </table>`;
  });
}
