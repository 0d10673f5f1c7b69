// Sees to it that a click hits what the user has aimed at. The style sheet keeps a new button from taking clicks at first.
import { keyOf } from "./morph.js";

const { document, sessionStorage } = globalThis;
const { body } = document;
const BUTTONS = "main button, main .button";
const AIMED_AT = "main tr:has(button, .button):hover, main .act:hover";
const SETTLING = 600; // ms, as in the style sheet
const LAST_ROW = "row of the last change";

const top = (element) => element.getBoundingClientRect().top;

// Scrolls until an element is at its former height in the window. A page that is too short for that gets an empty margin.
const keepAt = (element, formerTop) => {
  const shift = top(element) - formerTop;
  const wanted = globalThis.scrollY + shift;
  body.style.paddingTop = `${Math.max(0, -wanted)}px`;
  body.style.minHeight = `${Math.max(0, wanted) + globalThis.innerHeight}px`;
  globalThis.scrollTo(globalThis.scrollX, Math.max(0, wanted));
};

// Runs a change of the page. The row under the pointer stays there, and a button that has moved takes no click at first.
export const steadily = (change) => {
  const aimedAt = document.querySelector(AIMED_AT);
  const formerTop = aimedAt && top(aimedAt);
  const places = new Map([...document.querySelectorAll(BUTTONS)].map((button) => [button, button.getBoundingClientRect()]));
  body.style.paddingTop = "0";
  change();
  if (aimedAt?.isConnected) keepAt(aimedAt, formerTop);
  for (const [button, before] of places) {
    const now = button.getBoundingClientRect();
    if (Math.abs(now.top - before.top) > now.height / 2 || Math.abs(now.left - before.left) > now.width / 2) {
      button.animate({ pointerEvents: ["none", "none"] }, SETTLING);
    }
  }
};

// A change is sent once, however often its button is pressed until the answer arrives.
let isSending = false;
globalThis.addEventListener("pageshow", () => (isSending = false));
document.addEventListener("submit", (event) => {
  if (event.target.method !== "post") return;
  if (isSending) {
    event.preventDefault();
    return;
  }
  isSending = true;
  setTimeout(() => (isSending = false), 10_000); // the user may have cancelled the request
  const row = event.submitter?.closest("tr");
  if (row) sessionStorage.setItem(LAST_ROW, JSON.stringify({ key: keyOf(row), top: top(row) }));
});

// The page that follows a change has that row at the same height, and the keyboard goes on there.
const last = JSON.parse(sessionStorage.getItem(LAST_ROW));
sessionStorage.removeItem(LAST_ROW);
const row = last && [...document.querySelectorAll("main tr")].find((one) => keyOf(one) === last.key);
if (row) {
  keepAt(row, last.top);
  row.tabIndex = -1;
  row.focus({ preventScroll: true });
}
