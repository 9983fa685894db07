// What a search has decided, in the words of the server, and the bar that reports a search in the background.
// @ts-check

import { html, plural, prose } from "quorate/words";
import { warningsOf } from "quorate/panels/caveats";

/** The property that every protocol has. It is listed only if it is violated. */
export const HANDLERS_BEHAVE = "handlers-behave";

/** The verdict of a finished search on a property. @type {(search: Search | null, name: string) => Verdict | undefined} */
export const verdictOf = (search, name) => search?.status?.verdicts.find(({ property }) => property === name);

/** @type {(verdict: Verdict | undefined) => boolean} */
export const isProved = (verdict) => verdict?.verdict === "holds" && !verdict.not_tested;

/** Whether what a search has proved may be green. @type {(search: Search | null) => boolean} */
export const isPlain = (search) => search?.status?.headline?.tone === "good";

/**
 * Whether a warning concerns what a search has proved. That other properties are undecided does not.
 * @type {(search: Search | null) => boolean}
 */
export const hasDoubts = (search) => warningsOf(search?.status).some(({ word }) => word !== "undecided");

/** @type {(search: Search | null) => boolean} */
export const isRunning = (search) => Boolean(search) && !search?.status?.done && !search?.error;

/** @type {(search: Search | null) => Verdict[]} */
export const violationsOf = (search) => search?.status?.verdicts.filter(({ verdict }) => verdict === "violated") ?? [];

const TONES = { good: "good", doubtful: "warned", bad: "bad" };

/**
 * The result line of a search, as a terminal prints it. A violation is red even if its spec expects it.
 * @type {(search: Search | null) => { tone: string, sentence: string } | null}
 */
export function resultOf(search) {
  const headline = search?.status?.headline;
  if (!headline) return null;
  return { tone: violationsOf(search).length ? "bad" : TONES[headline.tone], sentence: headline.sentence };
}

/** @type {(search: Search) => [string, string]} */
function toneAndText(search) {
  const { status, error, limits: { from, afterEdit, grow } } = search;
  const where = from !== undefined ? `after step ${from}` : afterEdit ? "in the changed model" : grow ? "in larger instances" : "from the start";
  if (error) return ["warned", `The search ${where} has no result: ${error}`];

  const result = resultOf(search);
  if (!status?.done || !result) return ["", `Searching ${where}: ${plural(status?.distinct ?? 0, "state")} …`];
  return [result.tone, `${where[0].toUpperCase()}${where.slice(1)}: ${result.sentence} (${plural(status.distinct, "state")}, ${status.ended})`];
}

/**
 * A search that runs, or the result of one after an edit or from a step. Without `open`, it links to no run.
 * @param {{ search: Search, open?(code: string): void, stop(): void, dismiss?(): void }} props
 */
export function Outcome({ search, open, stop, dismiss }) {
  const [tone, text] = toneAndText(search);
  return html`<p class=${`outcome ${tone}`} aria-live="polite">
    <span>${prose(text)} ${open && violationsOf(search).map(({ property, code, steps }) => html`
      <button type="button" class="link" disabled=${!code} onClick=${() => code && open(code)}>
        ${property} in ${plural(steps ?? 0, "step")}
      </button> `)}</span>
    ${isRunning(search)
      ? html`<button type="button" onClick=${stop}>Stop</button>`
      : html`<button type="button" class="quiet" aria-label="Close" onClick=${dismiss}>✕</button>`}
  </p>`;
}
