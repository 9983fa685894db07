// Searches of the state space, and their progress.

import { useRef, useState } from "preact/hooks";
import { html, equal, plural } from "quorate/words";
import { useListener } from "quorate/hooks";
import { source } from "quorate/source";
import { withWarnings } from "quorate/panels/caveats";
import { HANDLERS_BEHAVE } from "quorate/outcome";

/** The search that opens a check. It stops at the first violation. */
export const OPENING_SEARCH = { first: true, seconds: 300 };

export const NO_VIOLATION = "No violation found";

export const isRunning = (search) => Boolean(search) && !search.status?.done && !search.error;

/** The latest search, as { instance, limits, status, error }, and the functions that start and stop it. */
export function useSearch() {
  const [search, setSearch] = useState(null);
  const running = useRef(null);
  const stop = () => running.current?.then(({ check }) => source.stop(check)).catch(() => {});
  useListener("pagehide", stop);
  /** Resolves to the final status, or to { error }. */
  const start = async (run, limits) => {
    stop();
    const request = source.check({ code: run.code, ...limits });
    const update = (fields) => running.current === request && setSearch({ instance: run.instance, limits, ...fields });
    // A search from a step cannot tell which code never runs.
    const earlier = limits.from !== undefined && equal(search?.instance, run.instance) ? search.status : undefined;
    running.current = request;
    update({});
    try {
      return await source.watch((await request).check, (status) => update({ status: withWarnings(status, earlier) }));
    } catch ({ message: error }) {
      update({ error });
      return { error };
    } finally {
      if (running.current === request) running.current = null;
    }
  };
  /** Stops the search, and drops its result. */
  const forget = () => {
    stop();
    running.current = null;
    setSearch(null);
  };
  return { search, start, stop, forget };
}

/** What to open after a search: the run of the property that it is `about`, a counterexample, or else the longest witness. */
export function bestResult({ error, verdicts, distinct, ended }, about) {
  if (error) return { notice: `The search failed: ${error}` };
  const found = verdicts.filter((one) => one.code).sort((a, b) => a.steps - b.steps);
  // As on a terminal: a failure of the model's code, or else the most important property.
  const violations = verdicts.filter((one) => one.code && one.verdict === "violated");
  const violation = violations.find((one) => one.property === HANDLERS_BEHAVE) ?? violations[0];
  if (violation) return { code: violation.code };
  const asked = found.find((one) => one.property === about);
  if (asked) return { code: asked.code };
  const witness = found.at(-1);
  const undecided = verdicts.filter((one) => one.verdict === "undecided").length;
  const scope = `${plural(distinct, "state")} (${ended}${undecided ? `; ${undecided} undecided` : ""})`;
  const shown = witness ? `This is the longest witness, ${witness.property}.` : "Choose an action under Next.";
  return { code: witness?.code, notice: `${NO_VIOLATION}${about ? ` for ${about}` : ""} in ${scope}. ${shown}` };
}

export function Progress({ search }) {
  const { distinct = 0, depth = 0, queued = 0, elapsed_us: micros = 0, done, ended, activity } = search.status ?? {};
  const used = micros / 1e6 / search.limits.seconds;
  const rest = done ? ended : activity ?? `${queued.toLocaleString("en")} queued`;
  return html`
    ${isRunning(search) && html`<progress aria-label="Share of the time limit used" value=${used} />`}
    <p class="progress">${plural(distinct, "state")}, depth ${depth}, ${(micros / 1e6).toFixed(1)} s, ${rest}</p>`;
}

/** The page while a check is being opened. */
export function Searching({ setting, search, stop }) {
  return html`<main class="searching">
    <h1 role="status">Searching for a violation</h1>
    <p>${setting}</p>
    <${Progress} search=${search} />
    <p class="row">
      <button type="button" onClick=${stop}>Stop</button>
      <small>Time limit: ${search.limits.seconds} s</small>
    </p>
  </main>`;
}
