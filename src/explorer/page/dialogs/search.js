// Searches of the state space, and their progress.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { html, equal, plural } from "quorate/words";
import { useListener, withStorage } from "quorate/hooks";
import { source } from "quorate/source";
import { withWarnings } from "quorate/panels/caveats";
import { HANDLERS_BEHAVE } from "quorate/outcome";

/** The search that opens a check. It stops at the first violation. */
export const OPENING_SEARCH = { first: true, seconds: 300 };

const KEPT_SEARCH = "quorate-search";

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
    const request = source.check({ code: run.code, fairness: run.origin?.fairness, ...limits });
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
  const restore = (kept) => setSearch((current) => current ?? kept);
  return { search, start, stop, forget, restore };
}

/** Keeps the last finished check across a reload of this tab. It counts only for the revision of the model that it has checked. */
export function useKeptSearch({ search, restore }, revision) {
  useLayoutEffect(() => {
    const kept = withStorage((storage) => JSON.parse(storage.getItem(KEPT_SEARCH)), "sessionStorage");
    if (revision && kept?.revision === revision.id) restore(kept.search);
  }, [revision?.id]);
  useLayoutEffect(() => {
    if (!revision || !search?.status?.done || search.limits.from !== undefined) return;
    withStorage((storage) => storage.setItem(KEPT_SEARCH, JSON.stringify({ revision: revision.id, search })), "sessionStorage");
  }, [search, Boolean(revision)]);
}

/** What to open after a search: the run of the property that it is `about`, a counterexample, a run past a fault, or else the longest witness. */
export function bestResult({ error, verdicts, distinct, ended, with_fault: withFault }, about) {
  if (error) return { notice: `The search failed: ${error}` };
  const found = verdicts.filter((one) => one.code).sort((a, b) => a.steps - b.steps);
  // As on a terminal: a failure of the model's code, or else the most important property.
  const violations = verdicts.filter((one) => one.code && one.verdict === "violated");
  const violation = violations.find((one) => one.property === HANDLERS_BEHAVE) ?? violations[0];
  if (violation) return { code: withFault ?? violation.code };
  const asked = found.find((one) => one.property === about);
  if (asked) return { code: asked.code };
  const witness = found.at(-1);
  const undecided = verdicts.filter((one) => one.verdict === "undecided").length;
  const scope = `${plural(distinct, "state")} (${ended}${undecided ? `; ${undecided} undecided` : ""})`;
  const result = `${NO_VIOLATION}${about ? ` for ${about}` : ""} in ${scope}.`;
  if (withFault) return { code: withFault, notice: `${result} In this run a fault happens, and the protocol continues.` };
  const shown = witness ? `This is the longest witness, ${witness.property}.` : "Choose an action under Next.";
  return { code: witness?.code, notice: `${result} ${shown}` };
}

/** Whether this is the run that a finished search opens. */
export const isOpenedBy = (run, search) =>
  Boolean(search?.status?.done) && bestResult(search.status, search.limits.about).code === run.code;

/** No search knows how much is left, so the bar only shows that one is running. */
export function Progress({ search }) {
  const { distinct = 0, depth = 0, elapsed_us: micros = 0, ended, standing, states_in_all: all = 0 } = search.status ?? {};
  const seconds = `${(micros / 1e6).toFixed(1)} s`;
  if (!isRunning(search)) return html`<p class="progress">${plural(distinct, "state")}, depth ${depth}, ${seconds}, ${ended}</p>`;
  return html`
    <progress aria-label="Searching" />
    <p class="standing">${standing}</p>
    <p class="progress">${plural(all, "state")} in all searches, ${seconds} of at most ${search.limits.seconds} s</p>`;
}

/** The page while a check is being opened. */
export function Searching({ setting, search, stop }) {
  return html`<main class="searching">
    <h1 role="status">Searching for a violation</h1>
    <p>${setting}</p>
    <${Progress} search=${search} />
    <p class="row"><button type="button" onClick=${stop}>Stop</button></p>
  </main>`;
}
