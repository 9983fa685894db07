// The Check dialog: searches the instance or replays the run, with other faults, parameters or deviations if they are set.

import { useState } from "preact/hooks";
import { html, cut, plural, prose } from "quorate/words";
import { useFetched } from "quorate/hooks";
import { source } from "quorate/source";
import { Caveats } from "quorate/panels/caveats";
import { isPlain, isRunning, resultOf } from "quorate/outcome";
import { CopyField, Dialog } from "quorate/dialogs/dialogs";
import { Growth } from "quorate/dialogs/growth";
import { OPENING_SEARCH, Progress } from "quorate/dialogs/search";
import { Settings, instanceOf } from "quorate/dialogs/settings";

const VERDICTS = ["violated", "undecided", "unreachable", "holds", "reachable"];

function Results({ search, open }) {
  if (search.error) return html`<p class="wrong" role="alert">${prose(search.error)}</p>`;
  const verdicts = VERDICTS.flatMap((word) => search.status?.verdicts.filter((one) => one.verdict === word) ?? []);
  const line = ({ property, verdict, code, steps, words, not_tested: untested }) => html`
    <tr key=${property} class=${untested ? "untested" : verdict}>
      <td>${code ? html`<button type="button" class="link" onClick=${() => open(code)}>${property}</button>` : property}</td>
      <td class="verdict">${untested ? "not tested" : verdict}${steps !== null && ` in ${plural(steps, "step")}`}</td>
      <td>${prose(cut(untested ?? words, 160))}</td>
    </tr>`;
  const result = resultOf(search);
  return html`
    ${result && html`<p class=${`result ${result.tone}`}>${prose(result.sentence)}</p>`}
    <${Progress} search=${search} />
    <${Caveats} of=${search.status} />
    <table class=${isPlain(search) ? "verdicts plain" : "verdicts"}><tbody>${verdicts.map(line)}</tbody></table>
    ${search.status?.command && html`<${CopyField} label="The same check in a terminal" text=${search.status.command} />`}`;
}

function Limits({ limits, setLimits }) {
  const field = (name, label, placeholder) => html`<label>
    ${label}<input type="number" name=${name} min="1" required=${!placeholder} placeholder=${placeholder} value=${limits[name] ?? ""}
      onInput=${(event) => setLimits({ ...limits, [name]: Number(event.currentTarget.value) || undefined })} />
  </label>`;
  // A limit leaves the instance as it is.
  return html`<h3>Limits</h3><div class="fields" onInput=${(event) => event.stopPropagation()}>
    ${field("seconds", "seconds")}${field("states", "states", "no limit")}
  </div>`;
}

export function Check({ run, row, open, close, search, start, stop, check, checkOther, growths }) {
  const [limits, setLimits] = useState({ seconds: OPENING_SEARCH.seconds });
  const [isEdited, setEdited] = useState(false);
  const [refusal, setRefusal] = useState(null);
  const fail = (error) => setRefusal({ blocked: error.message });
  const fields = useFetched(() => source.settings(run.code), JSON.stringify(run.instance), fail);
  const growth = growths.search?.instance.protocol === run.instance.protocol ? growths.search : null;
  const reconfigure = (form) => source.reconfigure(run.code, instanceOf(form, fields, run.instance), check);
  const grow = async (form) => {
    stop();
    const { code } = isEdited ? await reconfigure(form) : run;
    await growths.start({ ...run, code }, { ...limits, check, grow: true });
  };
  const submit = async (form, isReplay) => {
    growths.forget();
    const request = { ...limits, check };
    if (!isReplay && !isEdited) return start(run, request);
    const replayed = await reconfigure(form);
    if (isReplay) return replayed.blocked ? setRefusal(replayed) : open(replayed.code, row);
    return checkOther(replayed.code, request, () => setEdited(false));
  };
  const onSubmit = (event) => {
    event.preventDefault();
    setRefusal(null);
    if (event.submitter.name === "grow") grow(event.currentTarget).catch(fail);
    else submit(event.currentTarget, event.submitter.name === "replay").catch(fail);
  };
  const edit = () => {
    setEdited(true);
    setRefusal(null);
  };
  const reveal = (event) => event.target.closest("details")?.setAttribute("open", "");
  return html`<${Dialog} title=${source.canCheck ? "Check" : "Settings"} close=${close} wide>
    <form class="settings" onSubmit=${onSubmit} onInput=${edit} onInvalidCapture=${reveal}>
      ${fields && html`
        <${Settings} fields=${fields} run=${run}>${source.canCheck && html`<${Limits} ...${{ limits, setLimits }} />`}<//>
        <p class="row">
          ${source.canCheck && html`<button class="primary" disabled=${isRunning(search) && !isEdited}>Check</button>`}
          <button name="replay">Replay this run</button>
          ${source.canCheck && html`<button name="grow" disabled=${isRunning(growth)}
            title="Find out how far each property holds, with more nodes and faults">Grow</button>`}
          ${isRunning(growth) && html`<button type="button" onClick=${growths.stop}>Stop growing</button>`}
          ${isRunning(search) && html`<button type="button" onClick=${stop}>Stop</button>`}
        </p>`}
      ${refusal && html`<p class="wrong" role="alert">${prose(refusal.blocked)}</p>`}
      ${refusal?.code && html`<button type="button" class="truncate" onClick=${() => open(refusal.code)}>
        ${refusal.step_count ? `Keep the first ${plural(refusal.step_count, "step")}` : "Start a new run"}
      </button>`}
    </form>
    ${growth && html`<${Growth} search=${growth} open=${open} />`}
    ${search && !growth && !isEdited && html`<${Results} search=${search} open=${open} />`}
  <//>`;
}
