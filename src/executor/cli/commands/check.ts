import { describePolicies, describeProtection } from '../../../api/describe-protection.ts';
import type { Inventory, ReportedFinding } from '../../../api/report.ts';
import type { Failure } from '../../../base/failure.ts';
import { hasLimit } from '../../../history/retention-limits.ts';
import { locationOf, openRepository, targetOf } from '../../config/repository.ts';
import { policyOf } from '../../config/retention.ts';
import { loginCredentials } from '../../config/server-login.ts';
import { clusterAccess } from '../../config/server.ts';
import { checkServer } from '../../operations/check-server.ts';
import { checkStore } from '../../operations/check-store.ts';
import type { Finding } from '../../operations/finding.ts';
import { smallestPolicy, splitPolicies } from '../../operations/iam-policy.ts';
import { describeChanges } from '../../repository/lost-backups.ts';
import { LOCATION_SETTINGS, SERVER_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';

/** `check`: tests what backups need from OpenBao and from the store. */
export const checkCommand: Command = {
  name: 'check',
  summary: 'test the login, the snapshot permission and each permission on the store',
  details:
    'Writes a small object and removes it again. Reports what protects the bucket. Prints the smallest policy for this bucket ' +
    'and prefix, and a pair of policies with which backups cannot delete.',
  settings: [
    ...SERVER_SETTINGS,
    ...STORE_SETTINGS,
    ...LOCATION_SETTINGS,
    'origin',
    'acceptedBackup',
    'metricsFile',
  ],
  examples: [
    { comment: 'Test the login and the bucket', command: 'backup-executor check --config bao.yaml' },
  ],
  run: async ({ settings, env, log, now, signal }) => {
    const cluster = clusterAccess(settings, { env, log });
    // Fail early if the cluster's name is missing.
    locationOf(settings);
    const target = targetOf(settings);
    const access = { policy: smallestPolicy(target), policies: splitPolicies(target) };
    const policy = policyOf(settings);
    const retention = { hasRetention: hasLimit(policy), pinned: policy.pinned };
    const { server, ...ofServer } = await checkServer(cluster, () => loginCredentials(settings, env), signal);
    const { inventory, recent, latest, protection, ...ofStore } = await checkStore(
      () => openRepository(settings),
      { now: now(), origin: settings.origin, accepted: settings.acceptedBackup, ...retention },
      signal,
    );
    const findings = [
      ...ofServer.findings,
      ...ofStore.findings,
      ...pinFindings(ofStore.missingPin, settings.jobName),
    ];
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
        protection,
        ...access,
      },
      text: [
        ...lines,
        ...describeInventory(inventory, latest, ofStore.doubts),
        ...describeChanges(inventory),
        ...describeProtection(protection),
        ...describePolicies(access),
      ].join('\n'),
      ...(worst === undefined ? {} : { failure: worst }),
    };
  },
};

/** In a Job it is a warning: the operator would take a failure for an unusable store. */
function pinFindings(failure: Failure | undefined, jobName: string | undefined): Finding[] {
  if (failure === undefined) return [];
  const optional = jobName !== undefined;
  return [{ side: 'store', check: 'pins', optional, ok: false, description: failure.message, failure }];
}

function reportFinding({ side, check, ok, optional, description, failure }: Finding): ReportedFinding {
  const what = `${side === 'server' ? 'OpenBao' : 'store'}: ${check === 'leader' ? 'active server' : check}`;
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
