// The bar at the top of a run.

import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { html, plural, prose } from "quorate/words";
import { withStorage } from "quorate/hooks";
import { offline, source } from "quorate/source";
import { isRunning, resultOf, violationsOf } from "quorate/outcome";

/** By theme: its icon, and the theme that a click selects. */
const THEMES = { auto: ["◐", "light"], light: ["☀", "dark"], dark: ["☾", "auto"] };

document.documentElement.dataset.theme = withStorage((storage) => storage.getItem("quorate-theme")) ?? "auto";

function ThemeButton() {
  const [theme, setTheme] = useState(document.documentElement.dataset.theme);
  const [icon, next] = THEMES[theme] ?? THEMES.auto;
  useEffect(() => {
    document.documentElement.dataset.theme = theme;
    withStorage((storage) => storage.setItem("quorate-theme", theme));
  }, [theme]);
  return html`<button type="button" class="quiet" title=${`Theme: ${theme}`} aria-label=${`Theme: ${theme}`}
    onClick=${() => setTheme(next)}>${icon}</button>`;
}

/** What `trace check` or `trace compare` found. It is about the first run shown, and about no fork of it. */
const failure = { text: new URLSearchParams(location.search).get("failure"), code: null };

if (failure.text) {
  // After a reload, the address may name another run.
  const address = new URL(location);
  address.searchParams.delete("failure");
  history.replaceState(history.state, "", address);
}

function Verdict({ run, search }) {
  const { code, goal, diagram, explanation } = run;
  if (failure.text && (failure.code ??= code) === code) return html`<span class="verdict bad">${failure.text}</span>`;
  if (explanation?.refusal) return html`<span class="verdict open" title=${explanation.refusal}>cannot be checked</span>`;
  const violated = goal?.outcome === "violated" ? goal : diagram.flags.find((flag) => !flag.witness);
  const result = violationsOf(search).length ? null : resultOf(search);
  const sentence = result && prose(search.limits.about ? `${search.limits.about}: ${result.sentence}` : result.sentence);

  // A run may violate a property that the search has left out, as two holders do while fencing keeps the data safe.
  if (violated) {
    return html`<span class="verdict bad">violated <b>${violated.property}</b></span>
      ${result && html`<span class="verdict open result">${sentence}</span>`}`;
  }
  if (result?.tone === "good") return html`<span class="verdict proved result">✓ ${sentence}</span>`;
  if (result) return html`<span class="verdict warned result">⚠ ${sentence}</span>`;
  if (goal) return html`<span class="verdict seen">reached <b>${goal.property}</b></span>`;
  return html`<span class="verdict open">No violation in this run</span>`;
}

export function Header({ run, search, setDialog, home }) {
  const { instance, explanation } = run;
  const status = search?.status;
  const scope = status?.ended ? `${plural(status.distinct, "state")}, ${status.ended}` : "Single run, not a full check";
  const fairness = run.fairness?.length > 0 && `fairness ${run.fairness.join(", ")}`;
  const summary = [plural(run.steps.length, "step"), run.setting, fairness, scope].filter(Boolean).join(" · ");
  const question = status?.question;
  const title = question
    ? `${question.text} ${question.answer}`
    : `${instance.protocol}${run.goal ? `: ${run.goal.property} ${run.goal.outcome}` : ""}`;
  useLayoutEffect(() => {
    document.title = `${title} – quorate`;
  }, [title]);
  const verdict = html`<${Verdict} run=${run} search=${search} />`;
  const about = new Map(explanation?.deviations);
  const button = (dialog, text, title, style) => html`
    <button type="button" class=${style} title=${title} onClick=${() => setDialog(dialog)}>${text}</button>`;
  return html`<header class="top">
    <button type="button" class="brand" title="All checks" onClick=${home}>quorate</button>
    <div class="heading">
      <h1 title=${explanation?.protocol?.join(". ")}>
        ${question ? html`${prose(question.text)} <span class="answer">${prose(question.answer)}</span>` : instance.protocol}
      </h1>
      ${offline?.summary && html`<button type="button" class="link report" title="Back to the report" onClick=${home}>
        ← ${run.check?.title ?? "Report"}
      </button>`}
      ${!question && instance.deviations.map((name) => html`<span class="deviation" title=${about.get(name)}>${name}</span>`)}
      ${!question && verdict}
    </div>
    <span class="tools">
      ${source.canCheck
        && button("check", isRunning(search) ? "Checking …" : "Check", "Choose faults and parameters, and search all states (r)", "primary")}
      ${source.isLive && !source.canCheck && button("check", "Settings", "Change faults and parameters (o)")}
      ${source.isLive && button("compare", "Compare", "Replay in another variant (x)")}
      ${button("share", "Share", "Share (s)")}${button("export", "Export", "Export (e)")}
      <${ThemeButton} />${button("help", "?", "Keys (?)", "quiet")}
    </span>
    <div class="subheading">${question && verdict}<span class="setting" title=${summary}>${summary}</span></div>
  </header>`;
}
