import { describeFinding } from '../../../api/describe-finding.ts';
import { describePolicies, describeProtection } from '../../../api/describe-protection.ts';
import type { Inventory, ReportedFinding } from '../../../api/report.ts';
import { RETENTION_SETTING_NAMES } from '../../../api/retention-settings.ts';
import type { Settings } from '../../../api/settings.ts';
import { describeWouldDelete, type WouldDelete } from '../../../api/would-delete.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { Failure } from '../../../base/failure.ts';
import { flag, joinWords, paragraph, type Unworded, type Words, words } from '../../../base/words.ts';
import { isArchiveClass } from '../../../stores/store.ts';
import { locationOf, openRepository, targetOf } from '../../config/repository.ts';
import { policyOf } from '../../config/retention.ts';
import { clusterAccess } from '../../config/server.ts';
import { loginCredentials } from '../../config/server-login.ts';
import { ARCHIVE_FIX } from '../../maintenance/maintenance.ts';
import { type CheckFinding, findingOf } from '../../operations/check/finding.ts';
import { smallestPolicies } from '../../operations/check/iam-policy.ts';
import { checkServer } from '../../operations/check/server.ts';
import { checkStore, type StoreCheck } from '../../operations/check/store.ts';
import { describeFolderChanges } from '../../repository/lost-backups.ts';
import { CHECK_METRICS } from '../backup-metrics.ts';
import { type Command, LOCATION_SETTINGS, SERVER_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { checkUrls } from '../notify/check-urls.ts';

/** `check`: tests what backups need from OpenBao and from the store. */
export const checkCommand: Command = {
  name: 'check',
  onInvalidRules: 'refuse',
  metrics: CHECK_METRICS,
  summary: 'test the login, the snapshot permission and each permission on the store',
  details:
    'Writes a small object and removes it again. With a KMS as the seal, it reads a snapshot and discards it. ' +
    'What the login may not ask is "not checked", and fails nothing. ' +
    'Reports what retention would delete, and what protects the bucket. ' +
    'With --policy, and in a pipe, it prints the smallest policy for the folder of this cluster, ' +
    'and a pair of policies with which backups cannot delete.',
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
    { flags: '--policy', description: 'print the policies for the store on a terminal too' },
    { flags: '--send-test-failure', description: 'report a made-up failure to each URL for failures' },
  ],
  examples: [{ comment: 'Test the login and the bucket', command: 'backup-executor check --config bao.yaml' }],
  run: async ({ settings, options, isTerminal = false, env, log, now, signal }) => {
    const cluster = clusterAccess(settings, { env, log });
    const location = locationOf(settings);
    const access = smallestPolicies(targetOf(settings), location);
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
    const policies = describePolicies({ ...access });
    const hidesPolicies = isTerminal && options.policy !== true && policies.length > 0;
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
      text: joinWords(
        [
          ...reported.flatMap((each) => describeFinding(each, words`${each.what}: ${each.says}`, each.hint)),
          ...describeInventory({ ...ofStore, inventory, latest }),
          ...describeFolderChanges(inventory),
          ...describeWouldDelete(wouldDelete && isTerminal ? withIds(wouldDelete) : wouldDelete),
          ...describeProtection(protection),
          ...(hidesPolicies ? ['', 'To see the smallest policies for this cluster, add --policy.'] : policies),
        ],
        '\n',
      ),
      ...(worst === undefined ? {} : { failure: worst }),
    };
  },
};

/**
 * Turns some findings into warnings, for a Job: the operator would take a failure for a refused login or an unusable
 * store.
 */
function inJob(finding: CheckFinding): CheckFinding {
  return ['seal', 'latest', 'pins', 'age', 'url'].includes(finding.check) ? { ...finding, optional: true } : finding;
}

/** The finding for an archive storage class. It is only a warning, since the store may be that of a copy. */
function classFindings({ storageClass = '' }: Settings): CheckFinding[] {
  if (!isArchiveClass(storageClass)) return [];
  const message = `${storageClass} is an archive class: copy works with it, but each backup ends with an error`;
  return findingOf(
    { side: 'store', check: 'class', optional: true },
    new Failure('config', message, { hint: words`${ARCHIVE_FIX}.` }),
  );
}

function reportFinding({
  side,
  check,
  ok,
  checked,
  optional,
  description,
  failure,
}: CheckFinding): Unworded<ReportedFinding> {
  const what = `${side === 'server' ? 'OpenBao' : side}: ${check === 'leader' ? 'active server' : check}`;
  return {
    side,
    check,
    what,
    ok,
    checked,
    optional,
    says: description,
    code: failure?.code,
    hint: failure?.hintWords,
  };
}

function withIds({ oldestKept, examples, ...counts }: WouldDelete): WouldDelete {
  return {
    ...counts,
    oldestKept: oldestKept && nameOf(oldestKept),
    examples: examples.map(({ key, because }) => ({ key: nameOf(key), because })),
  };
}

type Listed = Pick<StoreCheck, 'inventory' | 'latest' | 'doubts' | 'mayBeAccepted'>;

function describeInventory({ inventory, doubts = [], ...listed }: Listed): Words[] {
  if (inventory === undefined) return [];
  const { count, unusable } = inventory;
  if (count === 0 && unusable === undefined) return ['', 'The bucket has no backup of this cluster.'];
  return [
    '',
    ...describeLatest(inventory, listed),
    ...doubts.map((doubt) => `A restore of latest is refused: ${doubt}.`),
    ...(unusable === undefined ? [] : [`${unusable} is newer, and cannot be used.`]),
  ].map((line) => paragraph('', line));
}

function describeLatest({ count, predecessor }: Inventory, { latest, mayBeAccepted }: Listed): Words[] {
  const has = `The bucket has ${count} backup(s)`;
  if (predecessor === undefined || predecessor.newest === latest)
    return [`${has}, ${latest === undefined ? 'but none that latest would take' : `the latest is ${nameOf(latest)}`}.`];
  const accept =
    mayBeAccepted === true ? words`, or keep the new data: set ${flag('accepted-backup')} to ${latest ?? ''}` : '';
  return [
    `${has}, and latest can mean two: ${nameOf(latest ?? '')} of the newest cluster with this name, ` +
      `or ${nameOf(predecessor.newest)} of an earlier one.`,
    words`Restore one by its ID${accept}.`,
    'If the cluster was rebuilt more than once, the data is in a still earlier one: list shows all.',
  ];
}
