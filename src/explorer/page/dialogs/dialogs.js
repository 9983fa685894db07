// The dialogs Share, Export and Keys.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { html, prose } from "quorate/words";
import { source } from "quorate/source";
import { pictureOf } from "quorate/diagram/picture";

/** A modal dialog. Escape and a click on the backdrop close it. */
export function Dialog({ title, close, children, wide }) {
  const ref = useRef(null);
  const dismiss = () => ref.current.close();
  useLayoutEffect(() => ref.current.showModal(), []);
  return html`<dialog ref=${ref} class=${wide ? "wide" : ""} aria-label=${title} onClose=${close}
    onClick=${(event) => event.target === ref.current && dismiss()}><div>
    <header><h2>${title}</h2><button type="button"
      class="quiet" aria-label="Close" onClick=${dismiss}>✕</button></header>
    ${children}
  </div></dialog>`;
}

export function CopyField({ text, label }) {
  const [done, setDone] = useState(false);
  const field = useRef(null);
  const copy = async () => {
    field.current.select();
    try {
      await navigator.clipboard.writeText(text);
    } catch {
      document.execCommand("copy");
    }
    setDone(true);
  };
  return html`<label class="copied"><span>${label}</span><span class="row">
    <input ref=${field} readonly value=${text} onFocus=${() => field.current.select()} />
    <button type="button" onClick=${copy}>${done ? "Copied" : "Copy"}</button>
  </span></label>`;
}

/** Renders an SVG as PNG, at twice its size if a canvas can be that large. */
async function png(svg) {
  const image = new Image();
  image.src = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  await image.decode();
  const scale = Math.min(2, 16000 / Math.max(image.width, image.height));
  const canvas = new OffscreenCanvas(image.width * scale, image.height * scale);
  canvas.getContext("2d").drawImage(image, 0, 0, canvas.width, canvas.height);
  URL.revokeObjectURL(image.src);
  return canvas.convertToBlob();
}

/** Downloads the run in a format. `draw` returns its picture. Resolves to a message for the user. */
async function download(run, format, draw) {
  try {
    const isPng = format === "png";
    const { name, text } = isPng || format === "svg"
      ? { name: `${run.instance.protocol}.svg`, text: draw() }
      : await source.exported(run.code, format);
    const link = document.createElement("a");
    link.href = URL.createObjectURL(isPng ? await png(text) : new Blob([text]));
    link.download = isPng ? name.replace(/svg$/, "png") : name;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 1000);
    return `Saved ${link.download}`;
  } catch (error) {
    return error.message;
  }
}

export function Share({ run, row, close }) {
  const [message, setMessage] = useState("It opens without a server or a network.");
  // Without the token.
  const address = `${location.href.split(/[?#]/)[0]}#${run.code}@${row}`;
  return html`<${Dialog} title="Share" close=${close}>
    <p>${prose("The file, the address and the code each contain the whole run. `quorate replay` takes all three.")}</p>
    ${source.isLive && html`<p class="row">
      <button type="button" class="primary" onClick=${() =>
        download(run, "html").then(setMessage)}>Save as a file</button>
      <small role="status">${message}</small>
    </p>`}
    <${CopyField} label="Address" text=${address} />
    <${CopyField} label="Command" text=${run.explanation?.command ?? `quorate explore ${run.code}`} />
    <${CopyField} label="Code" text=${run.code} />
  <//>`;
}

const FORMATS = {
  html: "This page as one offline file",
  svg: "The diagram as a vector image",
  png: "The diagram as a bitmap",
  code: "A short code for `quorate explore`",
};
/** Formats that draw nodes and messages. */
const PICTURES = ["svg", "png", "mermaid", "shiviz"];
/** Formats that need a counterexample or a witness. */
const TRACE_FORMATS = {
  json: "The trace, for `quorate replay`",
  text: "The numbered steps",
  markdown: "A comment for a pull request",
  mermaid: "A sequence diagram",
  itf: "Informal Trace Format, for Apalache and Quint",
  shiviz: "A log for ShiViz",
  test: "A test that replays the run",
};

export function Export({ run, search, diagram, close }) {
  const question = search?.status?.question;
  const draw = () => pictureOf(run, diagram, question ? `${question.text} ${question.answer}` : undefined);
  const [message, setMessage] = useState("");
  const formats = Object.entries({ ...FORMATS, ...(run.goal && TRACE_FORMATS) })
    .filter(([name]) => !(run.explanation?.is_without_nodes && PICTURES.includes(name)));
  return html`<${Dialog} title="Export" close=${close}>
    <ul class="forms">${formats.filter(([name]) => source.canExport(run.code, name)).map(([name, about]) => html`
      <li key=${name}>
        <button type="button" onClick=${() => download(run, name, draw).then(setMessage)}>${name}</button>
        <span>${prose(about)}</span>
      </li>`)}</ul>
    ${!run.goal && html`<p>More formats are available for a counterexample or a witness.</p>`}
    <p role="status">${message}</p>
  <//>`;
}

const KEYS = {
  "↓ ↑  → ←  j k": "Next step, previous step",
  "Home End": "First step, last step",
  v: "Next violation",
  l: "Start of the loop",
  g: "Find steps; Enter goes to the next match",
  "1 – 9": "Take that action",
  f: "Go to the next actions, to fork the run",
  n: "Search the states that can follow this step",
  m: "State machine of the node that takes this step",
  u: "Undo: return to the previous run",
  d: "Show the changes or the whole state",
  "/": "Filter the state",
  a: "Show all steps, without folding",
  c: "Collapse local steps",
  p: "Highlight causes",
  x: "Compare with another variant",
  "r o": "Check or replay, with other faults or parameters",
  s: "Share",
  e: "Export",
};

/** The keys that act on a diagram. */
const KEYS_OF_DIAGRAM = ["m", "a", "c", "p"];

export function Help({ run, close }) {
  const isDesign = run.explanation?.is_without_nodes;
  const keys = Object.entries(KEYS).filter(([key]) => !(isDesign && KEYS_OF_DIAGRAM.includes(key)));
  return html`<${Dialog} title="Keys" close=${close}>
    <dl class="keys">${keys.map(([key, action]) => html`
      <div key=${key}><dt><kbd>${key}</kbd></dt><dd>${action}</dd></div>`)}</dl>
    ${isDesign ? html`
      <p>Each row is an action, above the parts of the state that it adds (A), modifies (M) or deletes (D).</p>
      <p>Click a row to see its whole state, and an action under Next to fork the run. A bar marks the rows that repeat forever.</p>` : html`
      <p>Each lane is a node, and time runs down. An arrow is a message, from where it is sent to where it arrives.</p>
      <p>Click a step to see its state, a node to hide its lane, and an action under Next to fork the run.</p>
      <p>Click an arrow to lose its message. Point at a step, and click the cross on a lane to crash that node there.</p>`}
  <//>`;
}
