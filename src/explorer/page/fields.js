// The states of a run's nodes as named fields, and the field that is each node's phase.
// @ts-check

import { bareKey, equal, nameOf, notation, variantOf } from "quorate/words";

/**
 * The nodes of one role.
 * @typedef {object} Group
 * @property {number[]} lanes
 * @property {string[]} names All fields that occur in the run.
 * @property {Set<string>} varying The fields that change in the run, or differ between the nodes.
 * @property {(state: Value | undefined) => Map<string, Value>} read
 * @property {(state: Value | undefined) => boolean} isFailure Whether a node of the run has this state after a panic.
 * @property {string | null} phaseField
 * @property {(state: Value | undefined) => string} phaseOf Empty if there is none.
 * @property {string[]} phases In the order of their first occurrence.
 */

const FIELD_NAME = /^[a-z_]+$/;
/** A record with a longer text becomes several fields. */
const RECORD_CHARS = 34;
const DEPTH_MAX = 3;
const PHASES_MAX = 12;
/** The key of a row of a table, such as `(lock, 1)`. */
const ROW_KEY = /^\((\w+), (.+)\)$/;

/** @type {WeakMap<Run, Group[]>} */
const cache = new WeakMap();

/**
 * @param {unknown} value
 * @returns {value is Fields}
 */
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
    const maySplit = inner.length < DEPTH_MAX && FIELD_NAME.test(key);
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
  if (!parent) return bareKey(last);
  if (!FIELD_NAME.test(last)) return `${parent}[${brief(last.replace(/^\[(.*)\]$/, "$1"))}]`;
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
 * The fields that make up the phase, and the word for each of their values. `docs/cli-and-formats.md` has the rules.
 * @type {(names: string[], valuesOf: (name: string) => Value[], nodes: string[], isStore: boolean)
 *   => { fields: string[], wordOf(value: Value | undefined, name: string): string }}
 */
function phaseRule(names, valuesOf, nodes, isStore) {
  /** @type {(name: string, wordOf: (value: Value) => unknown) => number} */
  const variety = (name, wordOf) => new Set(valuesOf(name).map(wordOf)).size;
  /** @type {(value: Value | undefined) => string[]} */
  const nodesIn = (value) => (value && typeof value === "object" ? Object.values(value).flatMap(nodesIn) : nodes.filter((node) => node === value));
  const holder = (/** @type {Value | undefined} */ value) => nodesIn(value)[0] ?? "";
  const isWord = (/** @type {Value} */ value) => /^\p{L}/u.test(nameOf(value)) && !nodes.includes(nameOf(value));
  const own = names.filter((name) => !isStore && !name.endsWith("]"));
  const [symbolic] = own
    .filter((name) => valuesOf(name).every(isWord) && variety(name, nameOf) > 1 && variety(name, nameOf) <= PHASES_MAX)
    .sort((a, b) => variety(b, nameOf) - variety(a, nameOf));
  if (symbolic) return { fields: [symbolic], wordOf: nameOf };
  // A flag that is sometimes absent describes an optional value, and not the node.
  const flags = own.filter((name) => valuesOf(name).every((value) => typeof value === "boolean") && variety(name, Boolean) > 1);
  if (flags.length) return { fields: flags, wordOf: (value, name) => (value ? name : "") };
  // A ballot names a node too, beside its number. Only a key of a store has numbers and still a holder.
  const isNumbered = (/** @type {Value} */ value) => Object.values(value ?? {}).some((part) => typeof part === "number");
  const isHeld = (/** @type {string} */ name) => variety(name, holder) > 1
    && !(own.includes(name) && valuesOf(name).some(isNumbered))
    && valuesOf(name).every((value) => !equal(value, []) && new Set(nodesIn(value)).size <= 1);
  return { fields: names.filter(isHeld).slice(0, 1), wordOf: holder };
}

/** @type {(run: Run, lanes: number[]) => Group} */
function groupOf(run, lanes) {
  const indices = new Set(run.states.flatMap((state) => lanes.map((lane) => state.nodes[lane])));
  const nodes = [...indices].map((index) => /** @type {NodeState} */ (run.pool[index]));
  const states = nodes.flatMap(({ state }) => (state === undefined ? [] : [state]));
  // A node whose handler has failed has the message in place of its state.
  const failures = nodes.filter(({ panic }) => panic !== undefined);
  /** @type {Group["isFailure"]} */
  const isFailure = (state) => failures.some((node) => equal(node.state, state));
  const sound = states.filter((state) => !isFailure(state));
  const read = readerOf(sound);
  const records = sound.map(read);
  // The bookkeeping of a library shows as an empty record.
  const names = [...new Set(records.flatMap((record) => [...record.keys()].filter((name) => !equal(record.get(name), {}))))];
  /** @type {(name: string) => Value[]} */
  const valuesOf = (name) => records.map((record) => record.get(name) ?? null);
  const varying = new Set(names.filter((name) => records.some((one) => !equal(one.get(name), records[0].get(name)))));
  const { fields, wordOf } = phaseRule(names, valuesOf, run.nodes, nodes[0].kind === "store");
  /** @type {Group["phaseOf"]} */
  const phaseOf = (state) => {
    const record = read(isFailure(state) ? undefined : state);
    return fields.map((name) => wordOf(record.get(name), name)).filter(Boolean).join(", ");
  };
  const phases = [...new Set(sound.map(phaseOf))];
  return { lanes, names, varying, read, isFailure, phaseField: fields.length === 1 ? fields[0] : null, phaseOf, phases };
}

/**
 * The nodes by role. Each store stands alone, since its fields are its keys.
 * @type {(run: Run) => Group[]}
 */
export function groupsOf(run) {
  const known = cache.get(run);
  if (known) return known;
  /** @type {(lane: number) => string} */
  const roleOf = (lane) => {
    const { name, kind, role } = nodeAt(run, 0, lane);
    return `${kind} ${kind === "store" ? name : role}`;
  };
  const groups = [...Map.groupBy(run.nodes.keys(), roleOf).values()].map((lanes) => groupOf(run, lanes));
  cache.set(run, groups);
  return groups;
}

/** @type {(run: Run, lane: number) => Group} */
export const groupWith = (run, lane) => /** @type {Group} */ (groupsOf(run).find(({ lanes }) => lanes.includes(lane)));
