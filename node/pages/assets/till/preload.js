/** Screens that a plain sale does not need load in the background, as soon as the counter opens. */

import { mistake } from "../office/forms.js";
import { t } from "../texts.js";

/**
 * Returns a function that runs its argument with the module. It does so at once if the module has arrived, because the
 * keys that follow a shortcut, or a scanned code, belong to the dialog that it opens.
 * @template M
 * @param {Promise<M>} loading
 * @returns {(use: (module: M) => unknown) => unknown}
 */
export function preload(loading) {
  /** @type {M | undefined} */
  let loaded;
  loading.then((module) => (loaded = module));
  // A browser does not repeat a failed import until the page is reloaded.
  const fail = () => Promise.reject(mistake(t("till-not-loaded")));
  return (use) => (loaded ? use(loaded) : loading.then(use, fail));
}
