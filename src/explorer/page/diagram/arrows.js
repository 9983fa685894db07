// The arrows of messages. An arrow is straight unless it would touch the mark of another step.

import { html } from "quorate/words";
import { toneOf } from "quorate/diagram/annotations";

/** The least distance between an arrow and the centre of another mark, in pixels. */
const CLEARANCE = 13;
/** The distance between a mark and the tip of its own arrow. */
const GAP = 8;

/** How far a message that never arrives moves down. */
const FLIGHT_DROP = 14;
/** The distance between the end of the late message and the lane of its receiver. */
const LATE_GAP = 20;

const endsInLoss = ({ kind }) => kind === "drop" || kind === "lost";

function touchesMark([x1, y1], [x2, y2], arrow, grid) {
  const [dx, dy] = [x2 - x1, y2 - y1];
  for (let row = arrow.sent + 1; row < arrow.ends; row += 1) {
    const x = grid.markX(row);
    if (x !== null && Math.abs(dx * (grid.y(row) - y1) - dy * (x - x1)) < CLEARANCE * Math.hypot(dx, dy)) return true;
  }
  return false;
}

/**
 * The end of a message that never arrives: before the lane of its receiver, or beside its sender if a partition stops it.
 * The late one stays on its way through all steps.
 */
function endOfFlight(arrow, grid) {
  const [from, to] = [grid.x(arrow.from), grid.x(arrow.to)];
  const side = to > from ? 1 : -1;
  const besideSender = from + side * grid.laneWidth * 0.42;
  if (arrow.is_late) return [arrow.cut_off_at === undefined ? to - side * LATE_GAP : besideSender, grid.endMark];
  return [arrow.cut_off_at <= arrow.sent ? besideSender : to - side * grid.laneWidth * 0.3, grid.y(arrow.sent) + FLIGHT_DROP];
}

/** The corners of an arrow. A detour runs between two lanes and crosses in its last row, which has no other mark. */
export function route(arrow, grid) {
  const isLost = endsInLoss(arrow);
  const [from, to] = [grid.x(arrow.from), grid.x(arrow.to)];
  const side = to >= from ? 1 : -1;
  const start = [from, grid.y(arrow.sent)];
  if (arrow.ends === null) return [start, endOfFlight(arrow, grid)];
  const end = [isLost ? to - (from === to ? -1 : side) * grid.laneWidth / 2 : to, grid.y(arrow.ends)];
  // A crash that loses a message has its own mark in the last row.
  const crossesOwnRow = isLost && ![null, to].includes(grid.markX(arrow.ends));
  // A message that a partition holds up waits beside its sender.
  if (from !== to && !crossesOwnRow && !arrow.held_until && !touchesMark(start, end, arrow, grid)) return [start, end];
  const tracks = Math.max(1, Math.min(4, Math.floor((grid.laneWidth / 2 - CLEARANCE) / 4)));
  const x = from + side * (CLEARANCE + 1 + 4 * (arrow.ends % tracks));
  const detour = [start, [x, start[1] + 10], [x, end[1] - 11]];
  return crossesOwnRow ? [...detour, [end[0], end[1] - 11], end] : [...detour, end];
}

/** `arrow` has the `points` of its route. A click passes `loss` to `inject`, if there is one. */
export function Arrow({ arrow, weight, isSelected, isDim, loss, inject }) {
  const { points } = arrow;
  const classes = ["arrow", arrow.kind, toneOf(arrow.sort ?? 0), weight, arrow.is_reply && "reply", isSelected && "chosen", isDim && "dim"]
    .filter(Boolean).join(" ");
  const target = loss && html`
    <path class="loss-target" d=${`M${points.join(" L")}`} onClick=${() => inject(loss)}><title>${loss.title}</title></path>`;
  if (arrow.ends === null) {
    const [cx, cy] = points[1];
    return html`<g class=${arrow.is_late ? "arrow late" : "arrow fly"} data-sent=${arrow.sent}>
      <path d=${`M${points.join(" L")}`} /><circle cx=${cx} cy=${cy} r=${arrow.is_late ? 6 : 3} />
    </g>${target}`;
  }
  const isLost = endsInLoss(arrow);
  const [[x0, y0], [x, y]] = points.slice(-2);
  const angle = Math.atan2(y - y0, x - x0);
  const tip = isLost ? [x, y] : [x - GAP * Math.cos(angle), y - GAP * Math.sin(angle)];
  const path = `M${[...points.slice(0, -1), tip].join(" L")}`;
  return html`<g class=${classes} data-sent=${arrow.sent} data-ends=${arrow.ends}>
    <path class="shaft" d=${path} />
    ${arrow.kind === "duplicate" && html`<path class="twin" d=${path} transform="translate(1 -4)" />`}
    ${isLost
      ? html`<path class="cross" d=${`M${x - 5} ${y - 5}l10 10m0 -10l-10 10`} />`
      : html`<path class="tip" d="M2 0l-10 -4.6v9.2z" transform=${`translate(${tip}) rotate(${angle * 180 / Math.PI})`} />`}
  </g>${target}`;
}
