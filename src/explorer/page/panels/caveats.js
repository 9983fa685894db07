// What limits the verdicts of a check, and how they differ from those of a base.
// @ts-check

import { html, plural, prose } from "quorate/words";

/** @type {(of: { caveats?: Caveat[] } | null | undefined) => Caveat[]} */
export const warningsOf = (of) => of?.caveats?.filter(({ level }) => level !== "note") ?? [];

/** The lines that have changed since the base. @param {{ change: { place: string | null, diff: string[] } }} props */
export const Edit = ({ change: { place, diff } }) => place && html`<pre class="edit"><b>${place}</b>${diff.map((line) => html`
  <span class=${{ "+": "plus", "-": "minus" }[line[0]]}>${line}</span>`)}</pre>`;

/** The check without a premise: a button if the server can run it. @param {{ word: string, command: string, premises: Premise[] }} props */
function Without({ word, command, premises }) {
  const address = premises.find((premise) => premise.command === command)?.address;
  if (address) return html` <a class="without" href=${address} title=${command}>Check without that</a>`;
  return html`<pre>${word !== "assumes" && "fails "}without that: ${command}</pre>`;
}

/** @type {(caveat: Caveat, premises?: Premise[]) => View} */
const item = ({ word, level, sentence, run, command }, premises = []) => html`<li class=${level === "note" ? `note ${command ? "premise" : ""}` : "warning"}>
  ${level !== "note" && html`<strong>${level === "error" ? "Error" : "Warning"}: </strong>`}${prose(sentence)}
  ${command && html`<${Without} ...${{ word, command, premises }} />`}
  ${run && html`<details><summary>A run that shows it</summary><pre>${run.join("\n")}</pre></details>`}
</li>`;

/**
 * Warnings come first, and then the notes that explain a verdict. Other notes are folded.
 * @param {{ of: { caveats?: Caveat[], premises?: Premise[] } | undefined }} props
 */
export function Caveats({ of }) {
  const all = of?.caveats ?? [];
  const shown = new Set([...warningsOf(of), ...all.filter(({ word, command }) => command || word === "advice")]);
  const notes = all.filter((caveat) => !shown.has(caveat));
  return all.length > 0 && html`<ul class="caveats">
    ${[...shown].map((caveat) => item(caveat, of?.premises))}
    ${notes.length > 0 && html`<li><details class="notes">
      <summary>${plural(notes.length, "note")}</summary><ul>${notes.map((caveat) => item(caveat))}</ul>
    </details></li>`}
  </ul>`;
}
