// Finding steps by message, node, field or value.

import { html, notation, plural, wordsOf } from "quorate/words";
import { differences, sections } from "quorate/changes";

const FILLERS = new Set(["when", "did", "does", "was", "is", "the", "of", "to", "become", "becomes", "became"]);
const indexes = new WeakMap();

/** The facts of each step, as lists of words: its action, and each change with the new value. */
function indexOf(run) {
  const facts = (step, at) => [
    { words: wordsOf(`${step.kind} ${step.subject} ${run.diagram.events[at].note}`) },
    { words: wordsOf(`${step.kind} ${notation(Object.values(step.action))}`) },
    ...sections(run, at + 1).flatMap(({ name, isNode, trees }) => trees.flatMap(differences).map((change) => ({
      owner: isNode && wordsOf(name),
      words:
        wordsOf(`${name} ${change.path.replace(/\[\d+\]/g, "")} ${change.mark === "D" ? "" : notation(change.after)}`),
    }))),
  ];
  if (!indexes.has(run)) indexes.set(run, run.steps.map(facts));
  return indexes.get(run);
}

/**
 * The steps with a fact that contains every word of the query. With `=` or "become", only changes of nodes count, and
 * a node at the start of the query is the one that changes. `n2` stands for the third node.
 */
export function findSteps(run, query) {
  const names = run.nodes.flatMap(wordsOf);
  const expand = (word) => wordsOf((!names.includes(word) && run.nodes[/^n(\d+)$/.exec(word)?.[1]]) || word);
  const terms = wordsOf(query.replace(/['’]s\b/g, "")).filter((word) => !FILLERS.has(word)).flatMap(expand);
  if (!terms.length) return [];
  const changesOnly = /=|\bbec[oa]me/i.test(query);
  const hasOwner = ({ owner }) => owner && (!names.includes(terms[0]) || owner.includes(terms[0]));
  // 3 must not find 30, nor server1 server10.
  const has = (words, term) => words.some((word) => (/\d$/.test(term) ? word === term : word.includes(term)));
  const isMatch = (fact) => (!changesOnly || hasOwner(fact)) && terms.every((term) => has(fact.words, term));
  return indexOf(run).flatMap((facts, at) => (facts.some(isMatch) ? [at + 1] : []));
}

export function Find({ query, setQuery, matches, row, select }) {
  const jump = (backwards) => {
    if (!matches.length) return;
    if (backwards) select(matches.findLast((at) => at < row) ?? matches.at(-1));
    else select(matches.find((at) => at > row) ?? matches[0]);
  };
  const position = matches.includes(row) ? `${matches.indexOf(row) + 1} of ` : "";
  return html`<div class="find" role="search">
    <input type="search" placeholder="Find steps: node, message, field = value" aria-label="Find steps" value=${query}
      onInput=${(event) => setQuery(event.currentTarget.value)}
      onKeyDown=${(event) => event.key === "Enter" && jump(event.shiftKey)} />
    ${query.trim() && html`
      <button type="button" class="quiet" title="Next match (Enter)" aria-live="polite" onClick=${() => jump(false)}>
        ${matches.length ? position + plural(matches.length, "step") : "No match"}
      </button>`}
  </div>`;
}
