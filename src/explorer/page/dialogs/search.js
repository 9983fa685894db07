// Searches of the state space, and their progress.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { html, equal, plural } from "quorate/words";
import { useListener, withStorage } from "quorate/hooks";
import { source } from "quorate/source";
import { HANDLERS_BEHAVE, isRunning } from "quorate/outcome";

/** The search that opens a check. It stops at the first violation. */
export const OPENING_SEARCH = { first: true, seconds: 300 };

const KEPT_SEARCH = "quorate-search";

/** Whether a search is about the instance of a run, with its fairness. */
export const isAbout = (search, run) => equal(search?.instance, run.instance) && equal(search?.fairness, run.fairness);

/** The latest search, as { id, instance, fairness, limits, status, error }, and the functions that start and stop it. */
export function useSearch() {
  const [search, setSearch] = useState(null);
  const running = useRef(null);
  const stop = () => running.current?.then(({ check }) => source.stop(check)).catch(() => {});
  useListener("pagehide", stop);
  /** Resolves to the final status, or to { error }. */
  const start = async (run, limits) => {
    stop();
    const request = source.check({ code: run.code, ...limits });
    const update = (fields) => running.current === request && setSearch({ instance: run.instance, fairness: run.fairness, limits, ...fields });
    running.current = request;
    update({});
    try {
      const { check: id } = await request;
      return await source.watch(id, (status) => update({ id, status, error: status.error }));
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

/** What to open after a search: a counterexample, the run of the property that it is `about`, a run that the server has chosen, or else the longest witness. */
export function bestResult({ error, verdicts, illustration }, about) {
  if (error) return { notice: `The search has no result: ${error}` };

  // As on a terminal: a failure of the model's code, or else the most important property.
  const found = verdicts.filter((one) => one.code);
  const violations = found.filter((one) => one.verdict === "violated");
  const violation = violations.find((one) => one.property === HANDLERS_BEHAVE) ?? violations[0];
  if (violation) return { code: illustration ?? violation.code };

  const asked = found.find((one) => one.property === about);
  return { code: asked?.code ?? illustration ?? found.toSorted((a, b) => a.steps - b.steps).at(-1)?.code };
}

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
