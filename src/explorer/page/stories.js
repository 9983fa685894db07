// Famous bugs, questions and incidents: their cards on the start page, and the story above a run.
// @ts-check

import { useState } from "preact/hooks";
import { html, prose } from "quorate/words";

/** The incidents that are listed until the user asks for all. */
const INCIDENTS_SHOWN = 3;
/** The same for the questions of each chapter. */
const QUESTIONS_SHOWN = 2;

/** A spec may have any text as its address. @param {{ url: string, label?: string }} props */
function Link({ url, label }) {
  const text = url.replace(/^https?:\/\/(www\.)?/, "");
  return text === url ? url : html`<a class="report" href=${url} target="_blank" rel="noreferrer" title=${url}>${label ?? text}</a>`;
}

/** @param {{ bugs: { title: string, story: string, check: number, property: string }[], checks: Check[] }} props */
export function Famous({ bugs, checks }) {
  return bugs.length > 0 && html`<section aria-label="Famous bugs">
    <h2>Famous bugs</h2>
    <div class="cards">${bugs.map(({ title, story, check, property }) => html`<article class="card famous">
      <h3><a class="cover" href=${`${checks[check].address}:${property}`}>${title}</a></h3>
      <p>${prose(story)}</p>
      <p class="source">${checks[check].protocol}</p>
    </article>`)}</div>
  </section>`;
}

/**
 * The first entry of each protocol comes first, so that a short list has some variety.
 * @type {<T extends { protocol: string }>(all: T[]) => T[]}
 */
function mixed(all) {
  const turn = (/** @type {typeof all[0]} */ one) => all.filter(({ protocol }) => protocol === one.protocol).indexOf(one);
  return all.toSorted((a, b) => turn(a) - turn(b));
}

/** @param {{ questions: Question[], checks: Check[] }} props */
export function Questions({ questions, checks }) {
  const [showsAll, setShowsAll] = useState(false);
  /** @type {(some: Question[]) => View} */
  const list = (some) => html`<ul class="questions">${some.map(({ question, answer, protocol, check, property, command }) => html`<li>
    <a href=${`${checks[check].address}:${property}`} title=${command}>${prose(question)}</a> <small>${protocol}</small>
    <p>${prose(answer)}</p>
  </li>`)}</ul>`;
  const chapters = [...Map.groupBy(questions, ({ chapter }) => chapter)].map(([title, own]) => html`
    <article class="card chapter"><h3>${title}</h3>${list(showsAll ? own : mixed(own).slice(0, QUESTIONS_SHOWN))}</article>`);
  return questions.length > 0 && html`<section aria-label="Questions">
    <h2>Questions <small>${questions.length}</small></h2>
    <div class="cards">${chapters}</div>
    ${!showsAll && html`
      <button type="button" class="all" onClick=${() => setShowsAll(true)}>Show all ${questions.length}</button>`}
  </section>`;
}

/** @param {{ incidents: Incident[], checks: Check[] }} props */
export function Incidents({ incidents, checks }) {
  const [limit, setLimit] = useState(INCIDENTS_SHOWN);
  return incidents.length > 0 && html`<section aria-label="Incidents">
    <h2>Incidents <small>${incidents.length} from bug reports</small></h2>
    <div class="cards">${mixed(incidents).slice(0, limit).map((one) => html`<article class="card incident" key=${one.name}>
      <h3><a href=${checks[one.bug_check].address}>${one.name}</a> <small>${one.protocol}</small></h3>
      <p>${prose(one.bug)}</p>
      <p class="source"><a class="fix" href=${checks[one.fix_check].address}>Check the fix</a> · <${Link} url=${one.url} label="Read the report" /></p>
    </article>`)}</div>
    ${incidents.length > limit && html`
      <button type="button" class="all" onClick=${() => setLimit(Infinity)}>Show all ${incidents.length}</button>`}
  </section>`;
}

/**
 * The incident of a run: that of the check which was opened, or else one whose violation the run shows.
 * @type {(run: Run, check: number | undefined) => Incident | undefined}
 */
export const incidentOf = ({ incidents = [], goal }, check) =>
  incidents.find((one) => check === one.bug_check || check === one.fix_check)
  ?? incidents.find((one) => goal?.outcome === "violated" && one.violates.includes(goal.property));

/** Lines for the list of facts above a run. @param {{ incident: Incident }} props */
export function Story({ incident: { name, url, bug, fix, differs } }) {
  return html`
    <dt>Incident</dt><dd class="story"><b>${name}</b>: ${prose(bug)} <${Link} url=${url} /></dd>
    <dt>Fix</dt><dd>${differs
      ? html`<details><summary>${prose(fix)}</summary>The model differs from the report: ${prose(differs)}</details>`
      : prose(fix)}</dd>`;
}
