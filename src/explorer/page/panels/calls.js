// The calls of clients as bars, numbered in the order of a linearization.
//
// Only the order of calls and returns matters, so the axis has no other steps. Each bar is as wide as its text needs.
// @ts-check

import { useLayoutEffect, useRef } from "preact/hooks";
import { after, cut, html, notation, plural } from "quorate/words";

/** Whether the run is a recorded history, whose steps are nothing but calls and returns. @type {(run: Run) => boolean} */
export const isHistory = (run) => run.diagram.events[0]?.kind === "invoke";

/** @type {(value: Value) => string} */
const textOf = (value) => cut(typeof value === "string" ? value : notation(value), 60);

/** @param {{ run: Run, row: number, select(row: number): void }} props */
export function Calls({ run, row, select }) {
  const { order = [], whole = true } = run.orders.find((one) => one.from <= row && row <= one.to) ?? {};
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    const last = ref.current?.querySelector(".stuck") ?? ref.current?.querySelector(".selected");
    if (last instanceof HTMLElement && ref.current) {
      const { clientWidth, clientHeight } = ref.current;
      ref.current.scrollTo(last.offsetLeft + last.offsetWidth - clientWidth + 40, last.offsetTop + 60 - clientHeight);
    }
  }, [run, row]);
  const clients = [...new Set(run.calls.map((call) => call.client))];
  const moments = [...new Set(run.calls.flatMap(({ invoked, returned }) => [invoked, returned ?? invoked]))]
    .sort((a, b) => a - b);
  // Column 1 has the names. Each moment has a line of the grid for its returns, and the next one for its calls.
  const line = (/** @type {number} */ at) => 2 + 2 * moments.findLastIndex((moment) => moment <= at);
  const position = (/** @type {Call} */ call) =>
    order.findIndex(([lane, turn]) => run.nodes[lane] === call.client && turn === call.turn) + 1;
  const hasReturned = (/** @type {Call} */ call) => call.returned !== null && call.returned <= row;
  const unplaced = whole ? [] : run.calls.filter((call) => hasReturned(call) && !position(call));
  const shown = run.calls.filter((call) => call.invoked <= row);
  // A call that its client has given up stays open, so the client's later calls go into the next line.
  const tracks = clients.map((client) => run.calls.filter((call) => call.client === client))
    .map((calls) => calls.map((_, turn) => calls.slice(0, turn).filter((call) => call.returned === null).length));
  const firstTrack = (/** @type {number} */ at) =>
    tracks.slice(0, at).reduce((sum, own) => sum + 1 + own[own.length - 1], 1);
  /** @type {(call: Call) => View} */
  const bar = (call) => {
    const [start, client] = [line(call.invoked) + 1, clients.indexOf(call.client)];
    const end = hasReturned(call) ? line(call.returned ?? row) : line(row) + 2;
    const badge = unplaced.includes(call) ? "✗" : position(call) || null;
    const state = unplaced.includes(call) ? "stuck" : hasReturned(call) ? "" : "open";
    const style = {
      gridColumn: `${start} / ${Math.max(start + 1, end)}`,
      gridRow: `${firstTrack(client) + tracks[client][call.turn]}`,
    };
    return html`<button type="button" style=${style} title=${`Invoked in step ${call.invoked}`}
      class=${`call ${state} ${[call.invoked, call.returned].includes(row) ? "selected" : ""}`}
      onClick=${() => select(hasReturned(call) ? call.returned ?? row : call.invoked)}>
      <span>${badge && html`<b>${badge}</b>`}${textOf(call.operation)}</span>
      <span class="answer">${hasReturned(call) ? `→ ${textOf(call.answer)}` : "no answer"}</span>
    </button>`;
  };
  return html`<section class="panel calls" aria-label="Calls of clients">
    <header>
      <h2>Calls <small>${after(row)}</small></h2>
      ${whole
        ? order.length > 0 && html`<small>Numbered in the order of a linearization</small>`
        : html`<small class="bad">Not linearizable: ${plural(unplaced.length, "call")} cannot be placed</small>`}
    </header>
    <div class="bars" ref=${ref} style=${{ gridTemplateColumns: `max-content repeat(${moments.length}, 4px auto)` }}>
      ${clients.map((client, at) => html`<span class="client" style=${{ gridRow: `${firstTrack(at)}` }}>${client}</span>`)}
      ${shown.map(bar)}
    </div>
  </section>`;
}
