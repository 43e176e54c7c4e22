/** One transform for every tier; a tier is a folder: `src` is unit, `integration` needs servers. */
const base = {
  testEnvironment: 'node',
  testMatch: ['**/*.test.ts'],
  extensionsToTreatAsEsm: ['.ts'],
  transform: {
    '^.+\\.ts$': [
      '@swc/jest',
      {
        jsc: {
          target: 'esnext',
          parser: { syntax: 'typescript' },
          experimental: { keepImportAttributes: true },
        },
        module: { type: 'es6' },
      },
    ],
  },
};

/** Suites in a real Kubernetes cluster. */
const inCluster = {
  ...base,
  roots: ['<rootDir>/integration/e2e'],
  globalSetup: '<rootDir>/integration/e2e/setup.mts',
  globalTeardown: '<rootDir>/integration/e2e/teardown.mts',
  testEnvironment: '<rootDir>/integration/e2e/harness/environment.mts',
  setupFilesAfterEnv: ['<rootDir>/integration/setup-file.ts'],
};

export default {
  // Whole tiers run with those of scripts/testing/tier.ts.
  maxWorkers: 2,
  // Workers leak the modules that Jest has loaded for a file, and coverage walks all of them again for the next.
  // Restarts halve the time of the unit tier with coverage.
  workerIdleMemoryLimit: '350MB',
  testSequencer: `${import.meta.dirname}/scripts/testing/sequencer.ts`,
  // Real servers on a busy machine; what tests wait for says more than Jest does. It takes no such setting for one
  // project.
  testTimeout: 400_000,
  // A folded diff hides the end of a failed command's output.
  expand: true,
  // With --coverage. V8 adds a third to the tests' processor time; Babel's instrumentation more than doubles it.
  coverageProvider: 'v8',
  // Files that no test loads count too.
  collectCoverageFrom: ['src/**/*.ts', '!**/*.test.ts', '!**/testing/**'],
  coverageReporters: ['json-summary', 'lcovonly', ['text', { file: 'coverage.txt' }]],
  projects: [
    {
      ...base,
      displayName: 'unit',
      roots: ['<rootDir>/src', '<rootDir>/simulation', '<rootDir>/scripts', '<rootDir>/emulators'],
      testPathIgnorePatterns: ['/node_modules/', '<rootDir>/simulation/tests/'],
    },
    { ...base, displayName: 'simulation', roots: ['<rootDir>/simulation/tests'] },
    {
      ...base,
      displayName: 'integration',
      roots: ['<rootDir>/integration'],
      // Jest would take backups for its own snapshots, and delete them with --updateSnapshot.
      testPathIgnorePatterns: ['/node_modules/', '<rootDir>/integration/e2e/', '/released/.*/(store|copy)/'],
      globalSetup: '<rootDir>/integration/setup.mts',
      globalTeardown: '<rootDir>/integration/teardown.mts',
      setupFilesAfterEnv: ['<rootDir>/integration/setup-file.ts'],
    },
    {
      ...inCluster,
      displayName: 'e2e',
      testPathIgnorePatterns: ['/node_modules/', '<rootDir>/integration/e2e/(disruption|nodes)/'],
    },
    // What these do, such as a restart of the API server, would be felt by all others.
    { ...inCluster, displayName: 'disruption', roots: ['<rootDir>/integration/e2e/disruption'] },
    // These stop and cut off nodes, in a cluster of their own.
    {
      ...inCluster,
      displayName: 'nodes',
      roots: ['<rootDir>/integration/e2e/nodes'],
      globalSetup: '<rootDir>/integration/e2e/nodes/setup.mts',
    },
  ],
};
