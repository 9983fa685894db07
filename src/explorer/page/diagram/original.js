// The run that the shown one was forked from, beside it.
// @ts-check

import { equal, html } from "quorate/words";
import { headline } from "quorate/diagram/labels";

/** @typedef {{ parent: string, code: string, at: number, title: string, isExtended?: boolean }} Fork */

const STEPS_MAX = 200;

/**
 * The forks after `run` was continued from `row` as `code`. Steps at the end of a fork extend that fork.
 * @type {(forks: Fork[], run: Run, row: number, code: string, title: string) => Fork[]}
 */
export function withFork(forks, run, row, code, title) {
  const origin = forks.find((fork) => fork.code === run.code);
  const others = forks.filter((fork) => fork.code !== code);
  if (code === run.code || code === origin?.parent) return forks;
  if (row < run.steps.length) return [...others, { parent: run.code, code, at: row, title }];
  if (!origin) return forks;
  return [...others.map((fork) => (fork === origin ? { ...fork, isExtended: true } : fork)), { ...origin, code, isExtended: false }];
}

/** @param {{ run: Run, original: Run, at: number, open(code: string, row: number): void }} props */
export function Original({ run, original, at, open }) {
  const violated = original.goal?.outcome === "violated" ? original.goal : null;
  const own = run.steps.slice(at).map(({ action }) => action);
  /** @type {(step: Step, index: number) => View} */
  const item = ({ action }, index) => {
    const row = at + index + 1;
    const { who, what, note } = headline(original, row);
    const flag = original.diagram.flags.find((one) => one.row === row && !one.witness);
    const isShared = own.some((other) => equal(other, action));
    return html`<li><button type="button" class=${isShared ? "" : "only"} onClick=${() => open(original.code, row)}
      title=${`${what}${isShared ? "" : "\nThe fork does not have this step."}`}>
      <span class="number">${row}</span>
      <span class="label">
        <div><span class="who">${who} </span><span class="what">${what}</span></div><div class="note">${note}</div>
      </span>
      ${flag && html`<span class="tag bad" title=${flag.property}>✗</span>`}
    </button></li>`;
  };
  return html`<section class="panel original" aria-label="Original run">
    <header><h2>Original run <small>from step ${at + 1}</small></h2></header>
    <p class=${violated ? "wrong" : "hint"}>${violated ? `Violates ${violated.property}` : "No violation"}</p>
    <ol class="scroll">${original.steps.slice(at, at + STEPS_MAX).map(item)}</ol>
  </section>`;
}
