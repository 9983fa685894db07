// The home page: the questions, checks and protocols of the server.

import { useState } from "preact/hooks";
import { html, plural, prose, wordsOf } from "quorate/words";
import { useFetched } from "quorate/hooks";
import { source } from "quorate/source";
import { Famous, Incidents, Questions } from "quorate/stories";

/** The checks that are listed until the user asks for all. */
const CHECKS_SHOWN = 12;

/** A filter field, a function that tests texts against it, and its words. Each must begin a word of the texts. */
export function useFilter(label) {
  const [filter, setFilter] = useState("");
  const field = html`<input type="search" class="filter" placeholder=${label} aria-label=${label} value=${filter}
    onInput=${(event) => setFilter(event.currentTarget.value)} />`;
  const wanted = wordsOf(filter);
  const matches = (...texts) => {
    const words = wanted.length ? wordsOf(texts.join(" ")) : [];
    return wanted.every((start) => words.some((word) => word.startsWith(start)));
  };
  return [field, matches, wanted];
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
    <h3><a href=${address(correct)}>${protocol.title}</a> <small>${[protocol.name, ...protocol.names].join(", ")}</small></h3>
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
  const [field, matches, wanted] = useFilter("Find a protocol, question, incident, check or deviation");
  const [limit, setLimit] = useState(CHECKS_SHOWN);
  if (!library) return null;
  const all = library.checks.map((check, index) => ({ ...check, address: `#${check.code}@check${index}` }));
  const isFiltered = wanted.length > 0;
  const aliases = new Map(library.protocols.map(({ name, names }) => [name, names]));
  const namesOf = (protocol) => [protocol, ...aliases.get(protocol) ?? []];
  const named = library.protocols.find(({ name }) => namesOf(name).some((one) => wordsOf(one).join() === wanted.join()));
  /** The entries that match, with those of the named protocol first. */
  const found = (entries, textsOf) => entries.filter((one) => matches(...namesOf(one.protocol), ...textsOf(one)))
    .sort((a, b) => (b.protocol === named?.name) - (a.protocol === named?.name));
  const checks = found(all, ({ name, setting, violates }) => [name, setting, ...violates]);
  const questions = found(library.questions, ({ question, answer, chapter }) => [question, answer, chapter]);
  const incidents = found(library.incidents, ({ name, bug }) => [name, bug]);
  const famous = library.famous.filter(({ title, story, check }) => matches(title, story, ...namesOf(all[check].protocol)));
  const protocols = library.protocols.filter((one) =>
    one !== named && matches(...namesOf(one.name), one.title, ...one.variants.map(({ name }) => name)));
  const isEmpty = !named && [checks, questions, incidents, famous, protocols].every((some) => some.length === 0);
  const card = (one) => html`<${Protocol} key=${one.name} protocol=${one} checks=${all.filter((check) => check.protocol === one.name)} />`;
  // Models from files come first. The library has too many checks to list them unasked.
  const families = [...Map.groupBy(protocols, ({ family, file }) => (file ? "" : family ?? ""))]
    .sort(([a], [b]) => a.localeCompare(b));
  return html`<main class="start">
    <header><h1>quorate <small>explore</small></h1><p>A click runs a check, and opens what it finds.</p>${field}</header>
    ${isEmpty && isFiltered && html`<p class="hint" role="status">Nothing matches “${wanted.join(" ")}”. Try fewer or shorter words.</p>`}
    ${named && html`<section aria-label="Protocol"><h2>Protocol</h2>${card(named)}</section>`}
    <${Famous} bugs=${famous} checks=${all} />
    <${Questions} questions=${questions} checks=${all} isFiltered=${isFiltered} />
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
        <div class="cards">${members.map(card)}</div>`)}
    </section>
  </main>`;
}
