import js from '@eslint/js';
import jsdoc from 'eslint-plugin-jsdoc';
import tseslint from 'typescript-eslint';
import { noImportCycles } from './scripts/import-cycles.ts';

/**
 * The modules of src/, which are its folders, and what each may import besides itself.
 * CONTRIBUTING.md has the same table, and this one enforces it.
 */
const MODULES = {
  base: [],
  api: ['base'],
  archive: ['base', 'api'],
  history: ['base', 'api', 'archive'],
  reader: ['base', 'api', 'archive'],
  stores: ['base', 'api'],
  openbao: ['base', 'api'],
  sandbox: ['base', 'api', 'archive', 'reader', 'openbao'],
  recovery: ['base', 'api', 'archive', 'openbao'],
  executor: ['base', 'api', 'recovery', 'archive', 'history', 'reader', 'stores', 'openbao', 'sandbox'],
  telemetry: ['base'],
  kube: ['base', 'api', 'telemetry'],
  model: ['base', 'api', 'archive', 'history', 'kube'],
  'seal-keys': ['base', 'api', 'kube', 'model'],
  health: ['base', 'api', 'archive', 'history', 'kube', 'model', 'seal-keys'],
  advice: ['base', 'api', 'archive', 'history', 'kube', 'model', 'seal-keys', 'health'],
  controller: [
    'base',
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
  provisioner: ['base', 'api', 'kube', 'telemetry'],
  kubectl: [
    'base',
    'api',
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
  kubectl: ['connection', 'redaction', 'state', 'diagnosis', 'jobs', 'live', 'rescue', 'render', 'commands'],
  simulation: [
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
  ],
};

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
const PROGRAMS_BOUNDARY = {
  regex: '^(\\.\\./)+(controller|executor|kubectl|provisioner|main)/',
  message: 'src/simulation may not import a program: their tests import it.',
};

const boundary = (files, ...patterns) => ({
  files,
  rules: { 'no-restricted-imports': ['error', { patterns }] },
});

// One boundary per depth: src/openbao is open to all layers, and src/controller/openbao is not.
const layerBoundaries = (name, layers) =>
  layers.flatMap((layer, index) =>
    [1, 2].map((depth) => ({
      ...boundary(
        [`src/${name}/${layer}/${'*/'.repeat(depth - 1)}*.ts`],
        name in MODULES ? moduleBoundary(name) : PROGRAMS_BOUNDARY,
        {
          regex: `^(\\.\\./){${depth}}(${[...layers.slice(index + 1), 'testing'].join('|')})/`,
          message: `src/${name}/${layer} may import ${['itself', ...layers.slice(0, index)].join(', ')} and nothing else of src/${name}.`,
        },
      ),
      ignores: ['**/*.test.ts', '**/testing/*.ts'],
    })),
  );

const boundaries = [
  ...Object.keys(MODULES).map((name) => boundary([`src/${name}/**/*.ts`], moduleBoundary(name))),
  ...Object.entries(LAYERS).flatMap(([name, layers]) => layerBoundaries(name, layers)),
  // The tree imports one way too: src/, emulators/, scripts/, integration/.
  {
    files: ['scripts/**/*.ts', 'emulators/**/*.ts'],
    rules: {
      'no-restricted-imports': [
        'error',
        {
          patterns: [
            {
              regex: '^(\\.\\./)+integration/',
              message: 'What needs the servers of tests belongs in integration/.',
            },
          ],
        },
      ],
    },
  },
  {
    files: ['src/**/*.ts'],
    ignores: ['src/simulation/**', '**/*.test.ts', '**/testing/*.ts'],
    rules: {
      '@typescript-eslint/no-restricted-imports': [
        'error',
        { patterns: [{ regex: '/simulation/', message: 'Only tests may import the simulation.' }] },
      ],
    },
  },
];

export default tseslint.config(
  { ignores: ['node_modules', 'dist', 'coverage'] },
  js.configs.recommended,
  tseslint.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    plugins: { jsdoc },
    rules: {
      complexity: ['error', 10],
      'max-depth': ['error', 3],
      'max-params': ['error', 4],
      'max-lines': ['error', { max: 300, skipBlankLines: true, skipComments: true }],
      'no-console': 'error',
      eqeqeq: 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': 'error',
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
    },
  },
  {
    files: ['src/**/*.ts'],
    ignores: ['**/*.test.ts'],
    rules: {
      'jsdoc/require-jsdoc': [
        'error',
        {
          publicOnly: true,
          checkConstructors: false,
          require: { ClassDeclaration: true, FunctionDeclaration: true },
          // The methods of a class that implements an interface are documented there.
          contexts: [
            'ClassDeclaration[implements.length=0] > ClassBody > MethodDefinition > FunctionExpression',
          ],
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
    files: ['src/**/*.ts'],
    plugins: { local: { rules: { 'no-import-cycles': noImportCycles(`${import.meta.dirname}/src`) } } },
    rules: { 'local/no-import-cycles': 'error' },
  },
  {
    files: ['**/*.test.ts', 'integration/**/*.ts'],
    rules: { 'max-lines': ['error', { max: 500, skipBlankLines: true, skipComments: true }] },
  },
  { files: ['**/*.js'], extends: [tseslint.configs.disableTypeChecked] },
);
