// Keeps the status page up to date, and filters the list of clusters as one types. The page can be
// read without it.
"use strict";

(() => {
  const kInterval = 15_000; // between two looks
  const kPatience = 20_000; // for an answer
  const kLost = 45_000; // without a look, the page is old
  const kPaused = "Updates are paused";

  const main = document.getElementById("main");
  const updated = document.getElementById("updated");
  const reload = document.getElementById("reload");
  const live = document.getElementById("live");
  if (!main || !main.dataset.at || !updated || !live) return;

  // Gives `from` the content of `to` and leaves alone what is the same, so that focus, scroll
  // positions, what was typed and what was opened stay as they are.
  const keep = { DETAILS: ["open"], INPUT: ["value"], TR: ["hidden"], SECTION: ["hidden"] };

  function copyAttributes(from, to) {
    const kept = keep[from.nodeName] || [];
    for (const { name } of [...from.attributes]) {
      if (!kept.includes(name) && !to.hasAttribute(name)) from.removeAttribute(name);
    }
    for (const { name, value } of to.attributes) {
      if (!kept.includes(name) && from.getAttribute(name) !== value) from.setAttribute(name, value);
    }
  }

  function morph(from, to) {
    if (from.isEqualNode(to)) return;
    if (from.nodeType !== Node.ELEMENT_NODE) {
      from.nodeValue = to.nodeValue;
      return;
    }
    copyAttributes(from, to);
    const known = new Map([...from.children].filter((e) => e.id).map((e) => [e.id, e]));
    let at = from.firstChild;
    for (const next of [...to.childNodes]) {
      const fits = at && at.nodeName === next.nodeName && (at.id || "") === (next.id || "");
      const match = fits ? at : next.id ? known.get(next.id) : null;
      if (!match || match.nodeName !== next.nodeName) {
        from.insertBefore(document.importNode(next, true), at);
        continue;
      }
      if (match === at) {
        at = at.nextSibling;
      } else {
        from.insertBefore(match, at);
      }
      morph(match, next);
    }
    while (at) {
      const gone = at;
      at = at.nextSibling;
      gone.remove();
    }
  }

  // Screen readers announce this text, so it changes only if something has changed.
  let told = "";
  function tell(text) {
    if (told === text) return;
    told = text;
    live.textContent = text;
  }

  // By this machine's clock, when etcd was asked; the server's clock may be another.
  function askedAt(element) {
    const age = Date.parse(element.dataset.now) - Date.parse(element.dataset.at);
    return Date.now() - Math.max(age, 0);
  }

  let asked = askedAt(main);
  let trouble = "";
  let paused = false;
  let looking = false;
  let next = Date.now() + kInterval;

  function show() {
    const seconds = Math.max(0, Math.round((Date.now() - asked) / 1000));
    const age = seconds < 120 ? `${seconds} s` : `${Math.floor(seconds / 60)} min`;
    updated.textContent = `Updated ${age} ago`;
    const lost = trouble !== "";
    document.documentElement.classList.toggle("lost", lost);
    document.documentElement.classList.toggle("stale", !paused && Date.now() - asked > kLost);
    if (lost) tell(`Connection lost: ${trouble}`);
    else if (paused) tell(kPaused);
  }

  async function look() {
    if (looking) return;
    looking = true;
    const headline = main.querySelector("h1")?.textContent;
    try {
      // fetch refuses addresses with a password. The browser sends the password by itself.
      const url = location.origin + location.pathname + location.search;
      const answer = await fetch(url, {
        cache: "no-store",
        headers: { Accept: "text/html" },
        signal: AbortSignal.timeout(kPatience),
      });
      if (!answer.ok) throw new Error(`HTTP ${answer.status}`);
      const page = new DOMParser().parseFromString(await answer.text(), "text/html");
      const fresh = page.getElementById("main");
      if (!fresh || !fresh.dataset.at) throw new Error("unexpected response");
      const focused = document.activeElement;
      morph(main, fresh);
      // A row that moved has lost it.
      if (focused !== document.activeElement && main.contains(focused)) {
        focused.focus({ preventScroll: true });
      }
      document.title = page.title;
      asked = askedAt(fresh);
      const now = main.querySelector("h1")?.textContent;
      if (trouble) tell("Connected again");
      else if (now !== headline) tell(now);
      else if (!paused && told === kPaused) tell("");
      trouble = "";
      filter();
    } catch (error) {
      trouble = error.name === "TimeoutError" ? "timed out" : error.message;
    }
    looking = false;
    next = Date.now() + kInterval;
    show();
  }

  function tick() {
    show();
    if (!paused && !document.hidden && Date.now() >= next) look();
  }

  const pause = document.createElement("button");
  pause.type = "button";
  pause.id = "pause";
  pause.textContent = "Pause";
  pause.setAttribute("aria-label", "Pause updates");
  pause.setAttribute("aria-pressed", "false");
  pause.addEventListener("click", () => {
    paused = !paused;
    pause.setAttribute("aria-pressed", String(paused));
    if (!paused) {
      tell("");
      look();
    }
    show();
  });
  live.before(pause);

  reload?.addEventListener("click", (event) => {
    event.preventDefault();
    look();
  });
  document.addEventListener("visibilitychange", tick);

  // The list of clusters.
  const count = document.createElement("output");
  count.className = "hint";
  function filter() {
    const input = document.getElementById("filter");
    if (!input) return;
    if (!count.isConnected) input.form.append(count);
    const text = input.value.trim().toLowerCase();
    let shown = 0;
    const rows = document.querySelectorAll("#clusters tbody tr");
    for (const row of rows) {
      row.hidden = !row.dataset.name.toLowerCase().includes(text);
      if (!row.hidden) ++shown;
      const section = document.getElementById(`cluster-${row.dataset.name}`);
      if (section) section.hidden = row.hidden;
    }
    count.textContent = text ? `${shown} of ${rows.length} shown` : "";
  }
  document.addEventListener("input", (event) => {
    if (event.target.id === "filter") filter();
  });

  filter();
  show();
  setInterval(tick, 1000);
})();
