// For all scripts of the repository. '.ci/run scripts' runs it from the root, to which the paths are relative.

import js from '@eslint/js';
import { defineConfig, globalIgnores } from 'eslint/config';
import globals from 'globals';

export default defineConfig(
  globalIgnores(['.cache', 'dist', '**/bin', '**/obj']),
  js.configs.recommended,
  // Stored values are bytes, and the pages look for control characters in them.
  { rules: { 'no-control-regex': 'off' } },
  { rules: { curly: 'error', eqeqeq: 'error' }, files: ['Host/**/*.js', 'Specs/Dashboard/*.js'] },
  { files: ['Host/**/*.js'], languageOptions: { globals: globals.browser } },
  { files: ['Specs/**/*.js'], languageOptions: { globals: globals.node } },
);
