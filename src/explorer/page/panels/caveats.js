// What limits the verdicts of a check, and how they differ from those of a base.
// @ts-check

import { html, prose } from "quorate/words";

/** @type {(of: { caveats?: Caveat[] } | null | undefined) => Caveat[]} */
export const warningsOf = (of) => of?.caveats?.filter(({ level }) => level !== "note") ?? [];

/** A status with the warnings of an earlier one. @type {(status: Status, earlier: Status | undefined) => Status} */
export function withWarnings(status, earlier) {
  const missing = warningsOf(earlier).filter(({ sentence }) => status.caveats.every((own) => own.sentence !== sentence));
  return { ...status, tone: earlier && missing.length ? earlier.tone : status.tone, caveats: [...missing, ...status.caveats] };
}

/** Warnings come first. @param {{ of: { caveats?: Caveat[], changes?: string[][] } | undefined }} props */
export function Caveats({ of }) {
  const caveats = [...new Set([...warningsOf(of), ...of?.caveats ?? []])];
  const changes = of?.changes ?? [];
  return caveats.length + changes.length > 0 && html`<ul class="caveats">
    ${changes.map(([title, ...lines]) => html`<li><strong>${title}</strong><pre>${lines.join("\n")}</pre></li>`)}
    ${caveats.map(({ level, sentence, run, command }) => html`<li class=${level === "note" ? level : "warning"}>
      ${level === "note" ? "Note: " : html`<strong>${level === "error" ? "Denied" : "Warning"}: </strong>`}${prose(sentence)}
      ${command && html`<pre>fails without that: ${command}</pre>`}
      ${run && html`<details><summary>A run that shows it</summary><pre>${run.join("\n")}</pre></details>`}
    </li>`)}
  </ul>`;
}
