// For the pages in web/. ./boot.sh lint installs the packages of deps/eslint and runs ESLint.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  {
    files: ['web/**/*.js'],
    languageOptions: { globals: globals.browser },
    // Prettier wraps no comments or strings.
    rules: { 'max-len': ['error', 120] },
  },
];
