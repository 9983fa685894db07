// The space-time diagram: a lane for each node, and a line for each step.
//
// Labels have their own column right of the lanes, so they cover neither arrows nor each other. The lines are also the
// accessible list of steps. Only the visible ones are rendered, except for printing.

import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { html, equal } from "quorate/words";
import { useListener } from "quorate/hooks";
import { annotationsOf, drawnArrows, markOf, showsSaves, weightOf } from "quorate/diagram/annotations";
import { Arrow, route } from "quorate/diagram/arrows";
import { Endnotes, Waits } from "quorate/diagram/endnotes";
import { CrashTargets, lossAt } from "quorate/diagram/faults";
import { nodeAt } from "quorate/fields";
import { LABEL_CHARACTER, laneLabels, namesOn, wrapped } from "quorate/diagram/lanes";
import { LABEL_LINE, Phases } from "quorate/diagram/phases";
import { causalPast, foldsOf } from "quorate/diagram/folding";
import { headline, tagsOf } from "quorate/diagram/labels";
import { Leases, leasesOf } from "quorate/diagram/leases";
import { Logs } from "quorate/diagram/logs";
import { Mark } from "quorate/diagram/marks";
import { Names } from "quorate/diagram/names";
import { END_MARK, NARROW_LABELS, linesOf } from "quorate/diagram/rows";

// In pixels.
/** The height of a usual line. */
const LINE = 28;
/** The height of the names above the lanes. */
const HEADS_MAX = 70;
const LEFT = 46;
/** The width of a character in the name of a lane. */
const HEAD_CHARACTER = 7.9;
const LANE_MIN = 16;
/** An arrow can pass between the marks of two such lanes. Only a phone gets narrower ones. */
const LANE_CLEAR = 28;
/** A word of nine letters fits such a lane. */
const LANE_WORD = 64;
const LANE_MAX = 220;
/** What the texts of the steps keep if the lanes need no more, and when they grow for whole words. */
const LABELS_USUAL = 460;
const LABELS_TIGHT = 320;
/** The lanes take at least this share of the width. */
const LANES_SHARE = 0.42;
const LABELS_MIN = 130;
const PAPER_WIDTH = 700;
/** The lines of a short run grow to fill this in a file. */
const PAPER_HEIGHT = 640;
/** How much is rendered above and below the visible lines. */
const OVERSCAN = 180;

/** The range of pixels to render in a scrolling element, and its width. With `paperWidth`, that is everything. */
function useViewport(ref, paperWidth) {
  const [viewport, setViewport] = useState({ first: 0, last: 1000, width: 800 });
  const [printing, setPrinting] = useState(false);
  useListener("beforeprint", () => setPrinting(true));
  useListener("afterprint", () => setPrinting(false));
  useLayoutEffect(() => {
    const element = ref.current;
    const measure = () => {
      const { scrollTop, clientWidth: width, clientHeight: height } = element;
      // The range moves by whole blocks, so that most scrolling renders nothing.
      const first = (Math.floor(scrollTop / OVERSCAN) - 1) * OVERSCAN;
      const next = { first, last: first + height + 3 * OVERSCAN, width, height };
      setViewport((old) => (equal(old, next) ? old : next));
    };
    const observer = new ResizeObserver(measure);
    measure();
    observer.observe(element);
    element.addEventListener("scroll", measure, { passive: true });
    return () => observer.disconnect();
  }, []);
  if (paperWidth) return { first: 0, last: Infinity, width: paperWidth, height: PAPER_HEIGHT };
  return printing ? { first: 0, last: Infinity, width: PAPER_WIDTH, printing } : viewport;
}

/** The width at which some texts fit a lane, as far as that leaves `rest` for the steps. */
function widthFor(needs, laneCount, width, rest) {
  const room = Math.max(width * LANES_SHARE, width - LEFT - rest) / laneCount;
  return Math.min(LANE_MAX, room, Math.ceil(Math.max(0, ...needs)));
}

/** The pixel positions of lanes. A hidden one is at null. */
function columnsOf(run, hidden, width) {
  const lanes = run.nodes.map((_, lane) => lane).filter((lane) => !hidden.includes(lane));
  const labels = namesOn(run, lanes);
  // Slanted names cost a row of the run. A broken word is hard to read.
  const heads = lanes.map((lane) => run.nodes[lane].length * HEAD_CHARACTER + 4);
  const words = labels.flatMap((label) => label.split(" ")).map(({ length }) => length * LABEL_CHARACTER);
  const laneWidth = Math.floor(Math.max(
    LANE_MIN,
    widthFor([LANE_CLEAR], lanes.length, width, LABELS_MIN + 10),
    Math.min(LANE_WORD, widthFor(words, lanes.length, width, LABELS_MIN + 10)),
    widthFor([LANE_MAX], lanes.length, width, LABELS_USUAL),
    widthFor(heads, lanes.length, width, LABELS_TIGHT),
    widthFor(words, lanes.length, width, LABELS_TIGHT),
  ));
  const labelLines = Math.max(0, ...labels.map((name) => wrapped(name, laneWidth).length));
  const x = (lane) => (lanes.includes(lane) ? LEFT + (lanes.indexOf(lane) + 0.5) * laneWidth : null);
  const margin = leasesOf(run)[lanes.at(-1)].some(({ slot }) => slot > 0) ? laneWidth / 2 : 10;
  return { lanes, laneWidth, labelLines, x, left: LEFT, width: LEFT + lanes.length * laneWidth + margin };
}

/** The same with the positions of rows. The mark of a row without a line of its own is at null. */
function gridOf(run, columns, { lines, lineOf, end, height }) {
  const line = (row) => lines[lineOf[row]];
  const isFolded = (row) => Boolean(line(row).label);
  const onlySends = (row) => !isFolded(row) && row < line(row).to;
  const middle = (own) => Math.min(own.height / 2, own.height - own.below);
  const y = (row) => (row === null ? height : line(row).top + (onlySends(row) ? 5 : middle(line(row))));
  const markX = (row) => (row === 0 || isFolded(row) || onlySends(row) ? null : columns.x(run.diagram.events[row - 1].lane));
  return { ...columns, line, y, isFolded, markX, end, endMark: end + END_MARK, height };
}

/** `opened` are the first rows of the folds that are open. `inject` adds a fault, if the page can. With `paperWidth`, the diagram is for a file, and no step is selected. */
export function Diagram({ run, cause, row, select, view, hidden, toggleLane, matches, inject, paperWidth, opened, setOpened }) {
  const ref = useRef(null);
  const { first, last, width, height, printing } = useViewport(ref, paperWidth);
  const folds = useMemo(() => foldsOf(run, cause, view), [run, cause, view.auto, view.local]);
  const isClosed = (fold) => !printing && !opened.includes(fold.from) && (row < fold.from || row > fold.to);
  const joins = (at) => {
    const join = view.auto && run.diagram.loop_to !== at - 1 && run.explanation?.joins?.[at - 1];
    if (join !== "sent") return join;
    const needsLine = row === at - 1 || headline(run, at - 1).note || tagsOf(run, at - 1, cause).length > 0
      || weightOf(run, at - 1) === "key";
    return !needsLine && join;
  };
  const columns = useMemo(() => columnsOf(run, hidden, width), [run, hidden, width]);
  const labelWidth = Math.max(LABELS_MIN, width - columns.width);
  const room = (height ?? 0) - HEADS_MAX;
  // The selected row changes the lines only if it would have none of its own.
  const unfolded = folds.find(({ from, to }) => from <= row && row <= to) ?? (run.explanation?.joins?.[row] === "sent" && row);
  const layout = useMemo(() => linesOf(run, cause, folds.filter(isClosed), joins, { width: labelWidth, room, columns }),
    [folds, opened, unfolded, columns, room, printing]);
  const grid = gridOf(run, columns, layout);
  const past = view.causes && !paperWidth && causalPast(run.diagram, [row]);
  const isDim = (at) => past && !past.has(at);
  useLayoutEffect(() => {
    const element = ref.current;
    const line = grid.line(row);
    const bottom = row === run.steps.length ? grid.height : line.top + line.height + LINE;
    const lowest = bottom + element.firstChild.offsetHeight - element.clientHeight;
    element.scrollTop = Math.max(lowest, Math.min(element.scrollTop, line.top - LINE));
  }, [row, folds, height, width]);
  const shown = layout.lines.filter((line) => (line.top >= first && line.top <= last) || line.to === row);
  const isVisible = (from, to) => grid.y(from) <= last && grid.y(to ?? from) >= first;
  const minWidth = `${grid.width + LABELS_MIN}px`;
  const renderLine = (line) => {
    const at = line.label ? line.from : line.to;
    const isMatch = matches.some((match) => match >= line.from && match <= line.to);
    const classes =
      [line.label ? "fold" : "step", isMatch && "match", isDim(at) && "dim", run.steps[at - 1]?.fault && "fault",
        at > (run.diagram.loop_to ?? Infinity) && "looped", line.part, weightOf(run, at)];
    return html`
      <div key=${at} id=${`step-${at}`} role="option" class=${classes.filter(Boolean).join(" ")}
        aria-selected=${at === row && !paperWidth} aria-posinset=${at + 1} aria-setsize=${run.steps.length + 1}
        style=${{ top: `${line.top}px`, height: `${line.height}px`, paddingLeft: `${grid.width}px` }}
        onClick=${() => (line.label ? setOpened([...opened, at]) : select(at))}>
        ${!line.label && weightOf(run, at) === "key" && html`<span class="bar" />`}
        <span class="at">${line.label ? "⋮" : line.from < at ? `${line.from}–${at}` : at}</span>
        ${line.label
          ? html`<div class="label" title="Click to expand">
            <div>▸ ${at}–${line.to}: ${line.label}</div>${line.note && html`<div class="note">${line.note}</div>`}
          </div>`
          : html`<${Label} run=${run} row=${at} cause=${cause} isReply=${line.part === "reply"} />`}
        ${inject && !line.label && html`<${CrashTargets} ...${{ run, grid, inject }} row=${at} />`}
      </div>`;
  };
  return html`
    <div class="space" ref=${ref} tabindex="-1">
      <${LaneHeads} run=${run} row=${row} grid=${grid} toggleLane=${toggleLane} minWidth=${minWidth} />
      <div class=${labelWidth < NARROW_LABELS ? "rows narrow" : "rows"} role="listbox" tabindex="0" aria-label="Steps" aria-activedescendant=${`step-${row}`}
        style=${{ height: `${grid.height}px`, minWidth }}>
        ${shown.map(renderLine)}
        <${Endnotes} run=${run} grid=${grid} />
        <${Drawing} ...${{ run, grid, shown, row, select, isDim, isVisible, inject }} />
      </div>
    </div>`;
}

function LaneHeads({ run, row, grid, toggleLane, minWidth }) {
  const names = run.nodes;
  const phases = names.map((_, lane) => {
    const halt = run.diagram.spans.find((span) => span.lane === lane && span.from <= row && row < (span.to ?? Infinity));
    return halt ? { name: halt.what, tone: "bad" } : laneLabels(run)[lane][row];
  });
  const longest = Math.min(16, Math.max(...grid.lanes.map((lane) => names[lane].length))) * HEAD_CHARACTER;
  const isSlanted = longest + 4 > grid.laneWidth;
  const phaseHeight = Math.max(grid.labelLines, run.diagram.spans.length > 0) * LABEL_LINE + 2;
  const height = `${(isSlanted ? longest / 2 + 24 : 28) + phaseHeight}px`;
  return html`<div class=${isSlanted ? "lanes slanted" : "lanes"} style=${{ height, minWidth, "--phases": `${phaseHeight}px` }}>
    ${grid.lanes.map((lane) => html`
      <button key=${lane} type="button" class="lane-head" title=${[nodeAt(run, 0, lane).command, `Hide ${names[lane]}`].filter(Boolean).join("\n")}
        style=${{ left: `${grid.x(lane)}px` }} onClick=${() => toggleLane(lane)}>${names[lane]}</button>`)}
    ${grid.lanes.map((lane) => html`
      <span class=${`lane-phase tone-${phases[lane].tone}`} title=${phases[lane].name}
        style=${{ left: `${grid.x(lane)}px` }}>${wrapped(phases[lane].name, grid.laneWidth).join("\n")}</span>`)}
    ${run.diagram.loop_to !== null && html`<span class="tag warn loop-label">
      ↻ Steps ${run.diagram.loop_to + 1} to ${run.steps.length} repeat forever
    </span>`}
  </div>`;
}

function Label({ run, row, cause, isReply }) {
  const tags = tagsOf(run, row, cause);
  const { who, what, note } = headline(run, row, isReply);
  const record = run.explanation?.records?.[row - 1];
  const [before, behind] = record ? note.split(record) : [note];
  return html`
    <div class="label" title=${[run.steps[row - 1]?.sentence, run.diagram.events[row - 1]?.note].filter(Boolean).join("\n")}>
      <div>${who && html`<span class="who">${who} </span>`}<span class="what">${what}</span></div>
      ${note && html`<div class="note">${before}${behind !== undefined && html`<b class="recorded">${record}</b>`}${behind}</div>`}
      ${annotationsOf(run).remarks[row]?.map((remark) => html`<div class="remark">${remark}</div>`)}
    </div>
    <div class="tags">${tags.map(([tone, word]) => html`<span class=${`tag ${tone}`}>${word}</span>`)}</div>`;
}

function Drawing({ run, grid, shown, row, select, isDim, isVisible, inject }) {
  const { diagram } = run;
  const { x, y } = grid;
  const hasArrow = (arrow) => isVisible(arrow.sent, arrow.is_late ? run.steps.length : arrow.ends) && x(arrow.from) !== null && x(arrow.to) !== null
    && (arrow.is_late || !grid.isFolded(arrow.ends ?? arrow.sent)) && arrow.kind !== "cut";
  const freeSide = (at) => (diagram.arrows.some(({ ends, from, to }) => ends === at && from > to) ? -1 : 1);
  const marked = shown.map((line) => line.to).filter((at) => grid.markX(at) !== null);
  const rows = shown.filter((line) => !line.label).map((line) => line.to);
  const arrows = useMemo(() => drawnArrows(run), [run]).filter(hasArrow).map((arrow) => ({ ...arrow, points: route(arrow, grid) }));
  const hasSaves = showsSaves(run);
  return html`<svg class="drawing" width=${grid.width} height=${grid.height} aria-hidden="true">
    ${diagram.bands.map((band) => html`<${Partition} band=${band} arrows=${diagram.arrows} grid=${grid} />`)}
    ${grid.lanes.map((lane) => html`<line class="lane" x1=${x(lane)} x2=${x(lane)} y2=${grid.height} />`)}
    <${Phases} ...${{ run, grid, isVisible }} />
    <${Leases} ...${{ run, grid, isVisible }} />
    ${diagram.spans.filter((span) => x(span.lane) !== null).map(({ what, lane, from, to }) => html`
      <g class=${`span ${what}`}><rect x=${x(lane) - 9} y=${y(from)}
        width="18" height=${y(to) - y(from)} rx="5" /></g>`)}
    ${arrows.map((arrow) => html`
      <${Arrow} arrow=${arrow} weight=${weightOf(run, arrow.ends)} isSelected=${arrow.ends === row} isDim=${isDim(arrow.ends)}
        loss=${inject && lossAt(run, arrow)} inject=${inject} />`)}
    ${arrows.filter(({ kind }) => kind === "forged").map(({ from, sent }) => html`<${Mark} kind="forged" x=${x(from)} y=${y(sent)} />`)}
    ${diagram.loop_to !== null && html`<${Loop} top=${grid.line(diagram.loop_to + 1).top} bottom=${grid.end - 4} />`}
    <${Phases} ...${{ run, grid, isVisible }} areNames />
    <${Waits} run=${run} grid=${grid} />
    <${Logs} ...${{ run, grid, rows }} />
    <${Names} ...${{ run, grid, rows }} arrows=${arrows.filter(({ ends }) => !isDim(ends))} />
    ${marked.map((at) => html`<g key=${at} data-row=${at} class=${isDim(at) ? "dim" : weightOf(run, at)} onClick=${() => select(at)}>
      <${Mark} kind=${markOf(run, at)} x=${grid.markX(at)} y=${y(at)} />
      ${run.explanation?.records?.[at - 1] && html`<${Mark} kind="record" x=${grid.markX(at)} y=${y(at)} />`}
      ${hasSaves && diagram.events[at - 1].saves && html`<${Mark} kind="save" x=${grid.markX(at) + 11 * freeSide(at)} y=${y(at) - 7} />`}
    </g>`)}
  </svg>`;
}

function Partition({ band, arrows, grid }) {
  const [top, bottom] = [grid.y(band.from), grid.y(band.to)];
  const side = (lane) => band.sides.findIndex((lanes) => lanes.includes(lane));
  const borders = grid.lanes.slice(1).filter((lane, at) => side(lane) !== side(grid.lanes[at]));
  const links = arrows.filter(({ kind, sent, from, to }) =>
    kind === "cut" && sent === band.from && grid.x(from) !== null && grid.x(to) !== null);
  return html`<g class="band">
    <rect x=${LEFT} y=${top} width=${grid.lanes.length * grid.laneWidth} height=${bottom - top} />
    ${borders.map((lane) => grid.x(lane) - grid.laneWidth / 2).map((x) => html`
      <line x1=${x} x2=${x} y1=${top} y2=${bottom} /><text x=${x} y=${top - 3}>partition</text>`)}
    ${links.map(({ from, to }, at) => html`
      <${CutLink} from=${grid.x(from)} to=${grid.x(to)} y=${top + LINE * ((at + 1) / (links.length + 1) - 0.5)} />`)}
  </g>`;
}

/** A direction in which no message passes: a dashed arrow that ends at a bar. */
function CutLink({ from, to, y }) {
  const side = Math.sign(to - from);
  const end = to - 6 * side;
  return html`<g class="cut-link">
    <path stroke-dasharray="4 3" d=${`M${from} ${y}H${end}`} />
    <path d=${`M${end} ${y}l${-7 * side} -4m0 8L${end} ${y}m0 -5v10`} />
  </g>`;
}

function Loop({ top, bottom }) {
  return html`<g class="loop">
    <path d=${`M18 ${bottom} h-2 q-8 0 -8 -8 V${top + 8} q0 -8 8 -8 h2`} />
    <path class="tip" d=${`M24 ${top}l-8 -4.6v9.2z`} />
  </g>`;
}
