// The source of the selected step: its handler, and for Python the lines that ran.
// @ts-check

import { useLayoutEffect, useRef } from "preact/hooks";
import { html } from "quorate/words";
import { Variables } from "quorate/panels/tasks";

const PYTHON = "and|as|assert|async|await|break|class|continue|def|del|elif|else|except|finally|for|if|in|is|lambda|not"
  + "|or|pass|raise|return|try|while|with|yield|match|case|None|True|False";
const RUST = "as|break|const|continue|else|fn|for|if|impl|in|let|loop|match|mut|pub|return|while|true|false";
/** Their groups are a comment, a string and a keyword. */
const TOKENS = {
  python: new RegExp(`(#.*)|("(?:[^"\\\\]|\\\\.)*"|'(?:[^'\\\\]|\\\\.)*')|\\b(${PYTHON})\\b`),
  rust: new RegExp(`(//.*)|("(?:[^"\\\\]|\\\\.)*")|\\b(${RUST})\\b`),
};
const TOKEN_CLASSES = ["", "comment", "string", "keyword"];

/** @type {(text: string, pattern: RegExp) => View} */
const coloured = (text, pattern) => text.split(pattern)
  .map((part, at) => (part && at % 4 ? html`<span class=${TOKEN_CLASSES[at % 4]}>${part}</span>` : part));

/** @param {{ excerpt: Excerpt, isTraced: boolean, isDeviation?: boolean }} props */
function Listing({ excerpt, isTraced, isDeviation }) {
  const { file, name, line: first, text, ran, resumes, waits, fails, locals } = excerpt;
  if (!file) return html`<p class="hint">The handler belongs to <code>${name}</code>, whose source was not found.</p>`;
  const lines = text.split("\n");
  const indent = Math.min(...lines.filter((line) => line.trim()).map((line) => line.search(/\S/)));
  const pattern = file.endsWith(".rs") ? TOKENS.rust : TOKENS.python;
  /** @type {(line: string, at: number) => View} */
  const render = (line, at) => {
    const number = first + at;
    const words = [
      resumes.includes(number) && "resumes",
      waits.includes(number) && "waits",
      fails.includes(number) && "fails",
      isDeviation && ran.includes(number) && "deviation",
    ].filter(Boolean);
    // A line that wraps continues below its own start.
    const hang = Math.min(24, line.slice(indent).search(/\S|$/)) + 2;
    const state = ran.includes(number) || words.length ? "ran" : isTraced && "skipped";
    return html`<li class=${[state, ...words].filter(Boolean).join(" ")} data-line=${number}>
      <span class="number">${number}</span>
      <code style=${{ paddingLeft: `${hang}ch`, textIndent: `${-hang}ch` }}>${coloured(line.slice(indent), pattern)}</code>
      ${words.length > 0 && html`<span class=${`tag ${fails.includes(number) ? "bad" : "warn"}`}>${words.join(", ")}</span>`}
    </li>`;
  };
  return html`<figure class=${isDeviation ? "consults" : "handler"}>
    <figcaption>
      <b>${name}</b>${isDeviation && " consults the deviation"} <span class="place">${file}:${first}</span>
      <${Variables} locals=${locals} />
    </figcaption>
    <ol>${lines.map(render)}</ol>
  </figure>`;
}

/**
 * The row whose code is shown, and a note if that is not the selected one.
 * @type {(run: Run, row: number, rows: number[][]) => { shown: number, note: string }}
 */
function rowToShow(run, row, rows) {
  if (rows[row]?.length) return { shown: row, note: "" };
  const sent = run.diagram.arrows.find((arrow) => arrow.ends === row)?.sent;
  const note = "This step runs no code of the model.";
  if (sent === undefined || !rows[sent]?.length) return { shown: row, note };
  return { shown: sent, note: `${note} Its message was sent ${sent ? `in step ${sent}` : "at the start"}:` };
}

/** @param {{ run: Run, row: number, diverges: number | null | undefined, isShown: boolean }} props */
export function Code({ run, row, diverges, isShown }) {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    const line = /** @type {HTMLElement | null | undefined} */ (ref.current?.querySelector(".fails")
      ?? ref.current?.querySelector("figure:first-of-type .ran"));
    // The caption stays at the top, and covers what is scrolled beneath it.
    const covered = (line?.closest("figure")?.querySelector("figcaption")?.offsetHeight ?? 0) + 17;
    ref.current?.scrollTo(0, line && line.offsetTop > ref.current.clientHeight - 80 ? line.offsetTop - covered : 0);
  }, [run, row, diverges, isShown]);
  if (!run.sources?.excerpts.length) return null;
  const { excerpts, rows, is_traced: isTraced, deviations } = run.sources;
  const { shown, note } = rowToShow(run, row, rows);
  const handlers = (rows[shown] ?? []).map((index) => html`<${Listing} excerpt=${excerpts[index]} isTraced=${isTraced} />`);
  const hasArms = rows[shown]?.some((index) => excerpts[index].ran.length > 0);
  const uses = deviations.map((excerpt) => html`<${Listing} excerpt=${excerpt} isDeviation />`);
  return html`<section class="panel code" aria-label="Source">
    <header>
      <h2>Source <small>${row ? `of step ${row}` : "of the start"}</small></h2>
      ${isTraced ? html`<small>Marked lines have run</small>` : hasArms && html`<small>Marked lines match the event</small>`}
    </header>
    <div class="scroll" tabindex="0" ref=${ref}>
      ${note && html`<p class="hint">${note}</p>`}
      ${row === diverges ? [uses, handlers] : [handlers, uses]}
    </div>
  </section>`;
}
