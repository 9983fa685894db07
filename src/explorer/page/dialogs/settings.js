// The fields of the Check dialog: faults, parameters and deviations.

import { html } from "quorate/words";
import { nodeAt } from "quorate/fields";

/** The faults that are offered first, beside crashes. */
const COMMON = { loss: "Lost messages", partitions: "Partitions", pauses: "Pauses" };
const NETWORKS = ["unordered", "duplicating", "fifo"];

const Flag = ({ label, title, ...input }) => html`<label class="flag" title=${title}><input type="checkbox" ...${input} />${label}</label>`;

const Budget = ({ label, name, faults }) => html`<label title="The most in one run: a number, or “unlimited”">
  ${label}<input name=${name} required pattern="[0-9]+|unlimited" defaultValue=${faults[name].total} />
</label>`;

function Select({ name, options, value }) {
  return html`<select name=${name}>${options.map((option) => html`
    <option value=${option} defaultSelected=${option === value}>${option}</option>`)}</select>`;
}

function Parameter({ field, value = field.default }) {
  const name = `param.${field.name}`;
  if (typeof value === "boolean") return html`<${Flag} label=${field.name} title=${field.about} name=${name} defaultChecked=${value} />`;
  return html`<label title=${field.about}>${field.name}${field.options
    ? html`<${Select} name=${name} options=${field.options.map(([option]) => option)} value=${value} />`
    : html`<input type="number" name=${name} required min=${field.min} max=${field.max} defaultValue=${value} />`}</label>`;
}

/** The instance that the form describes. */
export function instanceOf(form, fields, instance) {
  const data = new FormData(form);
  const params = {};
  for (const field of fields.parameters) {
    const value =
      { boolean: Boolean, number: Number, string: String }[typeof field.default](data.get(`param.${field.name}`));
    if (value !== field.default) params[field.name] = value;
  }
  if (!fields.has_nodes) return { ...instance, params, deviations: data.getAll("deviation") };
  const crashes = { ...fields.faults.crashes, of: JSON.parse(data.get("crashing")), restart: !data.has("stays_down") };
  const environment = { ...instance.environment, crashes, network: data.get("network") };
  const totals = Object.fromEntries(Object.keys(fields.faults).map((name) => [name, data.get(name)]));
  const bound = (name) => (data.get(name) ? Number(data.get(name)) : null);
  const partition_shape = { one_way: data.has("one_way"), links: bound("links"), longest: bound("longest_partition") };
  return { ...instance, params, environment, partition_shape, totals, deviations: data.getAll("deviation") };
}

function Crashes({ faults, run }) {
  const { of = [], restart } = faults.crashes;
  const roles = run.nodes.map((_, lane) => nodeAt(run, 0, lane).role).filter(Boolean);
  const targets = new Map([[], ...roles.map((role) => [role]), of].map((some) => [JSON.stringify(some), some.join(" or ")]));
  // Neither choice means anything without a crash.
  const allowOne = ({ currentTarget: { form: { elements } } }) => {
    const isChosen = elements.stays_down.checked || elements.crashing.selectedIndex > 0;
    if (isChosen && elements.crashes.value === "0") elements.crashes.value = "1";
  };
  return html`<div class="common">
    <${Budget} label="Crashes" name="crashes" faults=${faults} />
    <label>of<select name="crashing" aria-label="The role that crashes" onInput=${allowOne}>${[...targets].map(([value, text]) => html`
      <option value=${value} defaultSelected=${value === JSON.stringify(of)}>${text || "any node"}</option>`)}</select></label>
    <${Flag} label="stays down" title="A crashed node never restarts" name="stays_down" defaultChecked=${!restart} onInput=${allowOne} />
  </div>`;
}

/** `children` are further fields under More. */
export function Settings({ fields: { faults, has_nodes, parameters, deviations }, run, children }) {
  const { instance } = run;
  const rare = Object.keys(faults).filter((name) => name !== "crashes" && !(name in COMMON));
  const spaced = (name) => name.replace("_", " ");
  const summary = (title, inUse) => html`<summary>${title} <small>${inUse.join(", ")}</small></summary>`;
  const choices = html`
    ${parameters.length > 0 && html`<details class="parameters" open=${!has_nodes}>
      ${summary("Parameters", Object.entries(instance.params).map(([name, value]) => `${name} = ${value}`))}
      <div class="fields">${parameters.map((field) => html`<${Parameter} field=${field} value=${instance.params[field.name]} />`)}</div>
    </details>`}
    ${deviations.length > 0 && html`<details>
      ${summary("Deviations", instance.deviations)}
      <div class="fields">${deviations.map(({ name, about }) => html`
        <${Flag} label=${name} title=${about} name="deviation" value=${name} defaultChecked=${instance.deviations.includes(name)} />`)}</div>
    </details>`}`;
  if (!has_nodes) return html`${choices}${children && html`<details>${summary("More", [])}${children}</details>`}`;
  return html`
    <${Crashes} faults=${faults} run=${run} />
    <div class="common">${Object.entries(COMMON).map(([name, label]) => html`<${Budget} ...${{ label, name, faults }} />`)}</div>
    ${choices}
    <details>
      ${summary("More", rare.filter((name) => faults[name].total).map((name) => `${spaced(name)} = ${faults[name].total}`))}
      <div class="fields">
        ${rare.map((name) => html`<${Budget} label=${spaced(name)} name=${name} faults=${faults} />`)}
        <label>network<${Select} name="network" options=${NETWORKS} value=${instance.environment.network} /></label>
      </div>
      <h3>Partitions</h3>
      <div class="fields">
        <label title="Cut up to this many links instead of splitting the network into sides">
          links<input type="number" name="links" min="1" placeholder="sides" defaultValue=${faults.partitions.links} />
        </label>
        <label title="The longest partition in ticks; needs timed mode">
          longest<input type="number" name="longest_partition" min="1" placeholder="no limit"
            defaultValue=${faults.partitions.longest} />
        </label>
        <${Flag} label="one way" title="Cut one direction only" name="one_way" defaultChecked=${faults.partitions.one_way} />
      </div>
      ${children}
    </details>`;
}
