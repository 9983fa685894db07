// The panel below the diagram: the selected step in a sentence, and the timeline.

import { useEffect, useState } from "preact/hooks";
import { html, cut, equal, notation } from "quorate/words";
import { readPath } from "quorate/changes";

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
      style=${{ left: percent(run, from), width: `max(9px, ${percent(run, to - from)} - 2px)` }}>${text}</button>`;
  const unpin = (path) => html`
    <button type="button" class="pin" aria-pressed="true" title=${`Remove ${path}`} onClick=${() =>
      togglePin(path)}>★</button>
    ${path.replace(".state.", ".")}`;
  const property = run.properties.find(({ name, found }) => name === chosen && found.length);
  const tone = property?.witness ? "seen" : property?.by_graph ? "open" : "bad";
  return html`<section class="panel timeline" aria-label="Timeline">
    <p class="said" role="status">${sentence(run, row)}</p>
    <div class="scrub">
      <span><button type="button" class="quiet" onClick=${play}>${playing ? "❚❚ Pause" : "▶ Play"}</button></span>
      <input type="range" min="0" max=${last} value=${row} aria-label="Step" aria-valuetext=${sentence(run, row)}
        onInput=${(event) => select(Number(event.currentTarget.value))} />
      <output>${row} / ${last}</output>
    </div>
    <div class="tracks">
      ${property && html`<${Track} run=${run} row=${row} tone=${tone} name=${chosen}>
        ${property.found.map((finding) => bar(finding, finding.evidence))}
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
