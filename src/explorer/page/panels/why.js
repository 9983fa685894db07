// The panel above the diagram: the evidence, the property and the cause.

import { html, after, cut, prose } from "quorate/words";
import { isHistory } from "quorate/panels/calls";
import { Caveats, Edit } from "quorate/panels/caveats";
import { hasDoubts, isProved, resultOf, verdictOf } from "quorate/outcome";
import { Story } from "quorate/stories";

const KINDS = {
  "no-deadlock": "no deadlock",
  "always-step": "always, in every step",
  "leads-to": "leads to",
  "eventually-always": "eventually always",
  "always-possible": "always possible",
};

const FAIRNESS_HINT = "Under the property's own fairness the run must continue. A check with a weaker `--fairness` "
  + "can report it as a violation.";

/** Longer evidence is too much for a headline, and stands below one. */
const HEADLINE_CHARS_MAX = 130;

function Ending({ run: { ending, steps, explanation } }) {
  if (ending.kind === "stop") return "No further step is forced.";
  if (explanation?.after_sequel) {
    return `The goal is unreachable without a fault ${after(explanation.trapped_at)}. After step ${steps.length} ${explanation.after_sequel}.`;
  }
  if (ending.kind === "trap") return "From here the goal is unreachable without a fault.";
  const loop = `Steps ${ending.from + 1} to ${steps.length} repeat forever.`;
  const reason = ({ taken, impossible }) =>
    (taken ? `taken in step ${taken.step}` : `disabled after step ${impossible.after}`);
  return !ending.kept.length ? loop : html`<details>
    <summary>${loop} The loop is fair.</summary>
    <ul class="kept">${ending.kept.map(({ what, how }) => html`<li>${cut(what, 120)}: ${reason(how)}</li>`)}</ul>
  </details>`;
}

function Cause({ cause, select }) {
  const link = (text, step) => step !== null && html`
    <button type="button" class="link" onClick=${() => select(step)}>${text} ${step}</button>`;
  return html`<span class="cause">${prose(cause.brief)} </span>
    ${link("First difference at step", cause.diverges)}${link("Unavoidable after step", cause.unavoidable)}`;
}

export function Why({ run, cause, search, account, incident, row, chosen, select }) {
  const property = run.properties.find((one) => one.name === chosen);
  if (!property) return html`<section class="panel why" aria-label="Why"><${Caveats} of=${account} /></section>`;
  const isGoal = run.goal?.property === chosen;
  const found = property.by_graph ? [] : property.found;
  const finding = isGoal ? run.goal : found.find((one) => one.from <= row && row <= one.to) ?? found[0];
  const isPending = property.by_graph && property.found.at(-1)?.to === run.steps.length;
  const holds = isProved(verdictOf(search, chosen));
  const tone = holds ? (hasDoubts(search) ? "warned" : "proved") : !finding ? "open" : property.witness ? "seen" : "bad";
  const proof = hasDoubts(search) ? `${chosen} holds, but the check has warnings.` : `${chosen} holds.`;
  const result = holds && resultOf(search);
  const { question, needs_fault: other, illustration } = (isGoal && search?.status) || {};
  const nothing = holds ? proof : `Not ${property.witness ? "reached" : "violated"} in this run.`;
  const isEndless = isGoal && (run.ending || run.goal.kind === "no-deadlock") && !run.explanation?.refusal;
  const fact = (name, content) => html`<dt>${name}</dt><dd>${content}</dd>`;
  const kind = KINDS[property.kind] ?? property.kind;
  const isLong = tone === "bad" && !run.explanation?.refusal && finding.evidence.length > HEADLINE_CHARS_MAX;
  return html`<section class=${`panel why ${tone}`} aria-label="Why">
    <p class=${isLong ? "evidence long" : "evidence"}>${isLong && html`<b>${chosen} is violated </b>`}${finding?.evidence ?? nothing}${isEndless && html` <span class="tag warn">
      ${run.goal.kind === "eventually-always" && run.ending?.kind === "loop" ? "again and again forever" : "forever"}
    </span>`}</p>
    <dl>
      ${isGoal && cause?.brief && !isHistory(run) && fact("Cause", html`<${Cause} cause=${cause} select=${select} />`)}
      ${result && fact("Check", html`${prose(result.sentence)}<br /><code class="command">${search.status.command}</code>`)}
      ${question?.famous && fact("Story", html`<b>${question.famous[0]}</b>: ${prose(question.famous[1])}`)}
      ${incident && html`<${Story} incident=${incident} />`}
      ${fact("Property", html`<b>${chosen}</b> (${kind})${property.about && ": "}${prose(property.about)}`)}
      ${run.explanation?.deviations.map(([name, about]) => fact("Deviation", html`<b>${name}</b>${about && ": "}${prose(about)}`))}
      ${run.explanation?.start?.length > 0 && fact("Start", run.explanation.start.join("; "))}
      ${illustration === run.code && verdictOf(search, chosen)?.verdict === "violated" && fact("Note", "The same steps also violate it without the fault.")}
      ${other && fact("See also", html`<a class="needs-fault" href=${other.address}>${other.text}</a>`)}
      ${!isGoal && isPending && !holds && fact("Pending", prose(`${property.found.at(-1).evidence}. ${FAIRNESS_HINT}`))}
      ${isGoal && run.ending && fact("Then", html`<${Ending} run=${run} />`)}
      ${isGoal && run.explanation?.standstill.map(([word, text]) => fact(word, html`<code>${text}</code>`))}
      ${run.change?.place && fact("Edit", html`<details><summary>${run.change.place}</summary><${Edit} change=${run.change} /></details>`)}
    </dl>
    <${Caveats} of=${account} />
  </section>`;
}
