// The lines at which the tasks of each node wait. A state does not show them, so they are summed up from the steps.
// @ts-check

/** @typedef {{ place: string, text: string }} Wait */

/** @type {WeakMap<Run, Wait[][][]>} */
const cache = new WeakMap();

/**
 * The waits of a node after a step that runs these functions.
 * @type {(before: Wait[], excerpts: Excerpt[]) => Wait[]}
 */
function applied(before, excerpts) {
  const waits = [...before];
  for (const { file, line: first, text, resumes, waits: begun } of excerpts) {
    for (const line of resumes) {
      const at = waits.findIndex(({ place }) => place === `${file}:${line}`);
      if (at >= 0) waits.splice(at, 1);
    }
    for (const line of begun) {
      // A generator is suspended at its `yield` too.
      const [, awaited] = /\b(?:await|async with|async for) (.*?):?$/.exec(text.split("\n")[line - first].trim()) ?? [];
      if (awaited) waits.push({ place: `${file}:${line}`, text: `${line}: ${awaited}` });
    }
  }
  return waits;
}

/**
 * By row and by lane. Empty unless the model reports its lines.
 * @type {(run: Run) => Wait[][][]}
 */
export function waitsOf(run) {
  const known = cache.get(run);
  if (known || !run.sources?.is_traced) return known ?? [];
  const { excerpts, starts, rows } = run.sources;
  const read = (/** @type {number[]} */ indices = []) => indices.map((index) => excerpts[index]);
  const byRow = [run.nodes.map((_, lane) => applied([], read(starts?.[lane])))];
  run.diagram.events.forEach((event, at) => byRow.push(byRow[at].map((waits, lane) => {
    if (lane !== event.lane) return waits;
    const { state } = /** @type {NodeState} */ (run.pool[run.states[at + 1].nodes[lane]]);
    return state === undefined ? [] : applied(waits, read(rows[at + 1]));
  })));
  cache.set(run, byRow);
  return byRow;
}
