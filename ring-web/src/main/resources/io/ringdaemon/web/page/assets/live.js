// Keeps an open page up to date. The daemon sends a mark of its state every two seconds and whenever
// something changes. If the page shows another state, it is loaded again and the parts that differ
// are replaced. A red bar appears if the daemon stops answering. All pages work without this script,
// but don't update themselves.
"use strict";
(() => {
  const SILENCE = 6000; // without a message from the daemon, the page is out of date
  // How often ages on the page are updated. The mark doesn't cover what features show, so their pages follow every beat.
  const REFRESH = document.querySelector("[data-every-beat]") ? 1000 : 10000;
  const LEAST = 700; // between two loads
  const body = document.body;
  const live = document.getElementById("live");
  const bar = document.getElementById("stale");
  let heard = Date.now();
  let loaded = Date.now();
  let loading = false;
  let broken = false;
  let gone = false; // what the page shows
  let source = null;

  const describe = (element) =>
    element.tagName + "|" + (element.id || (element.name || "") + "|" + (element.value || element.getAttribute("href") || ""));

  const typing = (part) =>
    [...part.querySelectorAll("input:not([type=checkbox]):not([type=hidden]),select")].some((field) => field === document.activeElement);

  const swap = (old, next) => {
    if (old.outerHTML === next.outerHTML || typing(old)) return;
    const ticked = new Set([...old.querySelectorAll("input:checked")].map((box) => box.value));
    const open = new Set([...old.querySelectorAll("details[open]")].map((part) => part.id));
    const focus = old.contains(document.activeElement) ? describe(document.activeElement) : null;
    const fresh = document.importNode(next, true);
    const scrolled = old.scrollLeft;
    old.replaceWith(fresh);
    fresh.scrollLeft = scrolled;
    fresh.querySelectorAll("input[name=select]").forEach((box) => (box.checked = ticked.has(box.value)));
    fresh.querySelectorAll("details").forEach((part) => (part.open = part.open || open.has(part.id)));
    if (focus) [...fresh.querySelectorAll("a,button,input,summary")].find((one) => describe(one) === focus)?.focus({ preventScroll: true });
  };

  const load = async () => {
    if (loading) return;
    loading = true;
    try {
      const response = await fetch(location.href, {
        headers: { Accept: "text/html" },
        cache: "no-store",
        signal: AbortSignal.timeout(SILENCE),
      });
      gone = response.status === 404;
      if (gone) alive();
      if (!response.ok) return; // it stays as it was
      const next = new DOMParser().parseFromString(await response.text(), "text/html");
      document.title = next.title;
      body.dataset.mark = next.body.dataset.mark;
      for (const part of document.querySelectorAll("[data-live]")) {
        const fresh = next.querySelector('[data-live="' + part.dataset.live + '"]');
        if (fresh) swap(part, fresh);
      }
      ready();
      loaded = Date.now();
      alive();
    } catch (failure) {
      broken = true;
    } finally {
      loading = false;
      setTimeout(show, 0);
    }
  };

  const alive = () => {
    heard = Date.now();
    broken = false;
  };

  const show = () => {
    const silent = Date.now() - heard;
    const lost = broken || silent > SILENCE;
    live.textContent = lost ? "Disconnected" : "Live";
    live.className = lost ? "live broken" : "live on";
    const kind = lost ? "lost" : gone ? "gone" : "";
    if (kind !== bar.dataset.kind) {
      bar.dataset.kind = kind;
      bar.textContent = lost
        ? "Lost contact with this daemon at " + new Date(heard).toISOString().slice(11, 19) + " UTC. This page is out of date."
        : "This no longer exists. The page shows how it was.";
      bar.hidden = !kind;
    }
  };

  // A hidden page has no connection, because browsers allow only six for each host.
  const listen = () => {
    source?.close();
    if (document.hidden) return;
    source = new EventSource(body.dataset.watch);
    source.addEventListener("beat", (beat) => {
      if (beat.data === body.dataset.mark) alive();
      const age = Date.now() - loaded;
      if (beat.data !== body.dataset.mark || age > REFRESH) setTimeout(load, Math.max(0, LEAST - age));
      show();
    });
    source.addEventListener("error", () => {
      broken = true;
      show();
      if (source.readyState === EventSource.CLOSED) setTimeout(listen, 2000);
    });
  };

  // The box that selects all rows, and the button that needs a selection.
  const ready = () => {
    document.querySelectorAll("input[data-all]").forEach((box) => (box.hidden = false));
    document.querySelectorAll("button[name=ask]").forEach((button) => {
      button.disabled = !document.querySelector("input[name=select]:checked");
    });
  };
  document.addEventListener("change", (event) => {
    const name = event.target.dataset?.all;
    if (name) document.querySelectorAll("input[name=" + name + "]").forEach((box) => (box.checked = event.target.checked));
    ready();
  });
  document.addEventListener("keydown", (event) => {
    const search = document.getElementById("q") || document.getElementById("key");
    if (event.key === "/" && search && !event.target.matches("input,select")) {
      event.preventDefault();
      search.focus();
    }
  });
  ready();
  const here = document.querySelector("nav [aria-current]");
  if (here) here.parentElement.scrollLeft = here.offsetLeft - (here.parentElement.clientWidth - here.clientWidth) / 2;

  if (!body.dataset.watch || !window.EventSource) return;
  document.addEventListener("visibilitychange", () => {
    if (!document.hidden) load();
    listen();
  });
  listen();
  show();
  setInterval(show, 1000);
})();
