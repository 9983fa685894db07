// The lists beside the diagram: properties, and the actions that can come next.

import { html, after, cut, equal, prose } from "quorate/words";
import { source } from "quorate/source";
import { AddFaults } from "quorate/diagram/faults";
import { HANDLERS_BEHAVE, hasDoubts, isProved, verdictOf } from "quorate/outcome";

/** The status of a property after a step, as [sign, tone, text]. */
function statusOf(property, row, run, search) {
  const verdict = verdictOf(search, property.name);
  if (isProved(verdict)) return hasDoubts(search) ? ["⚠", "warned", "holds"] : ["✓", "proved", "holds"];
  if (verdict?.not_tested) return ["•", "open", "not tested"];
  const current = property.found.find((one) => one.from <= row && row <= one.to);
  const first = property.found[0];
  const isShownHere = property.by_graph ? run.goal?.property === property.name : first;
  if (verdict?.verdict === "undecided" && !isShownHere) return ["⚠", "warned", "undecided"];
  if (property.witness) {
    const text = first ? `reached at ${first.from}` : "not reached";
    return first && first.from <= row ? ["★", "seen", text] : ["☆", "open", text];
  }
  if (property.by_graph && run.goal?.property === property.name) {
    const trap = run.explanation?.trapped_at ?? null;
    if (trap !== null) return trap <= row ? ["✗", "bad", `violated at ${trap}`] : ["•", "warn", `violated at ${trap}`];
    return run.ending?.kind === "loop" ? ["↻", "bad", "violated by the loop"] : ["✗", "bad", "violated"];
  }
  if (property.by_graph || !first) return current ? ["…", "open", "pending"] : ["•", "open", "not violated yet"];
  const text = `violated at ${first.from}`;
  return first.from <= row ? ["✗", "bad", text] : ["•", "warn", text];
}

export function Properties({ run, row, search, chosen, choose, select }) {
  const rank = ({ name, witness, found, by_graph: isLiveness }) => {
    if (run.goal?.property === name) return 0;
    return witness ? 3 : found.length && !isLiveness ? 1 : 2;
  };
  const item = (property) => {
    const [sign, tone, text] = statusOf(property, row, run, search);
    const click = () => {
      const finding = property.found[0];
      choose(property.name);
      if (finding && !property.by_graph) select(finding.from);
    };
    return html`<li key=${property.name} class=${tone}>
      <button type="button" aria-pressed=${chosen === property.name} title=${property.about} onClick=${click}>
        <span class="sign" aria-hidden="true">${sign}</span>
        <span class="name">${property.name}</span><span class="word">${text}</span>
      </button>
    </li>`;
  };
  const listed = run.properties.filter(({ name, found }) => name !== HANDLERS_BEHAVE || found.length > 0);
  return html`<section class="panel properties" aria-label="Properties">
    <header><h2>Properties <small>${after(row)}</small></h2></header>
    <ul class="scroll">${listed.sort((a, b) => rank(a) - rank(b)).map(item)}</ul>
  </section>`;
}

/** The disabled actions, grouped by kind and reason. */
function Disabled({ actions }) {
  const groups = Map.groupBy(actions, ({ kind, why }) => `${kind} ${why}`);
  return html`<h3>Disabled</h3>
    <ul class="impossible">${[...groups.values()].map(([{ kind, text, why }, ...others]) => html`
      <li>
        <span
          class="kind">${kind}</span> <code>${cut(text, 120)}${others.length > 0 && ` and ${others.length} more`}</code>
        <span class="reason">${prose(why)}</span>
      </li>`)}</ul>`;
}

export function Next({ run, row, options, take, busy, searchFromHere, inject, openSettings }) {
  const item = (option, at) => {
    const isTaken = equal(option.action, run.steps[row]?.action);
    return html`<li key=${option.index}>
      <button type="button" class=${option.fault ? "fault" : ""} disabled=${busy || !(source.isLive || isTaken)}
        title=${option.text} onClick=${() => take(option)}>
        <span class="key" aria-hidden="true">${at < 9 ? at + 1 : ""}</span>
        <span class="kind">${option.kind}</span><span class="what">${cut(option.text, 160)}</span>
        ${isTaken && html`<span class="ahead" title="This run takes this step">taken</span>`}
      </button>
    </li>`;
  };
  // The page can add these two whatever their budget is.
  const disabled = options?.impossible.filter(({ kind }) => !inject || !["crash", "drop"].includes(kind)) ?? [];
  return html`<section class="panel next" aria-label="Next actions">
    <header>
      <h2>Next <small>${options ? `${options.possible.length} enabled` : "…"}</small></h2>
      ${source.canCheck && html`<button type="button" class="onward" onClick=${searchFromHere}
        title=${`Search all states that can follow ${row ? `step ${row}` : "the start"} (n)`}>Search from here</button>`}
    </header>
    <div class="scroll">
      ${options?.possible.length === 0 && html`<p class="hint">No step is enabled.</p>`}
      <ol>${options?.possible.map(item)}</ol>
      ${inject && html`<${AddFaults} ...${{ run, row, inject, openSettings }} />`}
      ${disabled.length > 0 && html`<${Disabled} actions=${disabled} />`}
    </div>
  </section>`;
}

/** Links to the run that this one was forked from, and to its own forks. */
export function Forks({ run, forks, open }) {
  const origin = forks.find((fork) => fork.code === run.code);
  const children = forks.filter((fork) => fork.parent === run.code && !fork.isExtended);
  const chip = (text, code, row) => html`
    <button type="button" class="chip" onClick=${() => open(code, row)}>${text}</button>`;
  return (origin || children.length > 0) && html`<nav class="forks" aria-label="Forks">
    ${origin && chip(`↩ forked at ${origin.at}`, origin.parent, origin.at)}
    ${children.map((fork) => chip(`${fork.at} └ ${cut(fork.title, 40)}`, fork.code))}
  </nav>`;
}
