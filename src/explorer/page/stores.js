// A store of a model in Python, with a field for each row or key. Its state has them encoded in one field.
// @ts-check

import { equal, variantOf } from "quorate/words";

/** The key of a row of a table, such as `(lock, 1)`. */
const ROW_KEY = /^\((\w+), (.+)\)$/;
const ETCD_COLUMNS = ["value", "created", "modified", "version", "lease"];

/** @type {(value: unknown) => value is Fields} */
const isObject = (value) => value !== null && typeof value === "object" && !Array.isArray(value);

/** @type {(state: Value | undefined) => boolean} */
const isStore = (state) => isObject(state) && "stored" in state && equal(state.live, {});

/**
 * The entries of a map as fields such as `data[lock]`.
 * @type {(name: string, map: Value, read?: (value: Value) => Value) => [string, Value][]}
 */
const entries = (name, map, read = (value) => value) =>
  Object.entries(map ?? {}).map(([key, value]) => [`${name}[${key.replace(/^\[(.*)\]$|^\((.*)\)$/, "$1$2")}]`, read(value)]);

/** @type {(key: Value) => Value} */
const withColumns = (key) => Object.fromEntries(/** @type {Value[]} */ (key)
  .slice(1).map((part, at) => [ETCD_COLUMNS[at], part]).filter(([, part]) => part !== null));

/** @type {(stored: Fields) => [string, Value][]} */
function contentsOf(stored) {
  switch (Object.keys(stored).sort().join()) {
    case "data,ttl":
      return [...entries("data", stored.data), ...entries("ttl_ms", stored.ttl)];
    case "granted,keys,leases,revision":
      return [
        ...entries("keys", stored.keys, withColumns),
        ...entries("leases", stored.leases, (ms) => ({ ttl_ms: ms })),
        ["revision", stored.revision],
      ];
    case "count,messages":
      return entries("messages", stored.messages);
    default:
      return Object.entries(stored).flatMap(([key, value]) => {
        if (!ROW_KEY.test(key)) return entries("objects", { [key]: value });
        const row = /** @type {[string, Value]} */ ([key.replace(ROW_KEY, "$1[$2]"), value]);
        return variantOf(Object.fromEntries([row])) ? entries("rows", { [key]: value }) : [row];
      });
  }
}

/** The state or the storage of a store, with the fields that a subclass has added. @type {(value: Value) => Value} */
function unpacked(value) {
  if (!isObject(value) || !isObject(value.stored)) return value;
  const own = Object.entries(value).filter(([name]) => name !== "stored" && name !== "live");
  return Object.fromEntries([...contentsOf(value.stored), ...own]);
}

/** @type {(run: Run) => Run} */
export function withStores(run) {
  const nodes = new Set(run.states.flatMap((state) => state.nodes));
  const all = /** @type {NodeState[]} */ (run.pool);
  const stores = new Set([...nodes].filter((at) => isStore(all[at].state)).map((at) => all[at].name));
  const pool = all.map((node, at) => (nodes.has(at) && stores.has(node.name)
    ? { ...node, is_store: true, state: node.state && unpacked(node.state), storage: node.storage && unpacked(node.storage) }
    : node));
  return { ...run, pool };
}

/** @type {(machine: Machine) => Machine} */
export const machineWithStores = (machine) =>
  ({ ...machine, states: machine.states.map((all) => all.map((state) => (isStore(state) ? unpacked(state) : state))) });
