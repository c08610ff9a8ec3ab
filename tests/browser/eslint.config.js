/** Covers every script in the repository. `npm run lint` runs ESLint in its root, where these patterns start. */

import js from "@eslint/js";
import globals from "globals";

export default [
  { ignores: ["target", "data", "tests/output"] },
  // These files are older than the check. Do not add any.
  { ignores: ["node/pages/assets/seat-map/tiles.js", "node/pages/assets/switch-worker.js"] },
  js.configs.recommended,
  // Tests also contain functions that run in a page or its service worker.
  { languageOptions: { globals: globals.browser } },
  { files: ["tests/**"], languageOptions: { globals: { ...globals.nodeBuiltin, ...globals.serviceworker } } },
];
