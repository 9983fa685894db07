// Values as text. A value is JSON as serde writes it: a variant is "Ping", {"Put": 3} or {"Vote": {"term": 4}}.

import { h } from "preact";
import htm from "htm";

export const html = htm.bind(h);

const isObject = (value) => value !== null && typeof value === "object" && !Array.isArray(value);

/** The name of the variant that `value` is, if it is one. */
export function variantOf(value) {
  if (!isObject(value)) return null;
  const names = Object.keys(value);
  return names.length === 1 && /^\p{Lu}[^[]*$/u.test(names[0]) ? names[0] : null;
}

/** The key of a map, without the brackets that tell it from a field. */
export const bareKey = (name) => name.replace(/^\[(\p{L}.*)\]$/u, "$1");

const fields = (object) => Object.entries(object).map(([name, value]) => `${bareKey(name)}: ${notation(value)}`).join(", ");

/** A value on one line, as the command line prints it. */
export function notation(value) {
  if (value === null || value === undefined) return "none";
  if (Array.isArray(value)) return `[${value.map(notation).join(", ")}]`;
  if (typeof value === "string") return /^[\p{L}\p{N}][\p{L}\p{N}_.-]*$/u.test(value) ? value : JSON.stringify(value);
  if (!isObject(value)) return String(value);
  const name = variantOf(value);
  if (name === null) return Object.keys(value).length ? `{${fields(value)}}` : "{}";
  const payload = value[name];
  if (isObject(payload) && variantOf(payload) === null) return `${name} { ${fields(payload)} }`;
  return `${name}(${Array.isArray(payload) ? payload.map(notation).join(", ") : notation(payload)})`;
}

/** Truncates a text to `limit` characters. */
export const cut = (text, limit) => (text.length <= limit ? text : `${text.slice(0, Math.max(1, limit - 1))}…`);

export const plural = (count, word) => `${count.toLocaleString("en")} ${word}${count === 1 ? "" : "s"}`;

/** The parts of a value by name, or null if it has none. */
export function partsOf(value) {
  if (Array.isArray(value)) return value.map((part, at) => [`[${at}]`, part]);
  if (!isObject(value)) return null;
  const name = variantOf(value);
  if (name === null) return Object.entries(value);
  const inner = partsOf(value[name]);
  return inner ?? null;
}

/** The heading above the parts of a value. */
export const headOf = (value) => variantOf(value) ?? (Array.isArray(value) ? plural(value.length, "item") : "");

/** The name of a message or timer, without its payload; empty if it has none. */
export const nameOf = (value) => variantOf(value) ?? (typeof value === "string" ? value : "");

export const equal = (a, b) => a === b || JSON.stringify(a) === JSON.stringify(b);

/** The words and numbers of a text, in lower case. */
export const wordsOf = (text) => text.toLowerCase().match(/[\p{L}\p{N}_]+/gu) ?? [];

export const after = (row) => (row === 0 ? "at the start" : `after step ${row}`);

/** A text in which backticks mark code. */
export const prose = (text) => text.split(/`([^`]*)`/).map((part, at) => (at % 2 ? html`<code>${part}</code>` : part));
