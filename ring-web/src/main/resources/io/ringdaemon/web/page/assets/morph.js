// Makes a part of the page equal to a newer version of it, and keeps each node that still means the same.
// So the focus, typed text, ticks and selected text stay. A link, button or form is never turned into
// one that acts on something else: it is removed, and the other one is added.
const { document, Node } = globalThis;

// The user sets these, and not the daemon.
const OWN_ATTRIBUTES = new Set(["open", "tabindex"]);

const hiddenFields = (form) => [...form.querySelectorAll(":scope > input[type=hidden]")].map((field) => [field.name, field.value]);

// What tells an element from its siblings. Siblings with the same key are matched in their order.
const meaning = (element) => {
  switch (element.tagName) {
    case "A":
      return element.getAttribute("href");
    case "FORM":
      return [element.getAttribute("action"), hiddenFields(element)];
    case "BUTTON":
      return [element.name, element.value];
    case "INPUT":
      return [element.type, element.name, element.type === "checkbox" && element.value];
    case "TR": {
      const name = element.querySelector("th[scope=row]");
      return name?.querySelector("a")?.getAttribute("href") ?? name?.textContent;
    }
    default:
      return null;
  }
};

export const keyOf = (node) =>
  node.nodeType === Node.ELEMENT_NODE ? JSON.stringify([node.tagName, node.id || node.dataset.key || meaning(node)]) : node.nodeName;

const copyAttributes = (old, next) => {
  for (const name of old.getAttributeNames()) {
    if (!next.hasAttribute(name) && !OWN_ATTRIBUTES.has(name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
};

// A node that is moved loses the focus and the selection. So the one that has them stays, and the others move around it.
const arrange = (parent, children) => {
  const selection = document.getSelection();
  const inUse = selection.isCollapsed ? document.activeElement : selection.anchorNode;
  let place = parent.firstChild;
  for (const child of children) {
    if (child === place || child.contains(inUse)) place = child.nextSibling;
    else parent.insertBefore(child, place);
  }
};

const morphNode = (old, next) => {
  if (old.isEqualNode(next)) return;
  if (old.nodeType !== Node.ELEMENT_NODE) {
    old.data = next.data;
    return;
  }
  copyAttributes(old, next);
  const unmatched = Map.groupBy(old.childNodes, keyOf);
  const children = [...next.childNodes].map((child) => {
    const same = unmatched.get(keyOf(child))?.shift();
    if (same) morphNode(same, child);
    return same ?? document.importNode(child, true);
  });
  [...unmatched.values()].flat().forEach((node) => node.remove());
  arrange(old, children);
};

export const morph = (old, next) => {
  const selection = document.getSelection();
  const ends = selection.isCollapsed
    ? []
    : [
        [selection.anchorNode, selection.anchorOffset],
        [selection.focusNode, selection.focusOffset],
      ];
  morphNode(old, next);
  // A text that changes, such as an age, loses an end of the selection that lies in it.
  if (ends.length && ends.every(([node]) => node.isConnected)) {
    selection.setBaseAndExtent(...ends.flatMap(([node, offset]) => [node, Math.min(offset, node.length ?? node.childNodes.length)]));
  }
};
