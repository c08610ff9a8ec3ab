/** How many notifications are new, beside their link; and what is seen is read. Without this script the page has a button for that. */

const link = document.querySelector("[data-notifications]");
const form = document.querySelector("[data-read-at-sight]");

if (form) await read();
else await count();

async function read() {
  try {
    await fetch(form.action, { method: "POST", body: new URLSearchParams(new FormData(form)), redirect: "manual" });
  } catch {
    // Nobody answers: they are new the next time as well, and the button is there.
    return;
  }
  // It keeps its room: on a phone the list would jump up by a line.
  form.querySelector("button").style.visibility = "hidden";
}

async function count() {
  let unread;
  try {
    const answer = await fetch("/v1/notifications?limit=1", { headers: { accept: "application/json" } });
    if (!answer.ok) return;
    ({ unread } = await answer.json());
  } catch {
    return;
  }
  if (!unread) return;
  const badge = document.createElement("b");
  badge.dataset.testid = "notifications-unread";
  badge.textContent = unread > 99 ? "99+" : String(unread);
  link.append(" ", badge);
}
