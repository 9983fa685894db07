// Follows the files of the model. After a save the server loads it again, and has another revision.
// @ts-check

import { useEffect, useRef, useState } from "preact/hooks";
import { equal, html } from "quorate/words";
import { useListener } from "quorate/hooks";
import { source } from "quorate/source";

const POLL_MS = 400;

/**
 * The revision of the server; null until it is known. `onChange` gets each later one.
 * @type {(onChange: (revision: Revision) => void, shown: unknown) => Revision | null}
 */
export function useRevision(onChange, shown) {
  const [revision, setRevision] = useState(/** @type {Revision | null} */ (null));
  const latest = useRef({ onChange, id: "", isAsking: false });
  latest.current.onChange = onChange;
  const ask = async () => {
    if (!source.isLive || latest.current.isAsking) return;
    latest.current.isAsking = true;
    // The explorer may have stopped. The run on the page is still good to read.
    const next = await source.revision().catch(() => null);
    latest.current.isAsking = false;
    if (!next) return;
    const hasChanged = ![next.id, ""].includes(latest.current.id);
    latest.current.id = next.id;
    setRevision((old) => (equal(old, next) ? old : next));
    if (hasChanged) latest.current.onChange(next);
  };
  // A program in Rust cannot load its code again. It notices newer sources once it has shown some.
  useListener("focus", ask);
  useEffect(() => void ask(), [shown]);
  useEffect(() => {
    const timer = revision?.follows ? setInterval(ask, POLL_MS) : undefined;
    return () => clearInterval(timer);
  }, [revision?.follows]);
  return revision;
}

/**
 * The run with the check from which the user has come to it, and with the environment that this check gives.
 * If a save has removed the check, the run keeps only the check's fairness.
 * @type {(run: Run, opened: OpenedCheck | null) => Promise<Run>}
 */
export async function withOrigin(run, opened) {
  if (!opened) return run;
  const withoutCheck = { ...run, origin: { fairness: opened.fairness } };
  let { number } = opened;
  if (number === undefined) return withoutCheck;

  let origin = await source.origin(run.code, number);
  if (origin.name !== opened.name) {
    // An edit of the spec has moved the check, or removed it.
    const { checks } = await source.library();
    number = checks.findIndex(({ protocol, name }) => protocol === run.instance.protocol && name === opened.name);
    if (number < 0) return withoutCheck;
    origin = await source.origin(run.code, number);
  }

  // A save can change the fairness of a check in a spec. A linked check has no name, and the server may have forgotten it.
  const { fairness } = origin.name === null ? opened : origin;
  return { ...run, origin: { number, environment: origin.environment, fairness } };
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
  const { code, blocked } = await source.reconfigure(old.code, { ...run.instance, environment });
  return { ...await source.run(code), astray: blocked && { words: blocked.replace(/\.$/, "") } };
}

/** Why the page is not about the code on the disk, if it is not. @param {{ revision: Revision | null }} props */
export function Objection({ revision }) {
  if (revision?.error) {
    return html`<div class="broken" role="alert">
      <b>The model does not load.</b> The page continues when you save it again.<pre>${revision.error}</pre>
    </div>`;
  }
  return revision?.outdated && html`<div class="broken" role="alert">
    <b>${revision.outdated} is newer than this program.</b> All results are for the old code. Build it, and start the explorer again.
  </div>`;
}
