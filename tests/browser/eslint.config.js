// Run from the root of the repository, as `.ci/explorer` does.

import js from "@eslint/js";
import globals from "globals";

const rules = { eqeqeq: "error", "no-var": "error", "prefer-const": "error" };

export default [
  js.configs.recommended,
  { files: ["src/**/*.js"], languageOptions: { globals: globals.browser }, rules },
  { files: ["examples/**/*.js"], languageOptions: { globals: globals.node }, rules },
  // Some functions of the tests run in the page.
  { files: ["tests/**/*.js"], languageOptions: { globals: { ...globals.node, ...globals.browser } }, rules },
];
