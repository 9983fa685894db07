// The first page of an offline report: the result, what needs attention, and the passed checks in a folded table.

import { html, plural, prose } from "quorate/words";
import { offline } from "quorate/source";
import { Caveats, Edit, warningsOf } from "quorate/panels/caveats";
import { CopyField } from "quorate/dialogs/dialogs";
import { useFilter } from "quorate/start";

const TONES = { good: "good", doubtful: "warned", bad: "bad", error: "bad", warning: "warned" };

const runsOf = (item) => (item.runs ?? []).map((index) => offline.runs[index]);
const address = (run) => `#${run.telling.code}`;

const Commands = ({ of }) => of.commands?.map((command) => html`<${CopyField} label="Open with" text=${command} />`);

/** The title of a check, as a link to its first run, and links to the others. */
function Title({ of, covers }) {
  const [first, ...others] = runsOf(of);
  return html`${first ? html`<a class=${covers ? "cover" : ""} href=${address(first)}>${of.title}</a>` : html`<span>${of.title}</span>`}
    ${others.map((run) => html` <a class="breaks" href=${address(run)}>also ${run.telling.goal.property}</a>`)}`;
}

function Evidence({ run }) {
  const cause = run.explanation?.cause?.brief;
  return html`<p class="evidence">${run.telling.goal.evidence}</p>${cause && html`<p>Cause: ${prose(cause)}</p>`}
    <p><a href=${address(run)}>Open the run →</a></p>`;
}

function Change({ change }) {
  const [run] = runsOf(change);
  return html`<li class=${TONES[change.level]}>
    <b>${change.word}</b><${Title} of=${change} />
    ${run && html`<${Evidence} run=${run} />`}
    ${change.verdicts.map((line) => html`<p>${prose(line)}</p>`)}
    <${Edit} change=${change} />
    ${!run && html`<p>${prose(change.sentence)}</p>`}
    ${change.lines.length > 0 && html`<pre>${change.lines.join("\n")}</pre>`}
    <${Commands} of=${change} />
  </li>`;
}

function Failure({ check }) {
  const [run] = runsOf(check);
  return html`<li class=${TONES[check.tone] ?? "bad"}>
    <b>${check.status ?? "FAILED"}</b><${Title} of=${check} covers />
    <p>${check.words}</p>
    ${run && html`<${Evidence} run=${run} />`}
    <${Commands} of=${check} />
  </li>`;
}

function Table({ name, title, checks, isOpen }) {
  return checks.length > 0 && html`<details class=${`folded ${name}`} open=${isOpen}>
    <summary>${title}</summary>
    <table>
      <thead><tr><th>Status</th><th>Check</th><th>Result</th></tr></thead>
      <tbody>${checks.map((check) => html`<tr class=${TONES[check.tone] ?? "good"}>
        <td><b>${check.status ?? "ok"}</b></td>
        <td><${Title} of=${check} /></td>
        <td>${check.words}<${Commands} of=${check} /></td>
      </tr>`)}</tbody>
    </table>
  </details>`;
}

export function Report() {
  const [field, matches, wanted] = useFilter("Find a check");
  const isFiltered = wanted.length > 0;
  const { title, runs, summary } = offline;
  const { changes = [], caveats = [] } = summary ?? {};
  const checks = offline.checks.filter((check) => matches(check.title, check.words));
  const { passed = [], repeated = [], failed = [] } =
    Object.groupBy(checks, (check) => (check.expected ? "passed" : check.repeats ? "repeated" : "failed"));
  const isNote = ({ level }) => !(level in TONES);
  const changesThat = (test) => changes.filter(test).map((change) => html`<${Change} change=${change} />`);
  const attention = [
    ...changesThat((change) => !isNote(change) && change.leads),
    ...failed.map((check) => html`<${Failure} check=${check} />`),
    ...changesThat((change) => !isNote(change) && !change.leads),
  ];
  const warnings = warningsOf(summary);
  const notes = caveats.filter((caveat) => !warnings.includes(caveat));
  const harmless = changesThat(isNote);
  const linked = new Set([...offline.checks, ...changes].flatMap(runsOf));
  return html`<main class="start report">
    <header class=${TONES[summary?.tone]}>
      <h1>${summary?.result ?? title}</h1>
      ${summary && html`<p>${summary.totals}</p>`}
      ${offline.checks.length > 1 && field}
    </header>
    ${isFiltered && checks.length === 0 && html`<p class="hint" role="status">No check matches “${wanted.join(" ")}”.</p>`}
    ${attention.length + warnings.length > 0 && html`<h2>Needs attention</h2>`}
    <ul class="checks">
      ${attention}
      ${warnings.length > 0 && html`<li class="warned"><${Caveats} of=${{ caveats: warnings }} /></li>`}
      ${runs.filter((run) => !linked.has(run)).map((run) => html`
        <li><a class="cover" href=${address(run)}>${run.title}</a><p>${run.telling.goal?.evidence}</p></li>`)}
    </ul>
    <${Table} name="repeated" checks=${repeated} isOpen=${isFiltered}
      title=${`${plural(repeated.length, "check")} failed for the reasons above`} />
    <${Table} name="passed" checks=${passed} isOpen=${isFiltered || offline.checks.length === 1}
      title=${`${plural(passed.length, "check")} passed`} />
    ${notes.length + harmless.length > 0 && html`<details class="folded">
      <summary>${plural(notes.length + harmless.length, "note")}</summary>
      <ul class="checks">${harmless}</ul><${Caveats} of=${{ caveats: notes }} />
    </details>`}
  </main>`;
}
