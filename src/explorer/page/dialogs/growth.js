// @ts-check
// How far each property holds, as `check --grow` prints it. A violation opens its run.

import { html, prose } from "quorate/words";
import { Caveats } from "quorate/panels/caveats";

/**
 * @typedef {{ difference: string, command: string, code?: string }} GrownInstance
 * @typedef {Record<"holds" | "holds_together" | "violated" | "undecided", GrownInstance[]>} Instances
 * @typedef {Instances & { name: string, not_tested?: string }} Extent
 * @typedef {{ done: boolean, activity?: string, ended?: string, growth?: { setting: string, properties: Extent[] } }} GrowthStatus
 * @typedef {(code: string) => void} Open
 */

/** A longer list of combinations or of undecided instances is folded. */
const LISTED_MAX = 4;

/** @param {GrownInstance[]} instances */
function joined(instances) {
  return instances.map((one) => one.difference).join("; ");
}

/** @param {GrownInstance[]} instances */
function folded(instances) {
  const rest = instances.slice(LISTED_MAX);
  if (!rest.length) return joined(instances);
  return html`${joined(instances.slice(0, LISTED_MAX))}<details><summary>${rest.length} more</summary>${joined(rest)}</details>`;
}

/** @param {{ instance: GrownInstance, open: Open }} props */
function Violation({ instance: { difference, command, code }, open }) {
  if (!code) return html`${difference}: <code>${command}</code>`;
  return html`<button type="button" class="link" title=${command} onClick=${() => open(code)}>${difference}</button>`;
}

/** @param {{ extent: Extent, open: Open }} props */
function Rows({ extent, open }) {
  const rows = extent.not_tested
    ? [["untested", "not tested", prose(extent.not_tested)]]
    : [
        ["holds", "holds with", joined(extent.holds)],
        ["holds", extent.holds.length ? "in combination" : "holds with", folded(extent.holds_together)],
        ...extent.violated.map((one) => ["violated", "violated with", html`<${Violation} instance=${one} open=${open} />`]),
        ["undecided", "undecided with", folded(extent.undecided)],
      ];
  return rows.filter((row) => row[2]).map(([style, label, instances], index) => html`
    <tr class=${style}><td>${index === 0 && extent.name}</td><td class="verdict">${label}</td><td>${instances}</td></tr>`);
}

/** @param {{ search: { error?: string, status?: GrowthStatus }, open: Open }} props */
export function Growth({ search, open }) {
  const { error, status } = search;
  if (!error && !status?.done) return html`<progress aria-label="Growing" /><p class="progress">${status?.activity}</p>`;
  if (!status?.growth) return html`<p class="wrong" role="alert">${prose(error ?? "")}</p>`;

  return html`
    <p class="standing" role="status">${status.ended}</p>
    <p class="progress">Grown from ${status.growth.setting}</p>
    <table class="verdicts growth">
      <tbody>${status.growth.properties.map((extent) => html`<${Rows} key=${extent.name} extent=${extent} open=${open} />`)}</tbody>
    </table>
    <${Caveats} of=${status} />`;
}
