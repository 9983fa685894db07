// What is written on the lane of each node, and in which colour.
//
// The model's own labels come first. A role without any shows its phase, such as `Decided Commit`. A role without a phase
// shows the field that it has changed last, such as `promised 2` and then `accepted [2, A]`.
//
// Colour compares the nodes of a role: those with the same label have the same colour. Their usual start is grey, and so is a
// node that is alone in its role.
// @ts-check

import { bareKey, cut, equal, nameOf, notation, variantOf } from "quorate/words";
import { groupsOf, isRecord, nodeAt } from "quorate/fields";
import { annotationsOf, isForger } from "quorate/diagram/annotations";

/** @typedef {import("quorate/fields").Group} Group */
/** @typedef {{ name: string, tone: number | "bad" }} LaneLabel The tone 0 is grey. */
/** @typedef {{ name: string, old: Value | undefined, value: Value | undefined }} Change */

const TONES = 6;
/** A longer value does not fit a lane. */
const VALUE_CHARS_MAX = 20;
/** The width of a character of a label, in pixels. */
export const LABEL_CHARACTER = 7;
/** A narrower lane has only its colours. */
export const LABELLED_LANE_MIN = 36;

/** @type {WeakMap<Run, LaneLabel[][]>} */
const cache = new WeakMap();

/**
 * The phase with the words that it carries: `Decided Commit` for `Decided(Commit)`. Numbers and collections change too
 * often, and are left out. A node gets the name of its field: `leader broker0`.
 * @type {(run: Run, group: Group, state: Value | undefined) => string}
 */
export function phaseWithWords(run, group, state) {
  const phase = group.phaseOf(state);
  const field = group.phaseField && group.read(state).get(group.phaseField);
  if (group.phaseField && !isEntry(group.phaseField) && field === phase && run.nodes.includes(phase)) return `${group.phaseField} ${phase}`;

  const variant = [field, state].find((value) => variantOf(value) === phase);
  const payload = variant ? /** @type {Fields} */ (variant)[phase] : null;
  const parts = isRecord(payload) ? Object.values(payload) : [payload];
  const words = parts.filter((part) => typeof part === "string" && part.length <= VALUE_CHARS_MAX);
  const word = nameOf(words[0]);
  // `holder client1` says more than `Client client1`.
  const isRoleOfWord = run.nodes.includes(word) && word.startsWith(phase.toLowerCase());
  return [isRoleOfWord ? group.phaseField : phase, word].filter(Boolean).join(" ");
}

/** A value without the names of its fields. @type {(value: Value | undefined) => string} */
function compact(value) {
  if (!isRecord(value)) return notation(value);
  const entries = Object.entries(value).map(([key, part]) => (/^[a-z_]+$/.test(key) ? compact(part) : `${key}: ${compact(part)}`));
  return entries.join(" ") || "empty";
}

/** Whether a value lists nodes, as the votes that one has collected. @type {(run: Run, value: Value | undefined) => boolean} */
const isTally = (run, value) => Array.isArray(value) && value.length > 0 && value.every((member) => run.nodes.includes(nameOf(member)));

/** Whether a field is the entry of a map, such as `votes[server0]`. @type {(name: string) => boolean} */
const isEntry = (name) => name.endsWith("]");

/**
 * A field with its new value. A map shows its first entry that has changed, a row or a key its first such column,
 * and the entry for a node goes by that node.
 * @type {(run: Run, change: Change) => string}
 */
function fieldText(run, { name, old, value }) {
  if (isEntry(name) && isRecord(value)) {
    const column = Object.keys(value).find((key) => !isRecord(old) || !equal(old[key], value[key]));
    if (column) return `${name} ${column} ${compact(value[column])}`;
  }

  if (isRecord(value)) {
    const key = Object.keys(value).find((one) => !/^[a-z_]+$/.test(one) && !(isRecord(old) && equal(old[one], value[one])));
    if (key) return `${name}[${bareKey(key)}] =\u00a0${compact(value[key])}`;
  }

  // The whole state is a map with numbers as keys.
  if (/^\d+$/.test(name)) return `[${name}] = ${compact(value)}`;

  const node = run.nodes.find((one) => name.endsWith(`[${one}]`));
  return node ? `${node}: ${[value].flat().map(compact).join(" ")}` : `${name} ${compact(value)}`;
}

/**
 * The fields that a lane may show, the most telling first: those that the property reads, those that change least often,
 * and of these the last. A log has its own boxes.
 * @type {(run: Run, group: Group, changes: Change[]) => string[]}
 */
function tellingFields(run, group, changes) {
  const byName = Map.groupBy(changes, ({ name }) => name);
  const { logs, fields_read: read } = annotationsOf(run);
  const log = logs.find(({ lane }) => group.lanes.includes(lane));
  const short = group.names.toReversed()
    .filter((name) => name.split("[")[0] !== log?.name)
    .filter((name) => byName.get(name)?.every(({ value }) => !isTally(run, value) && compact(value).length <= VALUE_CHARS_MAX))
    .sort((a, b) => (byName.get(a)?.length ?? 0) - (byName.get(b)?.length ?? 0))
    .sort((a, b) => Number(read.includes(b)) - Number(read.includes(a)));

  // Beside several plain fields, a map is usually bookkeeping.
  const plain = short.filter((name) => !isEntry(name));
  return plain.length > 1 ? plain : [...plain, ...short.filter(isEntry)];
}

/**
 * By row: the telling field that a node has changed last. One that the property reads gives way only to another such field.
 * @type {(run: Run, group: Group, lane: number) => string[]}
 */
function lastChanges(run, group, lane) {
  let before = group.read(nodeAt(run, 0, lane).state);
  const changes = run.states.map((_, row) => {
    const { state } = nodeAt(run, row, lane);
    if (state === undefined || state === nodeAt(run, row - 1, lane).state || group.isFailure(state)) return [];
    const fields = group.read(state);
    const all = group.names.map((name) => ({ name, old: before.get(name), value: fields.get(name) }));
    before = fields;
    return all.filter(({ old, value }) => !equal(old, value));
  });

  const ranked = tellingFields(run, group, changes.flat());
  const read = annotationsOf(run).fields_read;
  let label = "";
  let showsRead = false;
  return changes.map((changed, row) => {
    const [first] = ranked.flatMap((name) => changed.filter((change) => change.name === name));
    if (first && (!showsRead || read.includes(first.name))) {
      label = fieldText(run, first);
      showsRead = read.includes(first.name);
    }
    return nodeAt(run, row, lane).state === undefined ? "" : label;
  });
}

/** The texts of each lane of a role, by row. @type {(run: Run, group: Group) => string[][]} */
function textsOf(run, group) {
  const nodes = group.lanes.map((lane) => run.states.map((_, row) => nodeAt(run, row, lane)));
  const distinct = [...new Set(nodes.flat())];
  const isNamed = distinct.some((node) => node.lane_label !== undefined);
  if (!isNamed && !group.phases.some(Boolean)) return group.lanes.map((lane) => lastChanges(run, group, lane));

  const texts = new Map(distinct.map((node) => [node, isNamed ? node.lane_label : phaseWithWords(run, group, node.state)]));
  return nodes.map((states) => states.map((node) => texts.get(node) || (isNamed ? "" : flagsSwitchedOff(group, states[0], node))));
}

/** `not alive`, for a node whose flag `alive` was set at the start. @type {(group: Group, start: NodeState, node: NodeState) => string} */
function flagsSwitchedOff(group, start, node) {
  const [was, is] = [start, node].map(({ state }) => group.read(state));
  return group.names.filter((name) => was.get(name) === true && is.get(name) === false).map((name) => `not ${name}`).join(", ");
}

/**
 * A tone for each text. It follows from the text, so that `Leader` looks the same in every run. A text whose tone is
 * taken gets the next free one.
 * @type {(texts: string[]) => Map<string, number>}
 */
function tonesOf(texts) {
  const tones = new Map();
  const taken = new Set();
  for (const text of [...new Set(texts)].filter(Boolean).sort()) {
    let tone = [...text].reduce((hash, letter) => (hash * 31 + letter.charCodeAt(0)) % 1009, 0) % TONES;
    while (taken.size < TONES && taken.has(tone)) tone = (tone + 1) % TONES;
    taken.add(tone);
    tones.set(text, 1 + tone);
  }
  return tones;
}

/** The labels by lane and by row. @type {(run: Run) => LaneLabel[][]} */
export function laneLabels(run) {
  const known = cache.get(run);
  if (known) return known;

  /** @type {LaneLabel[][]} */
  const labels = [];
  for (const group of groupsOf(run)) {
    const texts = textsOf(run, group);
    const tones = tonesOf(texts.length > 1 ? texts.flat().filter((text) => text !== texts.at(-1)?.[0]) : []);
    group.lanes.forEach((lane, at) => {
      labels[lane] = isForger(run, lane)
        ? texts[at].map((name) => ({ name: name || "Byzantine", tone: "bad" }))
        : texts[at].map((name) => ({ name, tone: tones.get(name) ?? 0 }));
    });
  }
  cache.set(run, labels);
  return labels;
}

/** The different labels on some lanes. @type {(run: Run, lanes: number[]) => string[]} */
export const namesOn = (run, lanes) =>
  [...new Set(lanes.flatMap((lane) => laneLabels(run)[lane].map(({ name }) => name)))].filter(Boolean);

/**
 * A label as lines that fit a lane. It breaks at spaces, outside brackets if it can, and after punctuation.
 * A word that is still wider than the lane by more than a letter is cut.
 * @type {(name: string, laneWidth: number) => string[]}
 */
export function wrapped(name, laneWidth) {
  if (laneWidth < LABELLED_LANE_MIN) return [];
  const limit = Math.floor(laneWidth / LABEL_CHARACTER);
  const words = `\\S.{0,${limit - 1}}(?= |$)`;
  const outsideBrackets = `${words}(?![^[]*\\])`;
  const partOfWord = `\\S{1,${limit - 1}}[_.-]|\\S{1,${limit}}(?=\\[)|\\S+`;
  return name.match(new RegExp([outsideBrackets, words, partOfWord].join("|"), "gu"))?.map((line) => cut(line, limit + 1)) ?? [];
}

/** The most lines of a label that begins in a row. @type {(run: Run, row: number, lanes: number[], laneWidth: number) => number} */
export function labelLinesAt(run, row, lanes, laneWidth) {
  const changing = lanes.map((lane) => laneLabels(run)[lane]).filter((own) => own[row].name !== own[row - 1]?.name);
  return Math.max(0, ...changing.map((own) => wrapped(own[row].name, laneWidth).length));
}
