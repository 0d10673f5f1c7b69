// Keeps an open page up to date. The daemon sends a mark of its state every two seconds and whenever
// something changes. If the page shows another state, it is loaded again, and what differs is changed.
// A red bar appears if the daemon stops answering. All pages work without this script, but don't update themselves.
import { morph } from "./morph.js";
import { steadily } from "./steady.js";

(() => {
  const SILENCE = 6000; // without a message from the daemon, the page is out of date
  // How often ages on the page are updated. The mark doesn't cover what features show, so their pages follow every beat.
  const REFRESH = document.querySelector("[data-every-beat]") ? 1000 : 10000;
  const LEAST = 700; // between two loads
  const PARTS = ["menu", "outcome", "main", "footer"];
  const body = document.body;
  const live = document.getElementById("live");
  const bar = document.getElementById("stale");
  let heard = Date.now();
  let loaded = Date.now();
  let loading = false;
  let broken = false; // the stream of beats
  let failed = false; // the last load
  let gone = false; // what the page shows
  let source = null;

  const load = async () => {
    if (loading) return;
    loading = true;
    try {
      const response = await fetch(location.href, {
        headers: { Accept: "text/html" },
        cache: "no-store",
        signal: AbortSignal.timeout(SILENCE),
      });
      gone = response.status === 404 || response.redirected;
      failed = !gone && !response.ok;
      if (gone) alive();
      if (gone || failed) return; // it stays as it was
      const next = new DOMParser().parseFromString(await response.text(), "text/html");
      document.title = next.title;
      body.dataset.mark = next.body.dataset.mark;
      steadily(() => {
        PARTS.forEach((id) => morph(document.getElementById(id), next.getElementById(id)));
        ready();
      });
      loaded = Date.now();
      alive();
    } catch {
      failed = true;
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
    const lost = broken || failed || silent > SILENCE;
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
      if (failed || beat.data !== body.dataset.mark || age > REFRESH) setTimeout(load, Math.max(0, LEAST - age));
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
