import js from '@eslint/js';
import stylistic from '@stylistic/eslint-plugin';
import jsdoc from 'eslint-plugin-jsdoc';
import importSort from 'eslint-plugin-simple-import-sort';
import tseslint from 'typescript-eslint';
import { noCommandTexts } from './scripts/command-texts.ts';
import { noImportCycles } from './scripts/import-cycles.ts';

/**
 * The modules of src/, which are its folders, and what each may import besides itself.
 * docs/contributing/architecture.md has the same table, and this one enforces it.
 */
const MODULES = {
  base: [],
  printed: ['base'],
  api: ['base', 'printed'],
  'ways-back': ['base', 'printed', 'api'],
  archive: ['base', 'printed', 'api'],
  history: ['base', 'printed', 'api', 'archive'],
  policies: ['base'],
  reader: ['base', 'printed', 'api', 'archive'],
  merge: ['base', 'printed', 'api', 'archive', 'policies', 'reader'],
  stores: ['base', 'printed', 'api'],
  openbao: ['base', 'printed', 'api'],
  sandbox: ['base', 'printed', 'api', 'archive', 'reader', 'openbao'],
  questions: ['base', 'printed', 'api', 'policies', 'openbao', 'sandbox'],
  recovery: ['base', 'printed', 'api', 'ways-back', 'archive', 'policies', 'openbao'],
  executor: [
    'base',
    'printed',
    'api',
    'ways-back',
    'recovery',
    'archive',
    'history',
    'policies',
    'reader',
    'merge',
    'stores',
    'openbao',
    'sandbox',
    'questions',
  ],
  telemetry: ['base'],
  kube: ['base', 'printed', 'api', 'telemetry'],
  model: ['base', 'printed', 'api', 'archive', 'history', 'kube'],
  'seal-keys': ['base', 'printed', 'api', 'kube', 'model'],
  health: ['base', 'printed', 'api', 'archive', 'history', 'kube', 'model', 'seal-keys'],
  advice: ['base', 'printed', 'api', 'ways-back', 'archive', 'history', 'kube', 'model', 'seal-keys', 'health'],
  controller: [
    'base',
    'printed',
    'api',
    'archive',
    'history',
    'openbao',
    'kube',
    'model',
    'seal-keys',
    'health',
    'advice',
    'telemetry',
  ],
  provisioner: ['base', 'printed', 'api', 'kube', 'telemetry'],
  kubectl: [
    'base',
    'printed',
    'api',
    'ways-back',
    'recovery',
    'archive',
    'history',
    'openbao',
    'kube',
    'model',
    'seal-keys',
    'health',
    'advice',
    'telemetry',
  ],
};

/** The folders inside a module. Each may import those before it; tests may import all. */
const LAYERS = {
  controller: ['model', 'manifests', 'openbao', 'cluster', 'restore', 'run'],
  executor: ['repository', 'maintenance', 'inspect', 'operations', 'config', 'cli'],
  recovery: ['common', 'live', 'kinds', 'ways', 'items', 'kv', 'views'],
  kubectl: ['connection', 'redaction', 'state', 'diagnosis', 'jobs', 'live', 'rescue', 'render', 'commands'],
};

/** The folders of simulation/, in the same kind of order. */
const SIMULATION_LAYERS = [
  'machine',
  'store',
  'openbao',
  'kubernetes',
  'programs',
  'world',
  'model',
  'people',
  'history',
  'checkers',
  'run',
  'cli',
  'tests',
];

const closedTo = (name) => [
  ...Object.keys(MODULES).filter((other) => other !== name && !MODULES[name].includes(other)),
  'main',
];

/** Rules that the executor shares with the other programs, in modules that otherwise know Kubernetes. */
const OPEN_FILES = { executor: ['health/backup-health.ts', 'seal-keys/key-file.ts'] };

const moduleBoundary = (name, open = OPEN_FILES[name] ?? []) => ({
  regex: `^(\\.\\./)+${open.map((file) => `(?!${file}$)`).join('')}(${closedTo(name).join('|')})(/|\\.ts$)`,
  message: `src/${name} may import ${['itself', ...MODULES[name], ...open].join(', ')} and nothing else of ours.`,
});

/** The programs' tests import the simulation, so it runs the programs as bundles, and imports none of them. */
const SIMULATION_BOUNDARY = {
  regex: '^(\\.\\./)+(src/(controller|executor|kubectl|provisioner|main)|integration)/',
  message: 'simulation/ may import neither a program nor integration/: their tests import it.',
};

const boundary = (files, ...patterns) => ({
  files,
  rules: { 'no-restricted-imports': ['error', { patterns }] },
});

// One boundary per depth: src/openbao is open to all layers, and src/controller/openbao is not.
const layerBoundaries = (folder, layers, outerBoundary) =>
  layers.flatMap((layer, index) =>
    [1, 2].map((depth) => ({
      ...boundary([`${folder}/${layer}/${'*/'.repeat(depth - 1)}*.ts`], outerBoundary, {
        regex: `^(\\.\\./){${depth}}(${[...layers.slice(index + 1), 'testing'].join('|')})/`,
        message: `Of ${folder}, ${layer} may import only ${['itself', ...layers.slice(0, index)].join(', ')}.`,
      }),
      ignores: ['**/*.test.ts', '**/testing/*.ts'],
    })),
  );

const boundaries = [
  ...Object.keys(MODULES).map((name) => boundary([`src/${name}/**/*.ts`], moduleBoundary(name))),
  ...Object.entries(LAYERS).flatMap(([name, layers]) => layerBoundaries(`src/${name}`, layers, moduleBoundary(name))),
  ...layerBoundaries('simulation', SIMULATION_LAYERS, SIMULATION_BOUNDARY),
  // The tree imports one way too: src/, emulators/, scripts/, simulation/, integration/.
  boundary(['scripts/**/*.ts', 'emulators/**/*.ts'], {
    regex: '^(\\.\\./)+(simulation|integration)/',
    message: 'What needs the fakes or the servers of tests belongs in simulation/ or integration/.',
  }),
  {
    files: ['src/**/*.ts'],
    ignores: ['**/*.test.ts', '**/testing/*.ts'],
    rules: {
      '@typescript-eslint/no-restricted-imports': [
        'error',
        { patterns: [{ regex: '/simulation/', message: 'Only tests may import the simulation.' }] },
      ],
    },
  },
];

/** The files that may spell out commands. */
const COMMAND_FILES = [
  // The tables. The type checker demands a test for each entry.
  'src/printed/*.ts',
  'src/advice/actions.ts',
  // Scripts that tests run whole, as they are printed.
  'src/kubectl/render/card-steps.ts',
  'src/executor/cli/container-command.ts',
  // Scripts that the plugin runs itself.
  'src/kubectl/rescue/scripts.ts',
];

/** The files that must have docstrings, and no import cycles. */
const PRODUCT_AND_SIMULATION = '{src,simulation}/**/*.ts';

/**
 * The only lines that may be longer, apart from regular expressions: the titles of tests, which the list of promises
 * reads as one literal.
 */
const TEST_TITLE = /^ *(test|describe|\]?\))\(['"`]/;

export default tseslint.config(
  { ignores: ['node_modules', 'dist', 'coverage'] },
  js.configs.recommended,
  tseslint.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    plugins: { jsdoc, '@stylistic': stylistic, 'simple-import-sort': importSort },
    rules: {
      // Prettier keeps code within that width, but not comments and strings.
      '@stylistic/max-len': ['error', { code: 120, ignoreRegExpLiterals: true, ignorePattern: TEST_TITLE.source }],
      // One group, without blank lines: side effects, Node, packages, and then our files from far to near.
      'simple-import-sort/imports': ['error', { groups: [['^\\u0000', '^node:', '^@?\\w', '^\\.']] }],
      complexity: ['error', 10],
      'max-depth': ['error', 3],
      'max-params': ['error', 4],
      'max-lines': ['error', { max: 300, skipBlankLines: true, skipComments: true }],
      'no-console': 'error',
      eqeqeq: 'error',
      'no-restricted-syntax': [
        'error',
        { selector: 'ObjectExpression > SpreadElement > ObjectExpression', message: 'Write one field to a line.' },
        {
          selector: 'VariableDeclarator[id.type=ArrayPattern] > ArrayExpression.init:not(:has(> SpreadElement))',
          message: 'Write one declaration to a line.',
        },
        {
          selector:
            'VariableDeclarator[id.name=/(^|_)(TIMEOUT|INTERVAL|DELAY|PAUSE|TTL|SKEW)$/]' +
            ':matches([init.value=type(number)], [init.operator="*"])',
          message: 'End the name of a duration in its unit, such as _MS or _SECONDS.',
        },
      ],
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': 'error',
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      // An annotation is for the reader, also where TypeScript could infer it.
      '@typescript-eslint/no-unnecessary-type-annotations': 'off',
    },
  },
  {
    files: [PRODUCT_AND_SIMULATION],
    ignores: ['**/*.test.ts'],
    rules: {
      'jsdoc/require-jsdoc': [
        'error',
        {
          publicOnly: true,
          checkConstructors: false,
          require: { ClassDeclaration: true, FunctionDeclaration: true },
          // The methods of a class that implements an interface are documented there.
          contexts: ['ClassDeclaration[implements.length=0] > ClassBody > MethodDefinition > FunctionExpression'],
        },
      ],
    },
  },
  {
    // A pure rule stands whole in one function, even if that has many branches.
    files: ['src/{history,health,seal-keys,advice}/*.ts'],
    rules: { complexity: ['error', 15] },
  },
  ...boundaries,
  {
    files: [PRODUCT_AND_SIMULATION],
    plugins: {
      local: {
        rules: {
          'no-import-cycles': noImportCycles(import.meta.dirname, PRODUCT_AND_SIMULATION),
          'no-command-texts': noCommandTexts,
        },
      },
    },
    rules: { 'local/no-import-cycles': 'error' },
  },
  {
    files: ['src/**/*.ts'],
    ignores: ['**/*.test.ts', '**/testing/*.ts', ...COMMAND_FILES],
    rules: { 'local/no-command-texts': 'error' },
  },
  {
    files: ['**/*.test.ts', 'integration/**/*.ts'],
    rules: { 'max-lines': ['error', { max: 500, skipBlankLines: true, skipComments: true }] },
  },
  {
    // A fixture has only the fields that its test needs, and says so with `as never`.
    files: ['**/*.test.ts', '**/testing/*.ts', 'integration/**/*.ts'],
    rules: { '@typescript-eslint/no-unsafe-never': 'off' },
  },
  { files: ['**/*.js'], extends: [tseslint.configs.disableTypeChecked] },
);
