// A dialog that keeps the focus and gives it back, and that Esc closes.
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { html } from "../html.js";

/** @param {{title: string, close: () => void, children?: unknown}} props */
export function Dialog({ title, close, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    const opener = /** @type {HTMLElement | null} */ (document.activeElement);
    dialog?.showModal();
    return () => {
      dialog?.close();
      // The order may have removed or disabled the button that opened the dialog.
      if (opener === document.body || document.activeElement !== opener) document.getElementById("main")?.focus({ preventScroll: true });
    };
  }, []);
  // The second half of a double click, or a key that is held down, would hit something that nobody has read yet.
  const click = (/** @type {MouseEvent} */ event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    if (event.detail > 1 && target.closest("button")) {
      event.preventDefault();
      event.stopPropagation();
    } else if (event.detail === 1 && target === element.current) close();
  };
  const press = (/** @type {MouseEvent} */ event) => event.detail > 1 && !(/** @type {HTMLElement} */ (event.target).closest("input, code, li")) && event.preventDefault();
  return html`<dialog
    ref=${element}
    aria-labelledby=${id}
    onClose=${() => element.current && close()}
    onClickCapture=${click}
    onMouseDown=${press}
    onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.repeat && event.key === "Enter" && event.preventDefault()}
  >
    <div class="inside">
      <h2 id=${id}>${title}</h2>
      ${children}
    </div>
  </dialog>`;
}
