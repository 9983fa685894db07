// The panel below the diagram: a slider with the faults of the run, and tracks for a property and pinned fields.

import { useEffect, useState } from "preact/hooks";
import { html, cut, equal, notation } from "quorate/words";
import { readPath } from "quorate/changes";
import { headline } from "quorate/diagram/labels";
import { Icon } from "quorate/diagram/marks";

const PLAY_MS = 700;

const percent = (run, steps) => `${(steps / Math.max(1, run.steps.length)) * 100}%`;

function Track({ run, row, tone = "", name, children }) {
  return html`<div class=${`track ${tone}`}>
    <span class="name">${name}</span><div class="line">${children}<i style=${{ left: percent(run, row) }} /></div>
  </div>`;
}

/** The stretches of rows in which a pinned field keeps its value. */
function stretchesOf(run, path) {
  const stretches = [];
  run.states.forEach((_, row) => {
    const value = readPath(run, row, path);
    if (row > 0) stretches.at(-1).to = row;
    if (row === 0 || !equal(stretches.at(-1).value, value)) stretches.push({ from: row, to: row, value });
  });
  return stretches;
}

/** The step in a sentence, which screen readers announce. */
function sentence(run, row) {
  if (row === 0) return `Start of ${run.setting}`;
  const flags = run.diagram.flags.filter((flag) => flag.row === row);
  const findings = flags.map(({ property, witness }) => ` ${property} ${witness ? "reached" : "violated"}.`);
  return `Step ${row} of ${run.steps.length}: ${run.steps[row - 1].sentence}.${findings.join("")}`;
}

/** A button above the slider for each fault. */
function Faults({ run, select }) {
  const rows = run.steps.flatMap(({ fault }, at) => (fault ? [at + 1] : []));
  return rows.length > 0 && html`<div class="faults">${rows.map((row) => {
    const { who, what } = headline(run, row);
    return html`<button type="button" tabindex="-1" title=${`Step ${row}: ${who} ${what}`} style=${{ left: percent(run, row) }}
      onClick=${() => select(row)}><${Icon} kind=${run.diagram.events[row - 1].kind} /></button>`;
  })}</div>`;
}

export function Timeline({ run, row, select, chosen, pins, togglePin }) {
  const [playing, setPlaying] = useState(false);
  const last = run.steps.length;
  useEffect(() => {
    const timer = playing && setTimeout(() => (row < last ? select(row + 1) : setPlaying(false)), PLAY_MS);
    return () => clearTimeout(timer);
  }, [playing, row]);
  const play = () => {
    if (row >= last) select(0);
    setPlaying(!playing);
  };
  const bar = ({ from, to }, title, text) => html`
    <button type="button" tabindex="-1" title=${`From step ${from}: ${title}`} onClick=${() => select(from)}
      style=${{ left: percent(run, from), width: `max(9px, ${percent(run, to - from)} - ${text ? 2 : 0}px)` }}>${text}</button>`;
  const unpin = (path) => html`
    <button type="button" class="pin" aria-pressed="true" title=${`Remove ${path}`} onClick=${() =>
      togglePin(path)}>★</button>
    ${path.replace(".state.", ".")}`;
  // A finding lasts until the step after its last row. One in the last step needs no track.
  const property = run.properties.find(({ name, found }) => name === chosen && found[0]?.from < last);
  const tone = property?.witness ? "seen" : property?.by_graph ? "open" : "bad";
  return html`<section class="panel timeline" aria-label="Timeline">
    <p class="said" role="status">${sentence(run, row)}</p>
    <div class="scrub">
      <span><button type="button" class="quiet" onClick=${play}>${playing ? "❚❚ Pause" : "▶ Play"}</button></span>
      <div class="slider">
        <${Faults} run=${run} select=${select} />
        <input type="range" min="0" max=${last} value=${row} aria-label="Step" aria-valuetext=${sentence(run, row)}
          onInput=${(event) => select(Number(event.currentTarget.value))} />
      </div>
      <output>${row} / ${last}</output>
    </div>
    <div class="tracks">
      ${property && html`<${Track} run=${run} row=${row} tone=${tone} name=${chosen}>
        ${property.found.map((finding) => bar({ ...finding, to: Math.min(last, finding.to + 1) }, finding.evidence))}
      <//>`}
      ${run.diagram.loop_to !== null && html`<${Track} run=${run} row=${row} tone="pinned looped" name="loop">
        ${bar({ from: run.diagram.loop_to, to: last }, "the loop", "↻ repeats forever")}
      <//>`}
      ${pins.map((path) => html`<${Track} key=${path} run=${run} row=${row} tone="pinned" name=${unpin(path)}>
        ${stretchesOf(run, path).map((one) => bar(one, notation(one.value), cut(notation(one.value), 18)))}
      <//>`)}
    </div>
  </section>`;
}
