/** The long files are split into these, and `.ci/run` takes one. */
export const TURNS = [1, 2, 3, 4] as const;

/** One of {@link TURNS}. */
export type Turn = (typeof TURNS)[number];

/**
 * When a slow file runs.
 * - always: in every run, as any file that is not listed
 * - a turn: it is a long file, which runs with that turn and with all
 * - gate: it is a long file that runs only with all, as in the release gate and the workflows
 */
export type When = 'always' | Turn | 'gate';

/** Test files by their paths in the project. */
export type SlowFiles = Readonly<Record<string, When>>;

/** The slow files of each tier, slowest first, which is the order in which they start. Each run prints the current times. */
export const SLOW_FILES: SlowFiles = {
  'src/controller/cluster/rotation/rotate.test.ts': 3,
  'scripts/testing/run-tests.test.ts': 2,
  'src/executor/operations/history.test.ts': 1,
  'src/simulation/kubernetes/contract.test.ts': 4,
  'src/controller/restore/reconcile.test.ts': 4,
  'src/controller/restore/restarts.test.ts': 2,
  'src/executor/operations/copy-faults.test.ts': 1,

  'scripts/simulation/cases.test.ts': 'always',
  'scripts/simulation/seeds.test.ts': 'always',
  'scripts/simulation/determinism.test.ts': 4,

  'integration/release/release.test.ts': 1,
  'integration/sandbox/rehearse.test.ts': 2,
  'integration/stores/contract.test.ts': 3,
  'integration/executor/standstill.test.ts': 4,
  'integration/executor/slow-line.test.ts': 2,
  'integration/executor/machine.test.ts': 4,
  'integration/executor/memory.test.ts': 3,
  'integration/executor/backup-restore.test.ts': 'always',
  'integration/executor/released-backups.test.ts': 'always',
  'integration/chart/api-servers.test.ts': 'always',
  'integration/executor/restore.test.ts': 2,
  'integration/executor/listing.test.ts': 1,
  'integration/executor/server-faults.test.ts': 1,
  'integration/executor/stolen-key.test.ts': 2,
  'integration/executor/copy.test.ts': 3,
  'integration/executor/kills.test.ts': 4,
  'integration/executor/snapshot-source.test.ts': 4,
  'integration/executor/wrong-server.test.ts': 3,
  'integration/executor/store-faults.test.ts': 2,
  'integration/sandbox/own-files.test.ts': 1,
  'integration/sandbox/fit.test.ts': 3,
  'integration/sandbox/live-cluster.test.ts': 1,
  'integration/stores/s3-contract.test.ts': 2,
  'integration/stores/proxy.test.ts': 3,
  'integration/stores/s3-quirks.test.ts': 4,
  'integration/recover/recover.test.ts': 4,
  'integration/sandbox/other-cluster.test.ts': 2,
  'integration/recover/folder.test.ts': 3,
  'integration/quorum.test.ts': 2,
  'integration/openbao/environments.test.ts': 1,
  'integration/openbao/yielding.test.ts': 1,
  'integration/openbao/restore.test.ts': 2,
  'integration/openbao/leader.test.ts': 3,
  'integration/simulation/openbao/fake.test.ts': 4,
  'integration/servers/servers.test.ts': 4,
  'integration/vault/vault.test.ts': 3,
  'integration/monitoring/alerts.test.ts': 2,

  'integration/e2e/operator/restore.test.ts': 1,
  'integration/e2e/operator/kills.test.ts': 2,
  'integration/e2e/operator/lifecycle.test.ts': 3,
  'integration/e2e/operator/backups.test.ts': 'always',
  'integration/e2e/drills/seal-key-leaked.test.ts': 4,
  'integration/e2e/drills/quorum.test.ts': 4,
  'integration/e2e/drills/stores.test.ts': 3,
  'integration/e2e/operator/contract.test.ts': 2,
  'integration/e2e/operator/rehearsal.test.ts': 1,
  'integration/e2e/kubectl-plugin.test.ts': 1,
  'integration/e2e/operator/upgrade.test.ts': 2,
  'integration/e2e/drills/namespace.test.ts': 3,
  'integration/e2e/drills/recover.test.ts': 4,
  'integration/e2e/drills/locked-out.test.ts': 4,
  'integration/e2e/operator/moving.test.ts': 3,
  'integration/e2e/operator/last-copy.test.ts': 2,
  'integration/e2e/samples.test.ts': 1,
  'integration/e2e/operator/blue-green.test.ts': 1,
  'integration/e2e/operator/hardened.test.ts': 2,
  'integration/e2e/operator/set-up.test.ts': 3,
  'integration/e2e/backup-job.test.ts': 'always',
  'integration/e2e/operator/external.test.ts': 4,
  'integration/e2e/demo.test.ts': 4,
  'integration/e2e/operator/monitoring.test.ts': 3,
  'integration/e2e/operator/external-restore.test.ts': 2,
  'integration/e2e/operator/isolated.test.ts': 1,
  'integration/e2e/operator/upgrade-snapshots.test.ts': 'always',
  'integration/e2e/operator/external-rehearsal.test.ts': 1,
  'integration/e2e/drills/seal-key-deleted.test.ts': 2,
  'integration/e2e/operator/copies.test.ts': 3,
  'integration/e2e/operator/members.test.ts': 4,
  'integration/e2e/operator/orders.test.ts': 1,
  'integration/e2e/operator/deletion.test.ts': 2,
  'integration/e2e/operator/tenants.test.ts': 4,
  'integration/e2e/operator/api-address.test.ts': 3,
  'integration/e2e/operator/external-certificate.test.ts': 2,
  'integration/e2e/shortest.test.ts': 1,
  'integration/e2e/chart.test.ts': 1,
  'integration/e2e/default-version.test.ts': 2,
  'integration/e2e/kubectl/target.test.ts': 3,
  'integration/e2e/kube/contract.test.ts': 4,
  'integration/e2e/kube/leader-election.test.ts': 4,
  'integration/e2e/harness/harness.test.ts': 3,
  'integration/e2e/harness/stores/aws.test.ts': 2,

  'integration/e2e/disruption/release.test.ts': 2,
  'integration/e2e/disruption/node.test.ts': 1,
  'integration/e2e/disruption/token-keys.test.ts': 3,
  'integration/e2e/disruption/upgrade.test.ts': 4,
  'integration/e2e/disruption/namespaces.test.ts': 3,
  'integration/e2e/disruption/restore.test.ts': 4,
  'integration/e2e/disruption/kubernetes-lost.test.ts': 4,
  'integration/e2e/disruption/restart.test.ts': 3,
  'integration/e2e/disruption/audience.test.ts': 1,
};
