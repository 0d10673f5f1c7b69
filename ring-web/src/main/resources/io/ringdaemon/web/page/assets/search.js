// Searches the manual in the browser, with lunr. The library and the pages are loaded at the first search.
const { document, location, history, DOMParser } = globalThis;
const MAX_RESULTS = 20;
const MAX_EXCERPT = 300;
const MIN_BEGINNING = 3;
const form = document.getElementById("manual-search");
const results = document.getElementById("results");
const status = results.querySelector("[role=status]");
const list = results.querySelector("ol");
let loading = null;

const url = (path) => new URL(".." + path, import.meta.url); // keeps the prefix of a proxy
const element = (tag, properties) => Object.assign(document.createElement(tag), properties);

// Numbers are mostly noise in a pasted warning, as is its prefix "Ring NAME:". A port or a status of HTTP stays if it stands alone.
const NOISE = /\bRing \S+:|\b\d+([.:]\d+)+|\b\d\d?\b/g;
const words = (text) => text.replace(NOISE, " ").toLowerCase().match(/[\p{L}\d_]+/gu) ?? [];
const pairs = (all) => all.slice(1).map((word, i) => all[i] + " " + word);

// How many of the phrases occur in the text, as a share from 0 to 1.
const share = (phrases, text) => {
  const plain = ` ${words(text).join(" ")} `;
  return phrases.filter((phrase) => plain.includes(` ${phrase} `)).length / (phrases.length || 1);
};

const sectionsOf = ({ path, html }) => {
  const sections = [];
  for (const part of new DOMParser().parseFromString(html, "text/html").body.children) {
    if (part.matches("h1,h2,h3,h4")) {
      const heading = part.textContent;
      const title = sections.length ? `${sections[0].heading} › ${heading}` : heading;
      sections.push({ href: url(`${path}#${part.id}`), heading, title, paragraphs: [], warnings: "" });
    } else {
      if (path.endsWith("runbooks.md") && part.querySelector(".language-text")) sections.at(-1).warnings += part.textContent;
      const paragraphs = part.matches("table,ul,ol") ? [...part.querySelectorAll("tr,li")] : [part];
      sections.at(-1)?.paragraphs.push(...paragraphs.map((paragraph) => paragraph.textContent.trim()));
    }
  }
  return sections;
};

const load = async () => {
  await new Promise((onload, onerror) => document.head.append(element("script", { src: url("/assets/lunr.js"), onload, onerror })));
  const response = await fetch(url("/docs/search.json"));
  const sections = (await response.json()).pages.flatMap(sectionsOf);
  const index = globalThis.lunr((builder) => {
    builder.field("heading", { boost: 2 });
    builder.field("text");
    sections.forEach(({ heading, paragraphs }, id) => builder.add({ id, heading: words(heading), text: words(paragraphs.join(" ")) }));
  });
  return { sections, index };
};

// lunr ignores the order of words. So a section gains if it has the query's words in their order, most of all in a warning
// that a runbook quotes. It also gains if its heading is close to the query, as for a problem's code.
const boost = ({ heading, paragraphs, warnings }, query) => {
  const inOrder = share(pairs(query), [heading, ...paragraphs].join(" "));
  const likeHeading = share(query, heading) * share(words(heading), query.join(" "));
  return (1 + 3 * inOrder + 8 * share(pairs(query), warnings) + 4 * likeHeading) ** 2;
};

// No word is required, so a warning is also found with other names in it.
const find = ({ sections, index }, query) =>
  index
    .query((terms) => {
      terms.term([...new Set(query)]);
      // The last word may be unfinished.
      if (query.at(-1).length >= MIN_BEGINNING) terms.term(query.at(-1) + "*", { usePipeline: false, boost: 0.1 });
    })
    .map(({ ref, score }) => ({ section: sections[ref], score: score * boost(sections[ref], query) }))
    .sort((a, b) => b.score - a.score)
    .slice(0, MAX_RESULTS);

const render = ({ href, title, paragraphs }, query) => {
  const phrases = [...query, ...pairs(query)];
  const [best = ""] = [...paragraphs].sort((a, b) => share(phrases, b) - share(phrases, a));
  const excerpt = best.length > MAX_EXCERPT ? best.slice(0, MAX_EXCERPT) + "…" : best;
  const item = element("li");
  item.append(element("a", { href, textContent: title }), element("p", { textContent: excerpt }));
  return item;
};

const search = async () => {
  const text = form.elements.q.value.trim();
  results.hidden = !text;
  document.querySelector("article").hidden = !results.hidden;
  if (!text) return;
  list.replaceChildren();
  status.textContent = "Searching…";
  try {
    const manual = await (loading ??= load());
    const query = words(text);
    const found = query.length ? find(manual, query) : [];
    list.replaceChildren(...found.map(({ section }) => render(section, query)));
    status.textContent = found.length ? `Best matches for “${text}”:` : `Nothing matches “${text}”.`;
  } catch {
    loading = null;
    status.textContent = "The daemon didn't send the manual. Search again to retry.";
  }
};

// The address keeps the query, so that the browser's Back button returns to the results.
form.addEventListener("submit", (event) => {
  event.preventDefault();
  history.replaceState(null, "", "?" + new URLSearchParams({ q: form.elements.q.value }));
  search();
});
form.elements.q.value = new URLSearchParams(location.search).get("q") ?? "";
form.hidden = false;
search();
