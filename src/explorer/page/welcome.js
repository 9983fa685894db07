// The picture on the start page, which shows how to read a run.
// @ts-check

import { html } from "quorate/words";

/** @type {[string, number][]} */
const LANES = [["participant", 60], ["coordinator", 200], ["participant", 340]];

/** A message between two lanes. @param {{ from: number, to: number, top: number, name: string }} props */
function Message({ from, to, top, name }) {
  return html`<path class="sent" d=${`M${from} ${top}L${to} ${top + 22}`} marker-end="url(#welcome-tip)" />
    <text x=${(from + to) / 2} y=${top + 3}>${name}</text>`;
}

export function Welcome() {
  return html`<figure class="welcome">
    <svg viewBox="0 0 400 160" role="img" aria-label="Two participants vote yes, the coordinator crashes, and both wait forever">
      <marker id="welcome-tip" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
        <path d="M0 0L8 4L0 8z" />
      </marker>
      ${LANES.map(([name, x]) => html`<text x=${x} y="13" font-weight="600">${name}</text>
        <path d=${`M${x} 20V${name === "coordinator" ? 122 : 138}`} />`)}
      ${[60, 340].map((x) => html`<${Message} from=${200} to=${x} top=${36} name="Prepare" />
        <${Message} from=${x} to=${200} top=${78} name="Yes" />
        <text class="wrong" x=${x} y="153">waits forever</text>`)}
      <path class="wrong" d="M193 115l14 14m0 -14l-14 14" />
      <text class="wrong" x="200" y="153">crashes</text>
    </svg>
    <figcaption>A run has a lane for each node. Time runs down.</figcaption>
  </figure>`;
}
