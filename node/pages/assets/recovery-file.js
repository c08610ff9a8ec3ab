/** Updates the status of the recovery file. A download leaves the page as it is, and a rejection loads a new one. */

document.getElementById("recovery-form")?.addEventListener("submit", () => {
  const line = /** @type {HTMLElement} */ (document.getElementById("recovery-status"));
  line.className = "notice";
  line.textContent = line.dataset.started ?? "";
});
