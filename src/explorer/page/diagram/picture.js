// The diagram as an SVG file that looks like the page, with a title, the evidence and the legend.
//
// The browser lays the whole diagram out, invisibly. Each box, line of text and shape is then copied to plain SVG,
// because many programs cannot show HTML inside an SVG file.
// @ts-check

import { render } from "preact";
import { html, prose } from "quorate/words";
import { Diagram } from "quorate/diagram/diagram";
import { Legend } from "quorate/diagram/marks";

// In pixels.
const WIDTH_MIN = 1000;
const LANE = 100;
const LABELS = 480;

const FONT = ["font-family", "font-size", "font-weight", "font-style"];
const PAINT = ["fill", "fill-opacity", "stroke", "stroke-width", "stroke-opacity", "stroke-dasharray", "stroke-linejoin", "opacity"];
const TRANSPARENT = "rgba(0, 0, 0, 0)";

/** @type {(name: string, attributes: Record<string, string | number>, ...children: (Node | string)[]) => Element} */
function shape(name, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  element.append(...children);
  return element;
}

/** @type {(element: Element, properties: string[]) => Record<string, string>} */
function styleOf(element, properties) {
  const style = getComputedStyle(element);
  return Object.fromEntries(properties.map((name) => [name, style.getPropertyValue(name)]));
}

/** A part of a drawing, with attributes in the place of the style sheet. @type {(node: Node) => Node} */
function copyOfShape(node) {
  if (!(node instanceof Element)) return node.cloneNode();
  const own = Object.fromEntries([...node.attributes].map(({ name, value }) => [name, value]));
  const style = styleOf(node, node.localName === "text" ? [...PAINT, ...FONT, "text-anchor", "paint-order"] : PAINT);
  return shape(node.localName, { ...own, ...style }, ...[...node.childNodes].map(copyOfShape));
}

/** A text in the lines into which the browser has broken it. @type {(node: Text, parent: Element) => Element[]} */
function copyOfText(node, parent) {
  const range = new Range();
  /** @type {{ first: DOMRect, right: number, start: number, end: number }[]} */
  const lines = [];
  for (const { 0: letter, index: start } of node.data.matchAll(/\S/gu)) {
    const end = start + letter.length;
    range.setStart(node, start);
    range.setEnd(node, end);
    const box = range.getBoundingClientRect();
    const last = lines.at(-1);
    if (last?.first.top === box.top) Object.assign(last, { right: box.right, end });
    else lines.push({ first: box, right: box.right, start, end });
  }

  // With `textLength`, a line keeps its room on a machine that has other fonts.
  const style = { ...styleOf(parent, FONT), fill: getComputedStyle(parent).color };
  return lines.map(({ first, right, start, end }) =>
    shape("text", { ...style, x: first.x, y: first.y + 0.8 * first.height, textLength: Math.abs(right - first.x) }, node.data.slice(start, end)));
}

/** An element with its background and all that it contains. @type {(element: Element) => Node} */
function copyOf(element) {
  const { x, y, width, height } = element.getBoundingClientRect();
  if (element instanceof SVGElement) return shape("g", { transform: `translate(${x} ${y})` }, copyOfShape(element));

  const group = shape("g", {});
  const { backgroundColor: fill, borderTopLeftRadius: rx, borderBottomWidth, borderBottomColor } = getComputedStyle(element);
  if (fill !== TRANSPARENT) group.append(shape("rect", { x, y, width, height, rx, fill }));

  const rule = parseFloat(borderBottomWidth);
  if (rule > 0) group.append(shape("rect", { x, y: y + height - rule, width, height: rule, fill: borderBottomColor }));

  for (const child of element.childNodes) {
    if (child instanceof Text) group.append(...copyOfText(child, element));
    else if (child instanceof Element && child.getClientRects().length > 0) group.append(copyOf(child));
  }
  return group;
}

/**
 * The text of the file. `diagram` has the settings of the diagram on the page, and `title` replaces the usual one.
 * @type {(run: Run, diagram: object, title?: string) => string}
 */
export function pictureOf(run, diagram, title) {
  const { goal, instance, explanation } = run;
  const verdict = explanation?.refusal ? " cannot be checked" : goal ? `: ${goal.property} is ${goal.outcome}` : "";
  const heading = title ?? instance.protocol + verdict;
  // The picture has the width of the page, unless that is too narrow for a file.
  const paperWidth = Math.max(WIDTH_MIN, LABELS + LANE * run.nodes.length, document.querySelector(".space")?.clientWidth ?? 0);

  const paper = document.body.appendChild(document.createElement("div"));
  try {
    paper.className = "paper";
    paper.style.width = `${paperWidth}px`;
    render(html`
      <header><h1>${prose(heading)}</h1><p class=${goal?.outcome === "violated" ? "wrong" : ""}>${goal?.evidence}</p><small>${run.setting}</small></header>
      <${Diagram} ...${{ ...diagram, run, paperWidth }} matches=${[]} />
      <${Legend} run=${run} />`, paper);

    const { x, y, width, height } = paper.getBoundingClientRect();
    const file = shape("svg", { width, height, viewBox: `${x} ${y} ${width} ${height}`, role: "img" }, shape("title", {}, heading), copyOf(paper));
    // XML has no control characters, and a model's text may.
    return new XMLSerializer().serializeToString(file).replace(/[\p{Cc}\uFFFE\uFFFF]/gu, " ");
  } finally {
    render(null, paper);
    paper.remove();
  }
}
