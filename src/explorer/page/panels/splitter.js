// The handle between two panels. It sets the size of the panel before it, as a share of their container.
// @ts-check

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { html } from "quorate/words";
import { withStorage } from "quorate/hooks";

// In per cent.
const SHARE_MIN = 5;
const SHARE_MAX = 85;
/** @type {Record<string, number>} */
const KEY_STEPS = { ArrowLeft: -3, ArrowUp: -3, ArrowRight: 3, ArrowDown: 3 };

/** @param {{ name: string, isVertical?: boolean }} props `name` is that of the panel. A vertical handle sets a width. */
export function Splitter({ name, isVertical }) {
  const key = `quorate-size-${name}`;
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  // At 0 the style sheet decides.
  const [share, setShare] = useState(() => Number(withStorage((storage) => storage.getItem(key))) || 0);
  const panel = () => /** @type {HTMLElement} */ (ref.current?.previousElementSibling);
  /** The share at which the panel ends at a coordinate, or else its present one. @type {(end?: number) => number} */
  const measure = (end) => {
    const own = panel().getBoundingClientRect();
    const all = /** @type {HTMLElement} */ (panel().parentElement).getBoundingClientRect();
    return 100 * (isVertical ? ((end ?? own.right) - own.left) / all.width : ((end ?? own.bottom) - own.top) / all.height);
  };
  useLayoutEffect(() => {
    panel().toggleAttribute("data-sized", share > 0);
    panel().style.setProperty("--size", `${share}%`);
    ref.current?.setAttribute("aria-valuenow", (share || measure()).toFixed());
    withStorage((storage) => storage.setItem(key, String(share)));
  }, [share]);

  const resize = (/** @type {number} */ wanted) => setShare(Math.min(SHARE_MAX, Math.max(SHARE_MIN, wanted)));
  const grab = (/** @type {PointerEvent} */ event) => {
    event.preventDefault();
    ref.current?.setPointerCapture(event.pointerId);
  };
  const drag = (/** @type {PointerEvent} */ event) => {
    if (ref.current?.hasPointerCapture(event.pointerId)) resize(measure(isVertical ? event.clientX : event.clientY));
  };
  const press = (/** @type {KeyboardEvent} */ event) => {
    if (event.key === "Enter") setShare(0);
    if (!(event.key in KEY_STEPS)) return;
    // Elsewhere the arrows select a step.
    event.stopPropagation();
    resize(measure() + KEY_STEPS[event.key]);
  };
  return html`<div class="splitter" ref=${ref} role="separator" tabindex="0" aria-label=${`Size of ${name}`}
    aria-orientation=${isVertical ? "vertical" : "horizontal"} title="Drag to resize; double-click to reset"
    onPointerDown=${grab} onPointerMove=${drag} onKeyDown=${press} onDblClick=${() => setShare(0)} />`;
}
