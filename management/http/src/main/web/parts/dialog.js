// A dialog that keeps the focus, and that Esc closes.
import { useEffect, useRef } from "preact/hooks";
import { html } from "../html.js";

/** @param {{title: string, close: () => void, children?: unknown}} props */
export function Dialog({ title, close, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null));
  useEffect(() => {
    element.current?.showModal();
  }, []);
  return html`<dialog
    ref=${element}
    aria-labelledby="dialog-title"
    onClose=${close}
    onClick=${(/** @type {MouseEvent} */ event) => event.target === element.current && close()}
  >
    <div class="inside">
      <h2 id="dialog-title">${title}</h2>
      ${children}
    </div>
  </dialog>`;
}
