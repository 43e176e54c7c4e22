import { describePolicies, describeProtection } from '../../../api/describe-protection.ts';
import type { Inventory, ReportedFinding } from '../../../api/report.ts';
import { RETENTION_SETTING_NAMES } from '../../../api/retention-settings.ts';
import type { Settings } from '../../../api/settings.ts';
import { describeWouldDelete } from '../../../api/would-delete.ts';
import { Failure } from '../../../base/failure.ts';
import { isArchiveClass } from '../../../stores/archive-class.ts';
import { locationOf, openRepository, targetOf } from '../../config/repository.ts';
import { policyOf } from '../../config/retention.ts';
import { loginCredentials } from '../../config/server-login.ts';
import { clusterAccess } from '../../config/server.ts';
import { ARCHIVE_FIX } from '../../maintenance/own-backup.ts';
import { checkServer } from '../../operations/check/server.ts';
import { checkStore } from '../../operations/check/store.ts';
import { findingOf, type Finding } from '../../operations/check/finding.ts';
import { smallestPolicy, splitPolicies } from '../../operations/check/iam-policy.ts';
import { describeChanges } from '../../repository/lost-backups.ts';
import { LOCATION_SETTINGS, SERVER_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';
import { checkUrls } from '../notify/check-urls.ts';

/** `check`: tests what backups need from OpenBao and from the store. */
export const checkCommand: Command = {
  name: 'check',
  summary: 'test the login, the snapshot permission and each permission on the store',
  details:
    'Writes a small object and removes it again. With a KMS as the seal, it reads a snapshot and discards it. Reports what retention would delete, and what protects the bucket. ' +
    'Prints the smallest policy for this bucket ' +
    'and prefix, and a pair of policies with which backups cannot delete.',
  settings: [
    ...SERVER_SETTINGS,
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    'origin',
    ...RETENTION_SETTING_NAMES,
    'acceptedBackup',
    'metricsFile',
  ],
  options: [
    { flags: '--send-test-failure', description: 'report a made-up failure to each URL for failures' },
  ],
  examples: [
    { comment: 'Test the login and the bucket', command: 'backup-executor check --config bao.yaml' },
  ],
  run: async ({ settings, options, env, log, now, signal }) => {
    const cluster = clusterAccess(settings, { env, log });
    // Fail early if the cluster's name is missing.
    locationOf(settings);
    const target = targetOf(settings);
    const access = { policy: smallestPolicy(target), policies: splitPolicies(target) };
    const policy = policyOf(settings);
    const { server, ...ofServer } = await checkServer(cluster, () => loginCredentials(settings, env), signal);
    const { inventory, recent, latest, protection, wouldDelete, ...ofStore } = await checkStore(
      () => openRepository(settings),
      {
        now: now(),
        origin: settings.origin,
        accepted: settings.acceptedBackup,
        policy,
        addresses: cluster.addresses,
      },
      signal,
    );
    const findings = [
      ...ofServer.findings,
      ...ofStore.findings,
      ...classFindings(settings),
      ...(await checkUrls({ settings, env }, options.sendTestFailure === true)),
    ].map((finding) => (settings.jobName === undefined ? finding : inJob(finding)));
    const reported = findings.map(reportFinding);
    const lines = reported.flatMap(({ what, ok, optional, says, hint }) => [
      `${ok ? 'ok    ' : optional ? 'warn  ' : 'FAILED'}  ${what}: ${says}`,
      ...(hint === undefined ? [] : [`        ${hint}`]),
    ]);
    const { failure: worst, side: failedAt } = findings.find(({ ok, optional }) => !ok && !optional) ?? {};
    return {
      data: {
        failedAt,
        server,
        inventory,
        recent,
        latest,
        verdict: ofStore.verdict,
        findings: reported,
        wouldDelete,
        protection,
        ...access,
      },
      text: [
        ...lines,
        ...describeInventory(inventory, latest, ofStore.doubts),
        ...describeChanges(inventory),
        ...describeWouldDelete(wouldDelete),
        ...describeProtection(protection),
        ...describePolicies(access),
      ].join('\n'),
      ...(worst === undefined ? {} : { failure: worst }),
    };
  },
};

/** In a Job these are warnings: the operator would take a failure for a refused login or an unusable store. */
function inJob(finding: Finding): Finding {
  return ['seal', 'latest', 'pins', 'url'].includes(finding.check) ? { ...finding, optional: true } : finding;
}

/** A warning, since the store may be that of a copy. */
function classFindings({ storageClass = '' }: Settings): Finding[] {
  if (!isArchiveClass(storageClass)) return [];
  const message = `${storageClass} is an archive class: copy works with it, but each backup ends with an error`;
  return findingOf(
    { side: 'store', check: 'class', optional: true },
    new Failure('config', message, { hint: `${ARCHIVE_FIX}.` }),
  );
}

function reportFinding({ side, check, ok, optional, description, failure }: Finding): ReportedFinding {
  const what = `${side === 'server' ? 'OpenBao' : side}: ${check === 'leader' ? 'active server' : check}`;
  return { side, check, what, ok, optional, says: description, code: failure?.code, hint: failure?.hint };
}

function describeInventory(
  inventory: Inventory | undefined,
  latest: string | undefined,
  doubts: readonly string[] = [],
): string[] {
  if (inventory === undefined) return [];
  const { count, unusable } = inventory;
  if (count === 0 && unusable === undefined) return ['', 'The bucket has no backup of this cluster.'];
  return [
    '',
    ...describeLatest(inventory, latest),
    ...doubts.map((doubt) => `A restore of latest is refused: ${doubt}.`),
    ...(unusable === undefined ? [] : [`${unusable} is newer, and cannot be used.`]),
  ];
}

function describeLatest({ count, predecessor }: Inventory, latest: string | undefined): string[] {
  return predecessor !== undefined && predecessor.newest !== latest
    ? [
        `The bucket has ${count} backup(s), and latest can mean two: ${latest ?? ''} of the newest cluster with this name, or ${predecessor.newest} of an earlier one.`,
        'Restore one by its key, or keep the new data: set --accepted-backup to the first key.',
        'If the cluster was rebuilt more than once, the data is in a still earlier one: list shows all.',
      ]
    : [
        `The bucket has ${count} backup(s), ${latest === undefined ? 'but none that latest would take' : `the latest is ${latest}`}.`,
      ];
}
