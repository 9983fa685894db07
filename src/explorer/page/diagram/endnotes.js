// What has not happened by the end of a run: the rows below its steps, and the marks of the nodes that wait forever.
// @ts-check

import { html } from "quorate/words";
import { annotationsOf } from "quorate/diagram/annotations";
import { wrapped } from "quorate/diagram/lanes";
import { Mark } from "quorate/diagram/marks";
import { LABEL_LINE } from "quorate/diagram/phases";

/** The text of the endnotes, right of the lanes. @param {{ run: Run, grid: Grid }} props */
export function Endnotes({ run, grid }) {
  const { endnotes } = annotationsOf(run);
  const place = { top: `${grid.end}px`, height: `${grid.height - grid.end}px`, paddingLeft: `${grid.width}px` };
  return endnotes.length > 0 && html`<div class="endnotes" style=${place}>${endnotes.map(({ kind, who, what, note }) => html`
    <div class=${`endnote ${kind}`}>
      ${what && html`<div><span class="who">${who} </span><b class="what">${what}</b></div>`}<div class="note">${note}</div>
    </div>`)}</div>`;
}

/** An hourglass on the lane of each node that waits, and what it waits for. @param {{ run: Run, grid: Grid }} props */
export function Waits({ run, grid }) {
  return annotationsOf(run).waits.filter(({ lane }) => grid.lanes.includes(lane)).map(({ lane, label }) => html`<g class="waiting-node">
    <${Mark} kind="waits" x=${grid.x(lane)} y=${grid.endMark} />
    <text class="wait-name">${wrapped(label, grid.laneWidth).map((line, at) => html`
      <tspan x=${grid.x(lane)} y=${grid.endMark + 24 + at * LABEL_LINE}>${line} </tspan>`)}</text>
  </g>`);
}
