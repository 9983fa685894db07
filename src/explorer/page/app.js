// The page: navigation between runs, and the layout and keys of one run.
//
// The address ends in `#CODE@STEP` for a run. `#CODE@check` searches the instance first, and `#CODE@checkN` does so
// with the settings of the server's check N. `#CODE@checkN:PROPERTY` asks only about that property.

import { render } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { html, equal, prose } from "quorate/words";
import { useFetched, useListener, useMedia } from "quorate/hooks";
import { STOPPED, offline, source } from "quorate/source";
import { Calls, isHistory } from "quorate/panels/calls";
import { Code } from "quorate/panels/code";
import { Objection, isStale, renewed, useRevision, withOrigin } from "quorate/following";
import { MachineDialog } from "quorate/dialogs/machine";
import { Nodes } from "quorate/panels/nodes";
import { Original, withFork } from "quorate/diagram/original";
import { HANDLERS_BEHAVE, Outcome, isRunning } from "quorate/outcome";
import { incidentOf } from "quorate/stories";
import { Diagram } from "quorate/diagram/diagram";
import { Compare } from "quorate/dialogs/compare";
import { Export, Help, Share } from "quorate/dialogs/dialogs";
import { Find, findSteps } from "quorate/diagram/find";
import { Header } from "quorate/header";
import { Legend } from "quorate/diagram/marks";
import { Forks, Next, Properties } from "quorate/panels/panels";
import { OPENING_SEARCH, Searching, bestResult, isAbout, useKeptSearch, useSearch } from "quorate/dialogs/search";
import { Check } from "quorate/dialogs/check";
import { Splitter } from "quorate/panels/splitter";
import { Report } from "quorate/report";
import { Library } from "quorate/start";
import { StatePanel } from "quorate/panels/state";
import { Steps } from "quorate/panels/steps";
import { Tabs } from "quorate/panels/tabs";
import { Timeline } from "quorate/panels/timeline";
import { Why } from "quorate/panels/why";

const DIALOGS = {
  check: Check, compare: Compare, export: Export, help: Help, machine: MachineDialog, share: Share,
};
/** A window with room for the source beside the other panels. */
const WIDE = "(min-width: 1700px) and (min-height: 561px)";
const PINS_MAX = 6;
/** While a key is held down, the enabled actions of the steps in between are not requested. */
const OPTIONS_DELAY_MS = 60;

function parseAddress() {
  const hash = location.hash.replace(/%3A/i, ":").replace("%40", "@");
  const [, code, check, number, about] = /^#(q1:[^@]*)(?:@(check)?(\d+)?(?::(.+))?)?/.exec(hash) ?? [];
  return { code, searchFirst: Boolean(check), number: number && Number(number), about };
}

/**
 * The check from which the user has come to this run, and whether another run came before it. That is in the entry of the
 * browser's history, so that it lasts through edits and reloads, and a link to another run does not inherit it.
 */
const openedCheck = () => history.state;

/** What the page shows: { run, row }, { searching }, { home }, or {} while it loads. */
function useNavigation(searches, growths, setNotice) {
  const [place, setPlace] = useState({});
  // Counts navigations, so that a slow response does not replace a later one.
  const latest = useRef(0);
  // The place before an edit that has cut the run short. A later edit may make all its steps possible again.
  const anchor = useRef(null);

  const show = async (request, wanted, method) => {
    const turn = ++latest.current;
    try {
      const run = await withOrigin(await request, openedCheck());
      if (turn !== latest.current) return null;
      anchor.current = null;
      const row = Math.min(wanted ?? Infinity, run.steps.length);
      const hasPrevious = method === "pushState" || openedCheck()?.hasPrevious;
      history[method]({ ...run.origin && openedCheck(), hasPrevious }, "", `#${run.code}@${row}`);
      setNotice(run.astray && `${run.astray.words}. The steps before it are shown.`);
      setPlace({ run, row });
      return run;
    } catch (error) {
      setNotice(error.message);
      setPlace((old) => (old.run ? old : { home: true }));
      return null;
    }
  };

  const searchAndShow = async (code, number, about) => {
    const turn = latest.current;
    let start = await source.run(code).catch(() => null);
    // The number in an old address may now belong to another check.
    const origin = start && Number.isInteger(number) && await source.origin(code, number).catch(() => null);
    const check = origin?.has_this_instance ? number : undefined;
    if (check !== undefined && origin.code) start = await source.run(origin.code).catch(() => null);
    if (turn !== latest.current) return;
    history.replaceState(check === undefined ? null : { number, name: origin.name }, "");
    if (start) setPlace({ searching: start.setting });
    const result = start ? bestResult(await searches.start(start, { ...OPENING_SEARCH, check, about }), about) : {};
    if (turn !== latest.current) return;
    if (await show(source.run(result.code ?? code), undefined, "replaceState")) setNotice(result.notice);
  };

  const followAddress = () => {
    const { code, searchFirst, number, about } = parseAddress();
    const onlyRun = offline?.runs.length === 1 && offline.checks.length <= 1 && !offline.summary?.changes.length
      && latest.current === 0;
    latest.current += 1;
    setNotice(null);
    if (place.searching) searches.stop();
    if (searchFirst && source.canCheck) searchAndShow(code, number, about);
    else if (code || onlyRun) show(source.run(code ?? offline.runs[0].telling.code), number, "replaceState");
    else setPlace({ home: true });
    // The home page has no button that would stop them.
    if (!code) [searches, growths].forEach(({ stop }) => stop());
  };
  useEffect(followAddress, []);
  useListener("popstate", followAddress);
  useEffect(() => {
    if (place.run && parseAddress().code === place.run.code) {
      history.replaceState(history.state, "", `#${place.run.code}@${place.row}`);
    }
  }, [place]);

  return {
    ...place,
    check: place.run?.origin?.number,
    /** Shows the same place in the model as it is now, and checks that model. */
    async renew(onShown) {
      // The server has forgotten the checks that its results have linked to. Those have no name.
      if (openedCheck()?.name === null) history.replaceState(null, "");
      const wanted = anchor.current ?? place;
      const run = place.run ? await show(renewed(wanted.run, openedCheck()), wanted.row, "replaceState") : followAddress();
      onShown();
      if (!run) return setPlace((old) => (old.run && old.run === place.run ? { home: true } : old));
      if (run.astray) anchor.current = wanted;
      return searches.start(run, { ...OPENING_SEARCH, check: run.origin?.number, every: true, afterEdit: true });
    },
    /** Shows the run that `request` resolves to. */
    visit: (request, row) => show(request, row, "pushState"),
    /** Shows a run of another instance, and checks that instance. Its result replaces the run, unless the user has moved on. */
    async checkOther(code, request, onShown) {
      const run = await show(source.run(code), undefined, "pushState");
      if (!run) return;
      onShown();
      const turn = latest.current;
      const { code: found } = bestResult(await searches.start(run, request));
      if (found && turn === latest.current) show(source.run(found), undefined, "replaceState");
    },
    undo: () => openedCheck()?.hasPrevious && history.back(),
    /** Selects the row that `next` computes from the current one. Keys can arrive faster than the page renders. */
    move: (next) => setPlace(({ run, row }) => ({ run, row: Math.max(0, Math.min(run.steps.length, next(row))) })),
    goHome() {
      history.pushState(null, "", location.pathname + location.search);
      followAddress();
    },
  };
}

/** Calls the function for a pressed key, unless the key belongs to a dialog, a field or a scrolling panel. */
function useKeys(keys) {
  useListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
    if (event.target.closest?.(".state .scroll") && event.key.length > 1) return;
    const isTyping = event.target.matches?.("input:not([type=range])");
    const action = isTyping ? event.key === "Escape" && (() => event.target.blur()) : keys[event.key];
    if (!action) return;
    event.preventDefault();
    action();
  });
}

const toggled = (list, item) => (list.includes(item) ? list.filter((one) => one !== item) : [...list, item]);
const byText = (one, other) => one.text.localeCompare(other.text, "en", { numeric: true });
const focus = (selector) => () => document.querySelector(selector)?.focus();

function RunPage({ navigation, searches, growths, objection, alert, fail, edition, dialog, setDialog }) {
  const { run, row, move } = navigation;
  // The list of a design's steps has their changes, so its other panels show the whole state and what can follow.
  const isDesign = Boolean(run.explanation?.is_without_nodes);
  const [view, setView] = useState({ auto: true, local: false, causes: false, changedOnly: !isDesign });
  const [choice, setChoice] = useState({});
  const [hidden, setHidden] = useState([]);
  const [opened, setOpened] = useState([]);
  useLayoutEffect(() => setOpened([]), [run, view.auto]);
  const [pins, setPins] = useState([]);
  const [forks, setForks] = useState([]);
  const [query, setQuery] = useState("");
  const [machineLane, setMachineLane] = useState(0);
  const [tab, setTab] = useState(run.steps.length && !isDesign ? "Nodes" : "Next");
  const [busy, setBusy] = useState(false);
  const key = `${edition} ${run.code}`;
  const inOrder = (listed) => (isDesign ? { ...listed, possible: listed.possible.toSorted(byText) } : listed);
  const options = useFetched(() => source.options(run.code, row).then(inOrder), `${key}@${row}`, fail, OPTIONS_DELAY_MS);
  const cause = useFetched(() => source.insight(run.code), key, fail)?.cause ?? run.explanation?.cause;
  const origin = forks.find((fork) => fork.code === run.code);
  const original = useFetched(async () => origin && source.run(origin.parent), `${edition} ${origin?.parent}`, fail);
  const matches = useMemo(() => findSteps(run, query), [run, query]);
  const violations = run.diagram.flags.filter((flag) => !flag.witness);
  const latest = isAbout(searches.search, run) ? searches.search : null;
  const isOnward = latest?.limits.from !== undefined;
  const search = isOnward ? null : latest;
  const violated = run.goal?.outcome === "violated" && run.goal.property;
  const about = search?.limits.about;
  // A run that once showed a mistake in the model's code still names that property.
  const wanted = run.wanted !== HANDLERS_BEHAVE && run.wanted;
  const chosen = (choice.run === run && choice.name) || violated || about
    || (run.goal ?? violations[0])?.property || wanted || run.properties[0]?.name;
  const [dismissed, setDismissed] = useState(null);
  const hasOutcome = latest?.limits !== dismissed && (isOnward ? latest.limits.code === run.code : latest?.limits.afterEdit);
  const shownCode = useRef(null);
  shownCode.current = run.code;

  const select = (at) => move(() => at);
  const toggle = (name) => () => setView((old) => ({ ...old, [name]: !old[name] }));
  const togglePin = (path) => setPins(toggled(pins, path).slice(-PINS_MAX));
  const toggleLane = (lane) => setHidden(toggled(hidden, lane).slice(0, run.nodes.length - 1));
  // The browser reports a closed dialog late, when a key may have opened the next one.
  const close = () => setDialog((shown) => (shown === dialog ? null : shown));
  const open = (code, at) => {
    setDialog(null);
    navigation.visit(source.run(code), at);
  };
  // The fork is noted before it is shown, so that the original stays on the page.
  const visitFork = (request, from, title, at) => navigation.visit(request.then((fork) => {
    setForks((old) => withFork(old, run, from, fork.code, title));
    return fork;
  }), at);
  const take = async (option) => {
    if (equal(option.action, run.steps[row]?.action)) return select(row + 1);
    if (busy || !source.isLive) return undefined;
    setBusy(true);
    await visitFork(source.fork(run.code, row, option.index), row, `${option.kind} ${option.text}`, row + 1);
    return setBusy(false);
  };
  const addFault = async (fault) => {
    if (busy) return;
    setBusy(true);
    await visitFork(source.inject(run.code, fault), fault.query.at, fault.title, fault.query.at + 1);
    setBusy(false);
  };
  const inject = source.isLive && !isHistory(run) && !isDesign && !run.explanation?.has_own_faults ? addFault : undefined;
  const openFuture = (code, from) =>
    (code === run.code ? select(Infinity) : visitFork(source.run(code), from, `search from step ${from}`));
  const searchFromHere = async () => {
    const until = run.properties.find(({ name, witness }) => name === chosen && !witness && name === run.wanted)?.name;
    const request = { ...OPENING_SEARCH, code: run.code, check: navigation.check, from: row, until };
    const { verdicts = [] } = await searches.start(run, request);
    const found = verdicts.filter((one) => one.code).sort((a, b) => a.steps - b.steps);
    const best = found.find((one) => one.property === until) ?? found[0];
    if (best && shownCode.current === run.code) openFuture(best.code, row);
  };
  const drawMachine = (lane) => {
    setMachineLane(lane);
    setDialog("machine");
  };

  const by = (steps) => () => move((at) => at + steps);
  const shows = (name, isAvailable = true) => () => isAvailable && setDialog(name);
  const focusIn = (name, selector) => () => {
    setTab(name);
    // A hidden element takes no focus, so this cannot wait for the next render.
    document.getElementById(`panel-${name}`)?.removeAttribute("hidden");
    focus(selector)();
  };
  useKeys({
    ArrowDown: by(1), ArrowRight: by(1), j: by(1), ArrowUp: by(-1), ArrowLeft: by(-1), k: by(-1),
    PageDown: by(10), PageUp: by(-10), End: by(Infinity), Home: by(-Infinity),
    v: () =>
      move((at) => (violations.find((flag) => flag.row > at) ?? violations[0])?.row ?? (run.goal ? Infinity : at)),
    l: () => move((at) => run.diagram.loop_to ?? at),
    u: navigation.undo,
    n: () => source.canCheck && searchFromHere(), m: () => !isDesign && drawMachine(run.diagram.events[row - 1]?.lane ?? 0),
    f: focusIn("Next", ".next li button:enabled"), g: focus(".find input"), "/": focusIn("State", ".state .filter"),
    a: toggle("auto"), c: toggle("local"), p: toggle("causes"),
    d: () => {
      setTab("State");
      toggle("changedOnly")();
    },
    s: shows("share"), e: shows("export"), "?": shows("help"),
    x: shows("compare", source.isLive), o: shows("check", source.isLive), r: shows("check", source.canCheck),
    ...Object.fromEntries(options?.possible.slice(0, 9).map((option, at) => [at + 1, () => take(option)]) ?? []),
  });

  const step = { run, row, select };
  const isWide = useMedia(WIDE);
  const code = run.sources?.excerpts.length > 0
    && html`<${Code} ...${step} diverges=${cause?.diverges} isShown=${isWide || tab === "Source"} />`;
  const panels = {
    Nodes: !isDesign && html`<${Nodes} ...${step} draw=${drawMachine} isShown=${tab === "Nodes"} />`,
    Source: !isWide && code,
    State: html`<${StatePanel} ...${{ ...step, pins, togglePin }} changedOnly=${view.changedOnly}
      setChangedOnly=${(changedOnly) => setView({ ...view, changedOnly })} />`,
    Properties: html`<${Properties} ...${{ ...step, search, chosen }} choose=${(name) => setChoice({ run, name })} />`,
    Next: html`<${Next} ...${{ ...step, options, take, busy, searchFromHere, inject }} openSettings=${shows("check")} />`,
  };
  const find = html`<${Find} ...${{ ...step, query, setQuery, matches }} />`;
  const viewButton = (name, text, pressed = view[name]) => html`
    <button type="button" class="quiet" aria-pressed=${pressed} onClick=${toggle(name)}>${text}</button>`;
  // The state above stays, so that a save keeps the tab, the pins and the hidden lanes.
  return objection || html`
    <${Header} run=${run} search=${search} setDialog=${setDialog} home=${navigation.goHome} />
    ${alert}
    ${hasOutcome && html`<${Outcome} search=${latest} stop=${searches.stop}
      open=${(code) => (isOnward ? openFuture(code, latest.limits.from) : open(code))}
      dismiss=${() => setDismissed(latest.limits)} />`}
    ${!hasOutcome && isRunning(searches.search) && html`<${Outcome} search=${searches.search} stop=${searches.stop} />`}
    ${isRunning(growths.search) && html`<${Outcome} search=${growths.search} stop=${growths.stop} />`}
    <main class=${isHistory(run) ? "grid history" : "grid"}>
      <div class="middle">
        ${run.calls.length > 0 && html`<${Calls} ...${step} />`}
        <div class="runs">
          ${isDesign ? html`<${Steps} ...${{ ...step, matches, find, open }} diverges=${cause?.diverges}>
            <${Forks} run=${run} forks=${forks} open=${open} />
          <//>` : html`<section class="panel diagram" aria-label="Space-time diagram">
            <header>
              ${find}
              <div class="tools">
                ${hidden.map((lane) => html`
                  <button type="button" class="chip" onClick=${() => toggleLane(lane)}>+ ${run.nodes[lane]}</button>`)}
                ${viewButton("auto", "Show all steps", !view.auto)}
                ${viewButton("local", "Collapse local steps")}${viewButton("causes", "Highlight causes")}
              </div>
            </header>
            <${Diagram} ...${{ ...step, cause, view, hidden, toggleLane, matches, inject, opened, setOpened }} />
            <${Forks} run=${run} forks=${forks} open=${open} />
            <${Legend} run=${run} />
          </section>`}
          ${original && !isDesign && html`<${Splitter} name="the fork" isVertical />
            <${Original} run=${run} original=${original} at=${origin.at} open=${open} />`}
        </div>
        <${Timeline} ...${{ ...step, chosen, pins, togglePin }} />
      </div>
      <${Splitter} name="the run" isVertical />
      <div class="right">
        <${Why} ...${{ ...step, cause, chosen, search }} incident=${incidentOf(run, navigation.check)}
          account=${(hasOutcome ? latest : search)?.status ?? run.check} />
        ${!isHistory(run) && html`<${Splitter} name="the explanation" /><${Tabs} panels=${panels} shown=${tab} show=${setTab} />`}
      </div>
      ${isWide && code && !isHistory(run) && html`<${Splitter} name="the panels" isVertical />${code}`}
    </main>
    ${dialog && html`<${DIALOGS[dialog]} ...${{ ...step, ...searches, search, growths, open, close }} lane=${machineLane}
      diagram=${{ cause, view, hidden, opened, row }} check=${navigation.check} checkOther=${navigation.checkOther} />`}`;
}

function Page() {
  const [notice, setNotice] = useState(null);
  // Counts the edits of the model.
  const [edition, setEdition] = useState(0);
  // The Check dialog stays open when it changes the number of nodes.
  const [dialog, setDialog] = useState(null);
  useListener("popstate", () => setDialog(null));
  const searches = useSearch();
  const growths = useSearch();
  const navigation = useNavigation(searches, growths, setNotice);
  const { run, searching, home } = navigation;
  const fail = (error) => setNotice(error.message);
  const revision = useRevision(({ error }) => {
    searches.forget();
    growths.forget();
    if (!error) navigation.renew(() => setEdition((old) => old + 1));
  });
  useKeptSearch(searches, revision);
  // Nothing on the page may pass for a result of the file as it is now.
  const objection = isStale(revision) && html`<${Objection} revision=${revision} />`;
  const isInDialog = notice === STOPPED && ["check", "compare", "machine"].includes(dialog);
  const alert = notice && !isInDialog && html`<p class="alert" role="alert">
    <span>${prose(notice)}</span>
    <button type="button" class="quiet" aria-label="Close" onClick=${() => setNotice(null)}>✕</button>
  </p>`;
  // Hidden lanes and pins apply only to runs with the same nodes.
  if (run) return html`<${RunPage} key=${run.nodes.join()} ...${{ navigation, searches, growths, objection, alert, fail, edition, dialog, setDialog }} />`;
  if (objection) return objection;
  if (searching) return html`<${Searching} setting=${searching} ...${searches} />`;
  if (home) return html`${alert}<${offline ? Report : Library} key=${edition} fail=${fail} />`;
  return html`<p class="hint waiting" role="status">Loading …</p>`;
}

render(html`<${Page} />`, document.getElementById("page"));
