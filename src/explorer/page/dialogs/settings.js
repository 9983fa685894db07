// The Settings dialog: replays the run with other faults, parameters or deviations.

import { useState } from "preact/hooks";
import { html, plural, prose } from "quorate/words";
import { useFetched } from "quorate/hooks";
import { source } from "quorate/source";
import { Dialog } from "quorate/dialogs/dialogs";

function Select({ name, options, value }) {
  return html`<select name=${name}>${options.map((option) => html`
    <option value=${option} defaultSelected=${option === value}>${option}</option>`)}</select>`;
}

function Parameter({ field, value = field.default }) {
  const name = `param.${field.name}`;
  if (field.options) {
    return html`<${Select} name=${name} options=${field.options.map(([option]) => option)} value=${value} />`;
  }
  if (typeof value === "boolean") return html`<input type="checkbox" name=${name} defaultChecked=${value} />`;
  return html`<input type="number" name=${name} required min=${field.min} max=${field.max} defaultValue=${value} />`;
}

/** The instance that the form describes. */
function instanceOf(form, fields, instance) {
  const data = new FormData(form);
  const params = {};
  for (const field of fields.parameters) {
    const value =
      { boolean: Boolean, number: Number, string: String }[typeof field.default](data.get(`param.${field.name}`));
    if (value !== field.default) params[field.name] = value;
  }
  const environment = { ...instance.environment, network: data.get("network") };
  const total = (name) => [name, data.get(name) === "unlimited" ? "unlimited" : Number(data.get(name))];
  const totals = Object.fromEntries(Object.keys(fields.faults).map(total));
  const bound = (name) => (data.get(name) ? Number(data.get(name)) : null);
  const shape = { one_way: data.has("one_way"), links: bound("links"), longest_partition: bound("longest_partition") };
  const fault_options = { ...fields.fault_options, ...shape };
  return { ...instance, params, environment, fault_options, totals, deviations: data.getAll("deviation") };
}

function Fields({ fields, instance }) {
  const options = fields.fault_options;
  const networks = ["unordered", "duplicating", "fifo"];
  return html`
    <h3>Faults <small>the most in one run: a number, or “unlimited”</small></h3>
    <div class="fields">
      ${Object.entries(fields.faults).map(([name, { total }]) => html`<label>
        ${name.replace("_", " ")}<input name=${name} required pattern="[0-9]+|unlimited" defaultValue=${total} />
      </label>`)}
      <label>network<${Select} name="network" options=${networks} value=${instance.environment.network} /></label>
    </div>
    <h3>Partitions</h3>
    <div class="fields">
      <label title="Cut up to this many links instead of splitting the network into sides">
        links<input type="number" name="links" min="1" placeholder="sides" defaultValue=${options.links} />
      </label>
      <label title="The longest partition in ticks; needs timed mode">
        longest<input type="number" name="longest_partition" min="1" placeholder="no limit"
          defaultValue=${options.longest_partition} />
      </label>
      <label title="Cut one direction only">
        one way<input type="checkbox" name="one_way" defaultChecked=${options.one_way} />
      </label>
    </div>
    <h3>Parameters</h3>
    <div class="fields">${fields.parameters.map((field) => html`<label title=${field.about}>
      ${field.name}<${Parameter} field=${field} value=${instance.params[field.name]} />
    </label>`)}</div>
    <details>
      <summary>Deviations</summary>
      <div class="fields">${fields.deviations.map(({ name, about }) => html`<label title=${about}>
        ${name}<input type="checkbox" name="deviation" value=${name}
          defaultChecked=${instance.deviations.includes(name)} />
      </label>`)}</div>
    </details>`;
}

export function Settings({ run, row, open, close }) {
  const [result, setResult] = useState(null);
  const fail = (error) => setResult({ blocked: error.message });
  const fields = useFetched(() => source.settings(run.code), run.code, fail);
  const apply = (event) => {
    event.preventDefault();
    source.reconfigure(run.code, instanceOf(event.currentTarget, fields, run.instance))
      .then((replayed) => (replayed.blocked ? setResult(replayed) : open(replayed.code, row)), fail);
  };
  return html`<${Dialog} title="Settings" close=${close} wide>
    <form class="settings" onSubmit=${apply} onInput=${() => setResult(null)}>
      ${fields && html`<${Fields} fields=${fields} instance=${run.instance} />`}
      ${result && html`<p class="wrong" role="alert">${prose(result.blocked)}</p>`}
      <p class="row">
        <button class="primary" disabled=${!fields}>Apply</button>
        ${result?.code && html`<button type="button" class="truncate" onClick=${() => open(result.code)}>
          ${result.step_count ? `Keep the first ${plural(result.step_count, "step")}` : "Start a new run"}
        </button>`}
      </p>
    </form>
  <//>`;
}
