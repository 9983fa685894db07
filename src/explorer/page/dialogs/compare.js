// The Compare dialog: the same steps in another variant. It leads with the first difference between the two runs.
// @ts-check

import { useEffect, useState } from "preact/hooks";
import { after, cut, equal, html, notation, plural, prose } from "quorate/words";
import { useFetched } from "quorate/hooks";
import { source } from "quorate/source";
import { compare, differences, stateAt } from "quorate/changes";
import { headline } from "quorate/diagram/labels";
import { resultOf } from "quorate/outcome";
import { Dialog } from "quorate/dialogs/dialogs";
import { OPENING_SEARCH, useSearch } from "quorate/dialogs/search";

/** @typedef {{ what: string, here: string, there: string }} Difference */

const ROWS_MAX = 40;
const VALUE_CHARS_MAX = 120;
/** The parts of a node that are compared, each with the words before its fields. */
const PARTS = { state: "", storage: "saved ", timers: "timers", choices: "choices" };

/** Two texts, cut so that their first difference stays. @type {(here: string, there: string) => { here: string, there: string }} */
function fromDifference(here, there) {
  const equalChars = here.split("").findIndex((letter, at) => letter !== there[at]);
  const start = (equalChars < 0 ? here.length : equalChars) - VALUE_CHARS_MAX / 2;
  const shown = (/** @type {string} */ text) => cut(start > 0 ? `…${text.slice(start)}` : text, VALUE_CHARS_MAX);
  return { here: shown(here), there: shown(there) };
}

/** @type {(run: Run, other: Run, row: number) => Difference[]} */
function differentFields(run, other, row) {
  const theirs = stateAt(other, row).nodes;
  return stateAt(run, row).nodes.flatMap((node, lane) => Object.entries(PARTS).flatMap(([part, words]) =>
    differences(compare(node[part], theirs[lane]?.[part])).map((field) => ({
      what: `${node.name}'s ${words}${field.path || (words === part ? "" : "state")}`,
      ...fromDifference(notation(field.before), notation(field.after)),
    }))));
}

/** The messages that only `run` has in flight. @type {(run: Run, other: Run, row: number) => Message[]} */
function surplus(run, other, row) {
  const theirs = stateAt(other, row).network.map(({ from, to, message }) => [from, to, message]);
  return stateAt(run, row).network.filter(({ from, to, message }) => {
    const at = theirs.findIndex((one) => equal(one, [from, to, message]));
    if (at >= 0) theirs.splice(at, 1);
    return at < 0;
  });
}

/** @type {(run: Run, other: Run, row: number) => Difference[]} */
function differentMessages(run, other, row) {
  const [here, there] = [surplus(run, other, row), surplus(other, run, row)]
    .map((messages) => Map.groupBy(messages, ({ from, to }) => `${from}'s message to ${to}`));
  // A label may leave out the value that differs. The messages of a library have nothing else to show.
  const text = (/** @type {Message[] | undefined} */ messages) =>
    messages?.map(({ label, message }) => (run.explanation?.has_internals ? label : notation(message))).join("; ") ?? "none";
  return [...new Set([...here.keys(), ...there.keys()])].map((what) => ({ what, ...fromDifference(text(here.get(what)), text(there.get(what))) }));
}

/** @type {(run: Run, other: Run, row: number) => Difference[]} */
const differencesAt = (run, other, row) => [...differentFields(run, other, row), ...differentMessages(run, other, row)];

/** @param {{ run: Run, other: Run, row: number }} props */
function Table({ run, other, row }) {
  const rows = differencesAt(run, other, row).slice(0, ROWS_MAX);
  return rows.length > 0 && html`<table class="sides">
    <thead><tr><th>${after(row)}</th><th>This variant</th><th>Other variant</th></tr></thead>
    <tbody>${rows.map(({ what, here, there }) => html`
      <tr><th scope="row">${what}</th><td><code>${here}</code></td><td><code>${there}</code></td></tr>`)}</tbody>
  </table>`;
}

/** @param {{ run: Run, row: number }} props */
function StepText({ run, row }) {
  const { who, what } = headline(run, row);
  return html`<code>${who} ${what}</code>`;
}

/** `words` is the server's account, for runs whose states do not differ. @param {{ run: Run, other: Run, row: number, words: string }} props */
function Contrast({ run, other, row, words }) {
  const common = Math.min(run.steps.length, other.steps.length);
  const first = run.states.slice(0, common + 1).findIndex((_, at) => differencesAt(run, other, at).length > 0);
  if (first < 0) return html`<p class="contrast">${words.replace("without the deviation", "In the other variant")}</p>`;

  const [{ what, here, there }] = differencesAt(run, other, first);
  const selected = Math.min(row, common);
  return html`
    <p class="contrast">${what} is <b>${here}</b> in this variant, and <b>${there}</b> in the other.</p>
    <p>They first differ ${after(first)}${first > 0 && html`: <${StepText} run=${run} row=${first} />`}</p>
    <${Table} run=${run} other=${other} row=${first} />
    ${common < run.steps.length && html`<p>The other variant cannot take step ${common + 1}: <${StepText} run=${run} row=${common + 1} /></p>`}
    ${selected > first && html`<details>
      <summary>The differences ${after(selected)}</summary><${Table} run=${run} other=${other} row=${selected} />
    </details>`}`;
}

/**
 * The result of a check of the other variant, for the property that this run violates.
 * @param {{ other: Run, about?: string, check?: number, open(code: string): void }} props
 */
function OtherResult({ other, about, check, open }) {
  const { search, start, forget } = useSearch();
  useEffect(() => {
    start(other, { ...OPENING_SEARCH, check, about });
    return forget;
  }, []);

  const result = resultOf(search);
  const code = search?.status?.verdicts.find(({ verdict }) => verdict === "violated")?.code;
  return html`<p class=${`result ${result?.tone ?? ""}`} role="status">
    A check of the other variant${about && ` for ${about}`}: ${prose(search?.error ?? result?.sentence ?? "searching …")}
    ${code && html` <button type="button" class="link" onClick=${() => open(code)}>Open its run</button>`}
  </p>`;
}

/** @param {{ run: Run, row: number, check?: number, open(code: string, row?: number): void, close(): void }} props */
export function Compare({ run, row, check, open, close }) {
  const [variant, setVariant] = useState("");
  const [error, setError] = useState(/** @type {Error | null} */ (null));
  const deviations = useFetched(() => source.settings(run.code), run.code, setError)?.deviations ?? [];
  const compared = useFetched(async () => {
    setError(null);
    const { code, contrast } = await source.compare(run.code, variant);
    return { other: await source.run(code), words: contrast.words };
  }, variant, setError);

  return html`<${Dialog} title="Compare" close=${close} wide>
    <p>This variant: <b>${run.instance.deviations.join(", ") || "no deviation"}</b></p>
    <label class="row">Other variant:
      <select value=${variant} onChange=${(/** @type {{ currentTarget: HTMLSelectElement }} */ event) => setVariant(event.currentTarget.value)}>
        <option value="">no deviation</option>
        ${deviations.map(({ name }) => html`<option key=${name} value=${name}>${name}</option>`)}
      </select>
    </label>
    ${!compared && html`<p class="contrast">${error?.message ?? "…"}</p>`}
    ${compared && html`
      <${Contrast} run=${run} row=${row} ...${compared} />
      ${source.canCheck && html`<${OtherResult} key=${variant} other=${compared.other} check=${check} open=${open}
        about=${run.goal?.outcome === "violated" ? run.goal.property : undefined} />`}
      <p class="row">
        <button type="button" onClick=${() => open(compared.other.code, row)}>Open in the other variant</button>
        <span class="hint">Possible there: ${compared.other.steps.length} of ${plural(run.steps.length, "step")}</span>
      </p>`}
  <//>`;
}
