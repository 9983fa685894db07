// Follows the files of the model. After a save the server loads it again, and has another revision.
// @ts-check

import { useEffect, useRef, useState } from "preact/hooks";
import { equal, html } from "quorate/words";
import { source } from "quorate/source";

/** The pause between two requests of a hidden tab, and after one that has failed. */
const POLL_MS = 400;

/**
 * The revision of the server; null until it is known. `onChange` gets each later one.
 * @type {(onChange: (revision: Revision) => void) => Revision | null}
 */
export function useRevision(onChange) {
  const [revision, setRevision] = useState(/** @type {Revision | null} */ (null));
  const latest = useRef(onChange);
  latest.current = onChange;

  const follow = async () => {
    let known = "";
    while (source.isLive) {
      // The server delays its answer until the revision changes. A hidden tab leaves its connection to the others.
      const isWaiting = !document.hidden;
      // The explorer may have stopped. The run on the page is still good to read.
      const next = await source.revision(isWaiting ? known : "").catch(() => null);
      if (next) {
        setRevision((old) => (equal(old, next) ? old : next));
        if (known && next.id !== known) latest.current(next);
        known = next.id;
      }
      if (!next || !isWaiting || next.is_superseded) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  };
  useEffect(() => void follow(), []);
  return revision;
}

/**
 * The run with the check from which the user has come to it, and with the environment that this check gives.
 * If a save has removed the check, the run keeps the fairness in its code.
 * @type {(run: Run, opened: OpenedCheck | null) => Promise<Run>}
 */
export async function withOrigin(run, opened) {
  let number = opened?.number;
  if (!opened || number === undefined) return run;

  let origin = await source.origin(run.code, number);
  if (origin.name !== opened.name) {
    // An edit of the spec has moved the check, or removed it.
    const { checks } = await source.library();
    number = checks.findIndex(({ protocol, name }) => protocol === run.instance.protocol && name === opened.name);
    if (number < 0) return run;
    origin = await source.origin(run.code, number);
  }

  // A save can change the fairness of a check in a spec.
  const current = origin.code ? { ...await source.run(origin.code), astray: run.astray } : run;
  return { ...current, origin: { number, environment: origin.environment } };
}

/**
 * The run in the model as it is now. A code has the network and the time, so those that the model or the check declares are renewed.
 * @type {(old: Run, opened: OpenedCheck | null) => Promise<Run>}
 */
export async function renewed(old, opened) {
  const run = await withOrigin(await source.run(old.code), opened);
  const hasCheck = old.origin?.environment && run.origin?.environment;
  const [was, is] = [old, run].map(({ origin, declared }) => (hasCheck ? origin?.environment : declared) ?? {});
  const environment = { ...run.instance.environment };
  for (const key of Object.keys({ ...was, ...is })) {
    if (equal(environment[key], was[key])) environment[key] = is[key];
  }
  if (equal(environment, run.instance.environment)) return run;
  const { code, blocked } = await source.reconfigure(run.astray ? old.code : run.code, { ...run.instance, environment });
  return { ...await source.run(code), astray: blocked && { words: blocked.replace(/\.$/, "") } };
}

/** Whether the server has other code than the disk. @type {(revision: Revision | null) => boolean} */
export const isStale = (revision) => Boolean(revision?.is_superseded || revision?.error || revision?.outdated);

/** Why it has. @param {{ revision: Revision }} props */
export function Objection({ revision }) {
  if (revision.is_superseded) return html`<p class="hint waiting" role="status">A file has changed. Loading the model again …</p>`;
  if (revision.error) {
    return html`<div class="broken" role="alert">
      <b>The model does not load.</b> The page continues when you save it again.<pre>${revision.error}</pre>
    </div>`;
  }
  return html`<div class="broken" role="alert">
    <b>${revision.outdated} is newer than this program.</b> Build it, and start the explorer again. <code>quorate explore</code> does that at each save.
  </div>`;
}
