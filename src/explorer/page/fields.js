// The states of a run's nodes as named fields, and the field that is each node's phase.
// @ts-check

import { equal, nameOf, notation, variantOf } from "quorate/words";

/**
 * The nodes of one role.
 * @typedef {object} Group
 * @property {number[]} lanes
 * @property {string[]} names All fields that occur in the run.
 * @property {Set<string>} telling The fields that change in the run, or differ between the nodes.
 * @property {(state: Value | undefined) => Map<string, Value>} read
 * @property {string | null} phaseField
 * @property {(state: Value | undefined) => string} phaseOf Empty if there is none.
 * @property {string[]} phases In the order of their first occurrence.
 */

const PHASE_NAMES = /^(role|phase|status|state|mode|stage|step|pc)$/;
const HOLDER_NAMES = /lock|holder|owner|leader|primary/i;
const FIELD_NAME = /^[a-z_]+$/;
/** A record with a longer text becomes several fields. */
const RECORD_CHARS = 34;
const DEPTH_MAX = 3;
const PHASES_MAX = 12;
/** The key of a row of a table, such as `(lock, 1)`. */
const ROW_KEY = /^\((\w+), (.+)\)$/;

/** @type {WeakMap<Run, Group[]>} */
const cache = new WeakMap();

/** @type {(value: unknown) => value is Fields} */
export const isRecord = (value) =>
  value !== null && typeof value === "object" && !Array.isArray(value) && variantOf(value) === null;

/** @type {(run: Run, row: number, lane: number) => NodeState} */
export const nodeAt = (run, row, lane) => /** @type {NodeState} */ (run.pool[run.states[Math.max(0, row)].nodes[lane]]);

/** @type {(value: Value) => Value} */
const payloadOf = (value) => (variantOf(value) ? Object.values(/** @type {Fields} */ (value))[0] : null);

/**
 * The top level of a state as a record. A variant that only names the role is left out.
 * @type {(state: Value, isRole: boolean) => Fields}
 */
function topOf(state, isRole) {
  if (isRecord(state)) return state;
  const payload = payloadOf(state);
  if (isRole) return variantOf(state) ? topOf(payload, false) : {};
  return isRecord(payload) ? { state: nameOf(state), ...payload } : { state };
}

/**
 * The leaves of a record, each with its path. The entry of a map is always one.
 * @type {(record: Fields, isSplit: (path: string[], value: Value) => boolean, path?: string[]) => [string[], Value][]}
 */
function leavesOf(record, isSplit, path = []) {
  return Object.entries(record).flatMap(([key, value]) => {
    const inner = [...path, key];
    const maySplit = inner.length < DEPTH_MAX && FIELD_NAME.test(key) && !["data", "keys"].includes(path.at(-1) ?? "");
    if (maySplit && isSplit(inner, value) && (value === null || isRecord(value))) return leavesOf(value ?? {}, isSplit, inner);
    return [/** @type {[string[], Value]} */ ([inner, value])];
  });
}

/** A text without the names of fields and inner types: `Queued 1 client0`. @type {(text: string) => string} */
export const brief = (text) => text.replace(/(?<!^)\b\p{Lu}\w* (?=\{)|\b[a-z_]+: /gu, "").replace(/[{}(),\s]+/g, " ").trim();

/** @type {(path: string[], isOptional: boolean) => string} */
function shortName(path, isOptional) {
  const [parent, last] = [path[path.length - 2], path[path.length - 1]];
  if (ROW_KEY.test(last)) return last.replace(ROW_KEY, "$1[$2]");
  if (!parent) return last;
  if (!FIELD_NAME.test(last) || ["data", "keys"].includes(parent)) return `${parent}[${brief(last.replace(/^\[(.*)\]$/, "$1"))}]`;
  return isOptional ? `${parent}.${last}` : last;
}

/**
 * Decides for all states of a role which records are split, so that the fields are the same in every step.
 * @type {(states: Value[]) => Group["read"]}
 */
function readerOf(states) {
  const variants = new Set(states.map(nameOf));
  const isRole = variants.size === 1 && states.every((state) => variantOf(state));
  const records = states.map((state) => topOf(state, isRole));
  const [split, optional] = [new Set(), new Set()];
  for (const record of records) {
    leavesOf(record, (path, value) => {
      const hasRows = isRecord(value) && Object.keys(value).some((key) => ROW_KEY.test(key));
      if (hasRows || (isRecord(value) && notation(value).length > RECORD_CHARS)) split.add(path.join());
      if (value === null) optional.add(path.join());
      return true;
    });
  }
  /** @type {(record: Fields) => [string[], Value][]} */
  const leaves = (record) => leavesOf(record, (path) => split.has(path.join()));
  const short = (/** @type {string[]} */ path) => shortName(path, optional.has(path.slice(0, -1).join()));
  const names = [...new Map(records.flatMap(leaves).map(([path]) => [path.join("."), short(path)])).values()];
  /** @type {(path: string[]) => string} */
  const name = (path) => (names.indexOf(short(path)) === names.lastIndexOf(short(path)) ? short(path) : path.join("."));
  return (state) => new Map(state === undefined
    ? []
    : leaves(topOf(state, isRole)).map(([path, value]) => [name(path), value]));
}

/**
 * The fields that make up the phase, and the word for each of their values. `docs/counterexamples.md` has the rules.
 * @type {(names: string[], valuesOf: (name: string) => Value[], nodes: string[])
 *   => { fields: string[], wordOf(value: Value | undefined, name: string): string }}
 */
function phaseRule(names, valuesOf, nodes) {
  /** @type {(name: string, pattern: RegExp, least: number) => boolean} */
  const hasWords = (name, pattern, least) => {
    const words = new Set(valuesOf(name).filter((value) => value !== null).map(nameOf));
    return words.size >= least && words.size <= PHASES_MAX
      && [...words].every((word) => pattern.test(word) && !nodes.includes(word));
  };
  const symbolic = names.find((name) => PHASE_NAMES.test(name) && hasWords(name, /./, 2))
    ?? names.find((name) => !name.endsWith("]") && hasWords(name, /^\p{Lu}/u, 2))
    ?? names.find((name) => PHASE_NAMES.test(name) && hasWords(name, /./, 1));
  const holder = (/** @type {Value | undefined} */ value) => notation(value).split(/\W+/).find((word) => nodes.includes(word)) ?? "";
  if (symbolic) return { fields: [symbolic], wordOf: (value) => (HOLDER_NAMES.test(symbolic) && holder(value)) || nameOf(value) };
  /** @type {(name: string, wordOf: (value: Value) => unknown) => boolean} */
  const varies = (name, wordOf) => new Set(valuesOf(name).map(wordOf)).size > 1;
  const flags = names.filter((name) =>
    valuesOf(name).every((value) => typeof value === "boolean" || value === null) && varies(name, Boolean));
  if (flags.length) return { fields: flags, wordOf: (value, name) => (value ? name : "") };
  return { fields: names.filter((name) => HOLDER_NAMES.test(name) && varies(name, holder)).slice(0, 1), wordOf: holder };
}

/** @type {(run: Run, lanes: number[]) => Group} */
function groupOf(run, lanes) {
  const indices = new Set(run.states.flatMap((state) => lanes.map((lane) => state.nodes[lane])));
  const nodes = [...indices].map((index) => /** @type {NodeState} */ (run.pool[index]));
  const states = nodes.flatMap(({ state }) => (state === undefined ? [] : [state]));
  // A node whose handler has failed has the message in place of its state.
  const sound = states.some((state) => typeof state === "object") ? states.filter((state) => !isFailure(state)) : states;
  const read = readerOf(sound);
  const records = sound.map(read);
  // The bookkeeping of a library shows as an empty record.
  const names = [...new Set(records.flatMap((record) => [...record.keys()].filter((name) => !equal(record.get(name), {}))))];
  /** @type {(name: string) => Value[]} */
  const valuesOf = (name) => records.map((record) => record.get(name) ?? null);
  const telling = new Set(names.filter((name) => records.some((one) => !equal(one.get(name), records[0].get(name)))));
  const { fields, wordOf } = phaseRule(names, valuesOf, run.nodes);
  /** @type {Group["phaseOf"]} */
  const phaseOf = (state) => {
    const record = read(isFailure(state) ? undefined : state);
    return fields.map((name) => wordOf(record.get(name), name)).filter(Boolean).join(", ");
  };
  const phases = [...new Set(sound.map(phaseOf))];
  return { lanes, names, telling, read, phaseField: fields.length === 1 ? fields[0] : null, phaseOf, phases };
}

/** @type {(state: Value | undefined) => boolean} */
export const isFailure = (state) => typeof state === "string" && /\s/.test(state);

/**
 * The nodes by role. `server0` and `server1` have one, and so do nodes with the same fields.
 * @type {(run: Run) => Group[]}
 */
export function groupsOf(run) {
  const known = cache.get(run);
  if (known) return known;
  /** @type {(lane: number) => string} */
  const roleOf = (lane) => {
    const { name, state, is_store: isStore } = nodeAt(run, 0, lane);
    const keys = isRecord(state) ? Object.keys(state).join() : variantOf(state);
    return /\d$/.test(name) || !keys || isStore ? name.replace(/\d+$/, "") : ` ${keys}`;
  };
  const groups = [...Map.groupBy(run.nodes.keys(), roleOf).values()].map((lanes) => groupOf(run, lanes));
  cache.set(run, groups);
  return groups;
}

/** @type {(run: Run, lane: number) => Group} */
export const groupWith = (run, lane) => /** @type {Group} */ (groupsOf(run).find(({ lanes }) => lanes.includes(lane)));
