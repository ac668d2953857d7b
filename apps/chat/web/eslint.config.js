/** Rules for all of the page's code, its tests too: `npm run lint`. */

import svelte from 'eslint-plugin-svelte';
import typescript from 'typescript-eslint';
import clientRules from '../../../packages/client/eslint.config.js';
import svelteConfig from './svelte.config.js';

export default typescript.config(
  { ignores: ['node_modules', 'build', 'test-results', 'playwright-report'] },
  ...clientRules,
  ...svelte.configs.recommended,
  {
    files: ['**/*.svelte', '**/*.svelte.ts'],
    languageOptions: { parserOptions: { parser: typescript.parser, extraFileExtensions: ['.svelte'], svelteConfig } },
  },
  {
    rules: {
      // What is looked up, and not shown, is kept in plain maps.
      'svelte/prefer-svelte-reactivity': 'off',
    },
  },
);
