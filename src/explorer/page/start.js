// The home page: the checks and protocols of the server.

import { useState } from "preact/hooks";
import { html, plural, prose } from "quorate/words";
import { useFetched } from "quorate/hooks";
import { source } from "quorate/source";
import { Famous, Incidents } from "quorate/stories";

/** The checks that are listed until the user asks for all. */
const CHECKS_SHOWN = 12;

/** A filter field, and a function that tests texts against it. */
export function useFilter(label) {
  const [filter, setFilter] = useState("");
  const field = html`<input type="search" class="filter" placeholder=${label} aria-label=${label} value=${filter}
    onInput=${(event) => setFilter(event.currentTarget.value)} />`;
  const matches = (...texts) =>
    filter.toLowerCase().split(" ").every((word) => texts.join(" ").toLowerCase().includes(word));
  return [field, matches, filter.trim() !== ""];
}

const Expected = ({ property }) => html`<span class="breaks">expected violation: ${property}</span>`;

/** A citation with its addresses as links. */
function Citation({ text }) {
  const parts = text.split(/<?(https?:\/\/[^\s<>]*[^\s<>.,;)])>?/);
  return html`<p class="source">
    ${parts.map((part, at) => (at % 2 ? html`<a href=${part} target="_blank" rel="noreferrer">${part}</a>` : part))}
  </p>`;
}

function Protocol({ protocol, checks }) {
  const [correct, ...bugs] = protocol.variants;
  // Most deviations need a fault or a larger instance. A check that expects the violation has them.
  const address = ({ name, breaks, code }) => {
    const revealing = checks.filter((check) => check.deviations.join() === name && check.violates.includes(breaks));
    return (revealing.find((check) => check.size === "small") ?? revealing[0])?.address ?? `#${code}@check`;
  };
  return html`<article class="card">
    <h3><a href=${address(correct)}>${protocol.title}</a> <small>${protocol.name}</small></h3>
    <p>${prose(protocol.modelled)}</p>
    ${bugs.length > 0 && html`<details>
      <summary>${plural(bugs.length, "injectable bug")}</summary>
      <ul>${bugs.map((bug) => html`<li key=${bug.name}>
        <a href=${address(bug)}>${bug.name}</a> ${prose(bug.about)} ${bug.breaks && html`
          <${Expected} property=${bug.breaks} />`}
      </li>`)}</ul>
    </details>`}
    <${Citation} text=${protocol.source} />
  </article>`;
}

export function Library({ fail }) {
  const library = useFetched(source.library, "library", fail);
  const [field, matches, isFiltered] = useFilter("Find a protocol, incident, check or deviation");
  const [limit, setLimit] = useState(CHECKS_SHOWN);
  if (!library) return null;
  const all = library.checks.map((check, index) => ({ ...check, address: `#${check.code}@check${index}` }));
  const checks = all.filter((check) => matches(check.name, check.setting, ...check.violates));
  const protocols = library.protocols.filter((one) =>
    matches(one.name, one.title, ...one.variants.map(({ name }) => name)));
  const famous = library.famous.filter(({ title, story, check }) => matches(title, story, all[check].protocol));
  const incidents = library.incidents.filter(({ name, protocol, bug }) => matches(name, protocol, bug));
  // Models from files come first. The library has too many checks to list them unasked.
  const families = [...Map.groupBy(protocols, ({ family, file }) => (file ? "" : family ?? ""))]
    .sort(([a], [b]) => a.localeCompare(b));
  return html`<main class="start">
    <header><h1>quorate <small>explore</small></h1><p>A click runs a check, and opens what it finds.</p>${field}</header>
    <${Famous} bugs=${famous} checks=${all} />
    <${Incidents} incidents=${incidents} checks=${all} />
    ${checks.length > 0 && (isFiltered || library.famous.length === 0) && html`<section aria-label="Checks">
      <h2>Checks <small>${checks.length}</small></h2>
      <ul class="checks">${checks.slice(0, limit).map((check) => html`<li key=${check.address}>
        <a class="cover" href=${check.address}>${check.protocol}: ${check.name}</a><small>${check.size}</small>
        ${check.violates.map((property) => html`<${Expected} property=${property} />`)}
        <p>${check.setting}</p>
      </li>`)}</ul>
      ${checks.length > limit && html`<button type="button" onClick=${() => setLimit(Infinity)}>Show all</button>`}
    </section>`}
    <section aria-label="Protocols">
      ${families.map(([family, members]) => html`
        <h2 class="family">Protocols${family && `: ${family}`} <small>${members.length}</small></h2>
        <div class="cards">${members.map((one) => html`
          <${Protocol} key=${one.name} protocol=${one} checks=${all.filter((check) =>
            check.protocol === one.name)} />`)}</div>`)}
    </section>
  </main>`;
}
