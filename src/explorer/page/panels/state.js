// The state after a step: only its changes, or all of it as a tree with the same changes marked.

import { useState } from "preact/hooks";
import { html, after, cut, headOf, notation, partsOf } from "quorate/words";
import { childPath, compare, differences, sections } from "quorate/changes";

const MARKS = { A: "added", M: "modified", D: "deleted" };
/** Unchanged values that a section shows. */
const UNCHANGED_MAX = 80;

/** A value, truncated or replaced by its label until the user expands it. */
export function Value({ value, label, limit = 72 }) {
  const [open, setOpen] = useState(false);
  if (value === undefined) return html`<span class="none">—</span>`;
  const text = notation(value);
  if (text.length <= limit && (label ?? text) === text) return html`<code>${text}</code>`;
  return html`<code>${open ? text : cut(label ?? text, limit)} </code>
    <button type="button" class="more" aria-expanded=${open} onClick=${() => setOpen(!open)}>
      ${open ? "Show less" : "Show all"}
    </button>`;
}

function Leaf({ node, name, context }) {
  const { mark, label } = node;
  const value = (shown) => (node.isEncoded ? html`<code>${label}</code>` : html`<${Value} value=${shown} label=${label} />`);
  return html`<li class=${mark ? "change" : "leaf"} data-path=${`${context.name}.${node.path}`}>
    ${mark && html`<span class=${`badge mark-${mark}`} title=${MARKS[mark]} aria-label=${MARKS[mark]}>${mark}</span>`}
    <span class="path">${name} </span>
    <span class="delta">
      ${mark && mark !== "A" && html`<del>${value(node.before)}</del>`}
      ${mark === "M" && " → "}
      ${mark !== "D" && value(node.after)}
    </span>
    <${Pin} node=${node} context=${context} />
  </li>`;
}

function Pin({ node, context: { name, isNode, pins, togglePin } }) {
  const path = `${name}.${node.path}`;
  const pinned = pins.includes(path);
  return isNode && html`<button type="button" class="pin" aria-pressed=${pinned} title="Show on the timeline"
    onClick=${() => togglePin(path)}>${pinned ? "★" : "☆"}</button>`;
}

/** The parts of a node: those of the comparison, or those of a long unchanged value. */
function childrenOf(node) {
  if (node.children || node.mark || node.label || notation(node.after).length <= 44) return node.children;
  return partsOf(node.after)?.map(([name, value]) => compare(value, value, name, childPath(node.path, name)));
}

function Tree({ node, context, depth }) {
  const children = childrenOf(node);
  if (!children) return html`<${Leaf} node=${node} name=${node.name} context=${context} />`;
  return html`<li><details open=${(context.isNode && depth < 2) || Boolean(node.children) || context.filter !== ""}>
    <summary>
      <span
        class="path">${node.name} </span><code>${headOf(node.after)}</code><${Pin} node=${node} context=${context} />
    </summary>
    <ul class="tree">${children.filter(context.matches).map((child) => html`
      <${Tree} node=${child} context=${context} depth=${depth + 1} />`)}</ul>
  </details></li>`;
}

function renderSection({ name, isNode, note, trees }, { changedOnly, filter, pins, togglePin }) {
  const text = (node) =>
    `${name} ${node.path} ${node.label ?? ""} ${notation(node.before)} ${notation(node.after)}`.toLowerCase();
  const matches = (node) => !filter || text(node).includes(filter.toLowerCase()) || childrenOf(node)?.some(matches);
  const context = { name, isNode, filter, matches, pins, togglePin };
  const nodes = (changedOnly ? trees.flatMap(differences) : trees).filter(matches);
  const shown = nodes.filter((node, at) => at < UNCHANGED_MAX || node.mark);
  const render = (node) => (changedOnly
    ? html`<${Leaf} node=${node} name=${node.path.replace(/^(state|history)\._?/, "")} context=${context} />`
    : html`<${Tree} node=${node} context=${context} depth=${0} />`);
  return nodes.length > 0 && html`<section key=${name}>
    <h3>${name} <small>${note}</small></h3>
    <ul class="tree">${shown.map(render)}</ul>
    ${shown.length < nodes.length && html`<p class="hint">${nodes.length - shown.length} more: use the filter</p>`}
  </section>`;
}

export function StatePanel({ run, row, changedOnly, setChangedOnly, pins, togglePin }) {
  const [filter, setFilter] = useState("");
  const options = { changedOnly, filter, pins, togglePin };
  const parts = sections(run, row).map((section) => renderSection(section, options)).filter(Boolean);
  const empty = row === 0 ? "Choose “all” to see the initial state." : "This step changes nothing.";
  const { message, timer, choice } = run.steps[row - 1]?.action ?? {};
  const input = run.explanation?.has_internals ? null : message ?? timer ?? choice ?? null;
  return html`<section class="panel state" aria-label=${`State ${after(row)}`}>
    <header>
      <h2>State <small>${after(row)}</small></h2>
      <div class="tabs" role="group" aria-label="Show">
        <button type="button" aria-pressed=${changedOnly} onClick=${() => setChangedOnly(true)}>changed</button>
        <button type="button" aria-pressed=${!changedOnly} onClick=${() => setChangedOnly(false)}>all</button>
      </div>
    </header>
    <input class="filter" type="search" placeholder="Filter by node, field or value" aria-label="Filter the state"
      value=${filter} onInput=${(event) => setFilter(event.currentTarget.value)} />
    <div class=${`scroll ${changedOnly ? "changes" : "whole"}`} tabindex="0" aria-label="State">
      ${input !== null && !filter && html`<details class="input">
        <summary>Full value of step ${row}</summary><code>${notation(input)}</code>
      </details>`}
      ${parts.length ? parts : html`<p class="hint">${filter ? "No match." : empty}</p>`}
    </div>
  </section>`;
}
