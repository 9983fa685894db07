// The home page: the questions, checks and protocols of the server.

import { useState } from "preact/hooks";
import { html, plural, prose, wordsOf } from "quorate/words";
import { useFetched } from "quorate/hooks";
import { source } from "quorate/source";
import { Famous, Incidents, Questions } from "quorate/stories";
import { Welcome } from "quorate/welcome";

/** The checks that are listed until the user asks for all. */
const CHECKS_SHOWN = 12;
/** The pause in typing after which the server is asked, in milliseconds. */
const TYPING_MS = 120;

/** Scripts that put no space between their words. */
const UNSPACED = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]/u;

/** A filter field, a function that tests texts against it, and its words. Each must begin a word of the texts. */
export function useFilter(label) {
  // The browser's history keeps the words, for the way back from a run.
  const [filter, setFilter] = useState(history.state?.filter ?? "");
  const type = ({ currentTarget: { value } }) => {
    setFilter(value);
    history.replaceState({ filter: value }, "");
  };
  const field = html`<input type="search" class="filter" placeholder=${label} aria-label=${label} value=${filter}
    onInput=${type} />`;
  const wanted = wordsOf(filter);
  const matches = (...texts) => {
    const words = wanted.length ? wordsOf(texts.join(" ")) : [];
    return wanted.every((start) => words.some((word) => (UNSPACED.test(start) ? word.includes(start) : word.startsWith(start))));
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

/** What the server has found, the best first. */
function Matches({ items, protocols, checks }) {
  const [limit, setLimit] = useState(CHECKS_SHOWN);
  const address = ({ kind, protocol, name, check, property }) => {
    if (check !== null) return checks[check].address + (property ? `:${property}` : "");
    const { variants } = protocols.find((one) => one.name === protocol);
    return `#${(variants.find((one) => kind === "deviation" && one.name === name) ?? variants[0]).code}@check`;
  };
  const about = (item) => (item.kind === "protocol" ? protocols.find(({ name }) => name === item.name).title : item.about);
  return items.length > 0 && html`<section aria-label="Best matches">
    <h2>Best matches</h2>
    <div class="card chapter"><ol class="questions matches">${items.slice(0, limit).map((item) => html`<li>
      <span class="sort">${item.kind}</span>
      <div><a href=${address(item)}>${prose(item.name)}</a> <small>${item.protocol}</small><p>${prose(about(item))}</p></div>
    </li>`)}</ol></div>
    ${items.length > limit && html`<button type="button" class="all" onClick=${() => setLimit(limit * 4)}>Show more</button>`}
  </section>`;
}

function Checks({ checks }) {
  const [limit, setLimit] = useState(CHECKS_SHOWN);
  return checks.length > 0 && html`<section aria-label="Checks">
    <h2>Checks <small>${checks.length}</small></h2>
    <ul class="checks">${checks.slice(0, limit).map((check) => html`<li key=${check.address}>
      <a class="cover" href=${check.address}>${check.protocol}: ${check.name}</a><small>${check.size}</small>
      ${check.violates.map((property) => html`<${Expected} property=${property} />`)}
      <p>${check.setting}</p>
    </li>`)}</ul>
    ${checks.length > limit && html`<button type="button" onClick=${() => setLimit(Infinity)}>Show all</button>`}
  </section>`;
}

/** The user's own models, and a folded line for each family of the library. */
function Families({ protocols, card }) {
  const families = [...Map.groupBy(protocols, ({ family, file }) => (file ? "" : family ?? ""))]
    .sort(([a], [b]) => a.localeCompare(b));
  return html`<section aria-label="Protocols">
    <h2>Protocols <small>${protocols.length}</small></h2>
    ${families.map(([family, members]) => {
      const cards = html`<div class="cards">${members.map(card)}</div>`;
      return family === "" || families.length === 1 ? cards : html`<details class="family">
        <summary><b>${family}</b> <small>${members.map(({ name }) => name).join(", ")}</small></summary>${cards}
      </details>`;
    })}
  </section>`;
}

export function Library({ fail }) {
  const library = useFetched(source.library, "library", fail);
  const [field, matches, wanted] = useFilter("Ask a question, or name a protocol or a bug");
  const query = wanted.join(" ");
  const found = useFetched(async () => (query ? source.find(query) : []), query, fail, TYPING_MS);
  if (!library) return null;

  const all = library.checks.map((check, index) => ({ ...check, address: `#${check.code}@check${index}` }));
  const card = (one) => html`<${Protocol} key=${one.name} protocol=${one} checks=${all.filter((check) => check.protocol === one.name)} />`;
  const named = library.protocols.find(({ name, names }) => [name, ...names].some((one) => wordsOf(one).join(" ") === query));
  const incidents = library.incidents.filter(({ name, protocol, bug }) => matches(name, protocol, bug));
  const isLibrary = library.famous.length > 0;

  const results = found && html`
    ${found.length + incidents.length === 0 && html`<p class="hint" role="status">Nothing matches “${query}”. Try other words.</p>`}
    ${named && html`<section aria-label="Protocol"><h2>Protocol</h2>${card(named)}</section>`}
    <${Matches} items=${found.filter(({ kind, name }) => kind !== "protocol" || name !== named?.name)}
      protocols=${library.protocols} checks=${all} />
    <${Incidents} incidents=${incidents} checks=${all} />`;
  // The library has too many checks to list them unasked.
  const overview = html`
    <${Famous} bugs=${library.famous} checks=${all} />
    <${Questions} questions=${library.questions} checks=${all} />
    <${Incidents} incidents=${incidents} checks=${all} />
    ${!isLibrary && html`<${Checks} checks=${all} />`}
    <${Families} protocols=${library.protocols} card=${card} />`;
  return html`<main class="start">
    <header>
      <div><h1>quorate <small>explore</small></h1><p>A click runs a check, and opens what it finds.</p>${field}</div>
      ${isLibrary && !query && html`<${Welcome} />`}
    </header>
    ${query ? results : overview}
  </main>`;
}
