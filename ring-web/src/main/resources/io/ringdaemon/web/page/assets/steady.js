// Sees to it that a click hits what the user has aimed at. The style sheet keeps a new button from taking clicks at first.
import { keyOf } from "./morph.js";

const { document, sessionStorage } = globalThis;
const { body } = document;
const BUTTONS = "main button, main .button";
const AIMED_AT = "main tr:has(button, .button):hover, main .act:hover";
const SETTLING = 600; // ms, as in the style sheet
const LAST_PLACE = "place of the last change";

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

// Notes where a button is, for the page that follows. A page that only asks keeps the place of the button that led there.
const notePlace = (button) => {
  if (!button || button.closest(".confirm")) return;
  const section = button.closest("main section, main [data-key]:not(tr, li)");
  const row = button.closest("tr");
  const place = {
    section: section && keyOf(section),
    row: row && keyOf(row),
    index: row?.sectionRowIndex,
    top: row && top(row),
    name: button.name,
  };
  sessionStorage.setItem(LAST_PLACE, JSON.stringify(place));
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
  notePlace(event.submitter);
});
document.addEventListener("click", (event) => {
  const link = event.target.closest("a");
  if (link?.matches("main .button")) notePlace(link);
  else if (link) sessionStorage.removeItem(LAST_PLACE); // the user goes elsewhere
});

// The keyboard goes on at the row of the change, which stays at its height, or else at the row that has taken its place.
// Outside a table it goes on where the button was. No button gets the focus, because a key may still be held.
const returnTo = (place) => {
  const withKey = (selector, key) => [...document.querySelectorAll(selector)].find((one) => keyOf(one) === key);
  const section = withKey("main section, main [data-key]", place.section);
  const rows = [...((place.row && section?.querySelectorAll("tbody tr")) || [])];
  const row = rows.find((one) => keyOf(one) === place.row) ?? rows[Math.min(place.index, rows.length - 1)];
  const buttons = [...(section?.querySelectorAll(".act button") ?? [])];
  const act = buttons.find((button) => button.name === place.name)?.closest(".act");
  const target = row ?? act ?? section ?? document.querySelector(".outcome");
  if (row) keepAt(row, place.top);
  if (target) {
    target.tabIndex = -1;
    target.focus({ preventScroll: Boolean(row) });
  }
};

if (!document.querySelector("form.confirm")) {
  const place = JSON.parse(sessionStorage.getItem(LAST_PLACE));
  sessionStorage.removeItem(LAST_PLACE);
  if (place) returnTo(place);
}
