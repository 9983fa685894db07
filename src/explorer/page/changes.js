// What a step changes. The state panel in both modes and the step search read this.

import { equal, nameOf, notation, partsOf, variantOf } from "quorate/words";

/** The state after a step, with its parts read from the pool. */
export function stateAt(run, row) {
  const state = run.states[Math.min(row, run.states.length - 1)];
  const read = (index) => run.pool[index];
  const nodes = state.nodes.map(read).map(({ labels, ...node }) => ({ ...node, ...labels }));
  return { ...state, nodes, network: state.network.map(read), history: read(state.history) };
}

/** Pairs the parts of two values as [name, before, after]. Lists are aligned at both ends. */
function pairParts(before, after) {
  const [old, young] = [partsOf(before), partsOf(after)];
  if (old.length !== young.length && (old[0] ?? young[0])[0] === "[0]") {
    const shorter = Math.min(old.length, young.length);
    let [head, tail] = [0, 0];
    while (head < shorter && equal(old[head][1], young[head][1])) head += 1;
    while (head + tail < shorter && equal(old.at(-1 - tail)[1], young.at(-1 - tail)[1])) tail += 1;
    const gap = Array(Math.abs(old.length - young.length)).fill([]);
    (old.length < young.length ? old : young).splice(shorter - tail, 0, ...gap);
    return old.map(([name, value], at) => [young[at][0] ?? name, value, young[at][1]]);
  }
  const [was, is] = [new Map(old), new Map(young)];
  return [...new Set([...is.keys(), ...was.keys()])].map((name) => [name, was.get(name), is.get(name)]);
}

/** The path of a part: a field after a dot, an index or a key in brackets. */
export function childPath(path, name) {
  if (name.startsWith("[") || path === "") return path + name;
  return /^[a-z_]+$|^\w+\[.*\]$/.test(name) ? `${path}.${name}` : `${path}[${name}]`;
}

/** Whether a value is a short list or tuple, which reads better whole than part by part. */
const isShortList = (value) => partsOf(value).every(([name]) => name.startsWith("[")) && notation(value).length <= 30;

/**
 * Compares two values; `undefined` is an absent one. The result is a tree. A differing leaf has the `mark` A (added),
 * M (modified) or D (deleted). A value that differs in some parts has `children`.
 */
export function compare(before, after, name = "", path = name) {
  const node = { name, path, before, after };
  if (equal(before, after)) return node;
  const sameShape = partsOf(before) && partsOf(after) && variantOf(before) === variantOf(after)
    && Array.isArray(before) === Array.isArray(after);
  if (!sameShape || (isShortList(before) && isShortList(after))) {
    return { ...node, mark: before === undefined ? "A" : after === undefined ? "D" : "M" };
  }
  const children = pairParts(before, after).map(([part, was, is]) => compare(was, is, part, childPath(path, part)));
  return { ...node, children };
}

/** The leaves of a comparison that differ. */
export const differences = (node) => node.children?.flatMap(differences) ?? (node.mark ? [node] : []);

const statusOf = (node) => (node.state === undefined ? "down" : node.paused ? "paused" : "up");
const isEmpty = (value) => value === undefined || value === null || partsOf(value)?.length === 0;
const isShown = (tree) => !isEmpty(tree.before) || !isEmpty(tree.after);

/** A node after a step. Timers and choices that belong to a library read as their labels. */
function shownNode(run, row, lane) {
  const node = run.pool[run.states[row].nodes[lane]];
  const lines = node.tasks?.map(({ line }) => line) ?? [];
  return { ...node, ...node.labels, status: statusOf(node), "waits in line": lines };
}

function nodeSection(run, row, lane) {
  const at = (index) => shownNode(run, Math.max(0, index), lane);
  const [was, is] = [at(row - 1), at(row)];
  // A restarted node is compared with its state before the crash, which shows what it has forgotten.
  const restarts = was.state === undefined && is.state !== undefined;
  let baseline = row - 1;
  while (restarts && baseline > 0 && at(baseline).state === undefined) baseline -= 1;
  // Most stores save each change at once, which would show it twice.
  const repeats = [was, is].every((node) => node.kind === "store" && equal(node.state, node.storage));
  const parts = [...(repeats ? [] : ["storage"]), "waits in line", "timers", "ticks", "clock", "choices"];
  const trees = [
    compare(was.status, is.status, "status"),
    compare(at(baseline).state, is.state, "state"),
    ...parts.map((part) => compare(was[part], is[part], part)),
  ];
  const note = restarts ? `compared with its state before the crash in step ${baseline + 1}` : "";
  return { name: is.name, isNode: true, note, trees: trees.filter(isShown) };
}

function networkSection(run, row) {
  const [was, is] = [run.states[Math.max(0, row - 1)], run.states[row]];
  const gone = [...was.network];
  const tree = (index, before, after) => {
    const { from, to, message, label } = run.pool[index];
    const node = compare(before ? message : undefined, after ? message : undefined, `${from} → ${to}`);
    return { ...node, label, isEncoded: run.explanation?.has_internals };
  };
  const present = is.network.map((index) => {
    const at = gone.indexOf(index);
    if (at >= 0) gone.splice(at, 1);
    return tree(index, at >= 0, true);
  });
  const sides = (state) => state.sides.map((side) => (side[1] === "->" ? `${side[0]} cannot reach ${side[2]}` : side));
  const partition = [compare(sides(was), sides(is), "partition")].filter(isShown);
  return { name: "Network", trees: [...partition, ...present, ...gone.map((index) => tree(index, true, false))] };
}

/** The state after a step compared with the state before it: a section for each node, then the rest. */
export function sections(run, row) {
  const [was, is] = [run.states[Math.max(0, row - 1)], run.states[row]];
  const budgets = new Map(was.budgets);
  return [
    ...run.nodes.map((_, lane) => nodeSection(run, row, lane)),
    networkSection(run, row),
    { name: "History", trees: [compare(run.pool[was.history], run.pool[is.history], "history")].filter(isShown) },
    { name: "Faults remaining", trees: is.budgets.map(([name, left]) => compare(budgets.get(name), left, name)) },
  ];
}

/** The value at a path such as `server0.state.log[1]`, or undefined. */
export function readPath(run, row, path) {
  const find = (value, at) => {
    if (at === path) return value;
    const parts = path.startsWith(at) ? partsOf(value) ?? [] : [];
    return parts.map(([name, part]) => find(part, childPath(at, name))).find((found) => found !== undefined);
  };
  const lane = run.nodes.findIndex((name) => path.startsWith(`${name}.`));
  return lane < 0 ? undefined : find(shownNode(run, row, lane), run.nodes[lane]);
}
