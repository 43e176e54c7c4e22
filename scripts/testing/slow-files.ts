/** The slowest test files of each tier, slowest first. Each run prints the current times. */
export const SLOW_FILES: readonly string[] = [
  'stores/contract',
  'release/release',
  'executor/machine',
  'executor/memory',
  'executor/backup-restore',
  'sandbox/rehearse',
  'executor/standstill',
  'executor/released-backups',

  'e2e/operator/backups',
  'e2e/operator/rehearsal',
  'e2e/operator/kills',
  'e2e/operator/blue-green',
  'e2e/operator/lifecycle',
  'e2e/operator/restore',
  'e2e/kubectl-plugin',
  'e2e/operator/upgrade',
  'e2e/operator/moving',
  'e2e/operator/hardened',
  'e2e/operator/last-copy',
].map((name) => `integration/${name}.test.ts`);
