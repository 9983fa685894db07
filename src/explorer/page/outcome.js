// What a search has decided: whether that is a proof, and the bar that reports a search in the background.
// @ts-check

import { html, plural } from "quorate/words";
import { warningsOf } from "quorate/panels/caveats";

/** The property that every protocol has. It is listed only if it is violated. */
export const HANDLERS_BEHAVE = "handlers-behave";

/** The verdict of a finished search on a property. @type {(search: Search | null, name: string) => Verdict | undefined} */
export const verdictOf = (search, name) => search?.status?.verdicts.find(({ property }) => property === name);

/** @type {(verdict: Verdict | undefined) => boolean} */
export const isProved = (verdict) => verdict?.verdict === "holds" && !verdict.not_tested;

/** Whether what a search has proved may be green. @type {(search: Search | null) => boolean} */
export const isPlain = (search) => search?.status?.tone === "good";

/**
 * Whether a warning concerns what a search has proved. That other properties are undecided does not.
 * @type {(search: Search | null) => boolean}
 */
export const hasDoubts = (search) => warningsOf(search?.status).some(({ word }) => word !== "undecided");

/**
 * In words, the claims of the run's protocol if a search has proved all that it was asked about. Empty otherwise.
 * @type {(run: Run, search: Search | null) => string}
 */
export function proofOf(run, search) {
  const about = search?.limits.about;
  const claims = run.properties.filter(({ name, witness }) => !witness && name !== HANDLERS_BEHAVE && (!about || name === about));
  const verdicts = claims.map(({ name }) => verdictOf(search, name));
  const hasFailed = search?.status?.verdicts.some(({ verdict }) => verdict === "violated");
  const proved = verdicts.filter(isProved).length;
  const isUnaccepted = search?.status?.caveats.some(({ unaccepted }) => unaccepted);
  if (hasFailed || isUnaccepted || !proved || !verdicts.every((one) => one?.verdict === "holds")) return "";

  const some = proved < claims.length ? `${proved} of ${claims.length}` : `all ${proved}`;
  const { ofAll, ofProgress } = premisesOf(search);
  return [
    claims.length === 1 ? `${claims[0].name} holds` : `${some} properties hold`,
    ofAll && ` if ${ofAll}`,
    proved < claims.length && ", the rest is not tested",
    hasDoubts(search) && `, with ${plural(warningsOf(search?.status).length, "warning")}`,
    ofProgress && `; progress assumes that ${ofProgress}`,
    onlyTested(search),
  ].filter(Boolean).join("");
}

/** What all proofs of a search rest on, and what those of progress do. @type {(search: Search | null) => { ofAll: string, ofProgress: string }} */
function premisesOf(search) {
  const premises = search?.status?.premises ?? [];
  const [first, ...others] = premises.filter((one) => one.is_of_progress);
  return {
    ofAll: premises.filter((one) => !one.is_of_progress).map(({ text }) => text).join(" and "),
    ofProgress: others.length ? `${first.text}, and ${others.length} more` : first?.text ?? "",
  };
}

/**
 * The end of a sentence about a proof: the declarations that it rests on, and that only a sample has tested.
 * @type {(search: Search | null) => string}
 */
function onlyTested(search) {
  const names = search?.status?.caveats.flatMap(({ only_tested }) => only_tested?.replaceAll("`", "") ?? []) ?? [];
  return names.length ? `; ${names.join(" and ")} ${names.length > 1 ? "are" : "is"} tested, not proved` : "";
}

/** @type {(run: Run, search: Search) => [string, string]} */
function toneAndText(run, search) {
  const { status, error, limits: { from } } = search;
  const where = from === undefined ? "in the changed model" : `after step ${from}`;
  if (error) return ["", `The search has failed: ${error}`];
  if (!status?.done) return ["", `Searching ${where}: ${plural(status?.distinct ?? 0, "state")} …`];
  const scope = `${plural(status.distinct, "state")}, ${status.ended}`;
  if (status.verdicts.some(({ verdict }) => verdict === "violated")) return ["bad", `A violation ${where} (${scope}):`];
  const proof = proofOf(run, search);
  if (proof) return [isPlain(search) ? "good" : "warned", `${where[0].toUpperCase()}${where.slice(1)}, ${proof} (${scope}).`];
  const names = (/** @type {string} */ word) => status.verdicts
    .filter((one) => one.verdict === word && !one.not_tested && one.property !== HANDLERS_BEHAVE).map(({ property }) => property);
  const [held, open] = [names("holds"), names("undecided")];
  const parts = [held.length && `Holds: ${held.join(", ")}.`, open.length && `Undecided: ${open.join(", ")}.`];
  return ["", [`No violation found ${where} (${scope}).`, ...parts].filter(Boolean).join(" ")];
}

/**
 * The search after an edit, or from a step.
 * @param {{ run: Run, search: Search, open(code: string): void, stop(): void, dismiss(): void }} props
 */
export function Outcome({ run, search, open, stop, dismiss }) {
  const [tone, text] = toneAndText(run, search);
  const isRunning = !search.status?.done && !search.error;
  const violations = search.status?.verdicts.filter(({ verdict }) => verdict === "violated") ?? [];
  return html`<p class=${`outcome ${tone}`} aria-live="polite">
    <span>${text} ${violations.map(({ property, code, steps }) => html`
      <button type="button" class="link" disabled=${!code} onClick=${() => code && open(code)}>
        ${property} in ${plural(steps ?? 0, "step")}
      </button> `)}</span>
    ${isRunning
      ? html`<button type="button" onClick=${stop}>Stop</button>`
      : html`<button type="button" class="quiet" aria-label="Close" onClick=${dismiss}>✕</button>`}
  </p>`;
}
