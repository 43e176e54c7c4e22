import { backupListing } from '../../../api/backup-rows.ts';
import type { Choice } from '../../../api/candidates.ts';
import type { LossList } from '../../../api/losses.ts';
import { RETENTION_SETTING_NAMES } from '../../../api/retention-settings.ts';
import { parseTime } from '../../../base/parse-time.ts';
import { shellWords } from '../../../base/shell.ts';
import { joinWords, note, type Words } from '../../../base/words.ts';
import { listKeptLosses } from '../../../history/losses.ts';
import type { RetentionPlan } from '../../../history/retention.ts';
import { hasLimit, type Limits } from '../../../history/retention-limits.ts';
import { evaluateLatest, type LatestVerdict, mayBeAccepted } from '../../../history/verdict.ts';
import { EXECUTOR_COMMANDS } from '../../../printed/executor.ts';
import { openRepository } from '../../config/repository.ts';
import { policyOf } from '../../config/retention.ts';
import { noteOnEndless } from '../../maintenance/endless-backups.ts';
import { planOfHold, previewPlan } from '../../maintenance/plan.ts';
import { planRefusal } from '../../maintenance/refusals.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import { describeForeignSnapshots, describeOtherClusters } from '../../repository/foreign-snapshots.ts';
import { holdIn, listedHold, reportNewestBackups, summarizeBackups } from '../../repository/inventory.ts';
import { toReportedVerdict } from '../../repository/reported-verdict.ts';
import type { Repository } from '../../repository/repository.ts';
import { shadowingObjectHint } from '../../repository/unlisted.ts';
import { LATEST_SETTINGS } from '../backup-selector.ts';
import { offerChoice } from '../choice.ts';
import { type Command, type CommandInput, LOCATION_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { flagsAmong, flagWords, nameIn, OF_STORE } from '../command-words.ts';
import { explainHold, explainKeptLosses } from '../explain-hold.ts';
import { listNotes, listRows } from '../list-rows.ts';

/** `list`: shows the backups of a cluster. */
export const listCommand: Command = {
  name: 'list',
  onInvalidRules: 'refuse',
  summary: 'list the backups of a cluster',
  details:
    'Every command takes a backup by its ID or by its full name. In a pipe the table has the names too. ' +
    'With --quiet it prints only the names, and JSON with only the latest manifest. ' +
    'With the retention settings of backup, it gives one reason why each backup is kept, and JSON gives all.',
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...RETENTION_SETTING_NAMES, 'address'],
  options: [{ flags: '--before <time>', description: 'judge the latest backup before that time', isHidden: true }],
  examples: [
    {
      comment: 'List the backups in a bucket',
      command: 'backup-executor list --bucket openbao-backups --cluster production',
    },
    {
      comment: 'List those in a folder, as JSON',
      command: 'backup-executor list --provider file --bucket /srv/backups --cluster=production -o json',
    },
  ],
  run: async (input) => {
    const { settings, options, isTerminal, now, signal } = input;
    const before = options.before === undefined ? undefined : parseTime(options.before, '--before');
    const policy = policyOf(settings);
    await using repository = await openRepository(settings);
    const catalogue = await repository.list(signal);
    const { backups } = catalogue;
    const viewer = {
      now: now(),
      origin: settings.origin,
      accepted: settings.acceptedBackup,
      addresses: settings.address,
    };
    const changes = await repository.readChanges(now(), signal);
    const planning = { ...viewer, repository, catalogue, policy, signal };
    const plan = hasRules(policy) ? previewPlan(planning) : undefined;
    const verdict = evaluateLatest(catalogue, viewer);
    const rows = listRows(catalogue, viewer, verdict, plan);
    const keptLosses = keptIn(verdict, plan);
    const notes = [
      ...listNotes(catalogue, viewer, verdict),
      ...holdNote(verdict, plan ?? planOfHold(verdict, planning), input),
      ...explainKeptLosses(keptLosses, verdict.latest, settings, input.flags),
      ...notesOnPlan(plan, policy),
      ...(await notesOnFolder(repository, catalogue, rows.length === 0 && settings.jobName === undefined, signal)),
    ];
    // The time narrows only the reported verdict: rows, notes and retention are about the whole folder.
    const query = { ...viewer, before };
    const reported = toReportedVerdict(catalogue, query, before ? evaluateLatest(catalogue, query) : verdict);
    return {
      data: {
        inventory: summarizeBackups(catalogue, viewer, { changes, verdict }),
        verdict: reported,
        held: listedHold(verdict),
        keptLosses,
        recent: reportNewestBackups(backups, now(), settings.origin),
        latestManifest: verdict.latest,
        ...(settings.quiet !== true && { backups }),
        unusable: catalogue.unusable.map(({ key, reason }) => ({ key, reason })),
        notes,
        rows,
      },
      brief: rows.map(({ key }) => key).join('\n'),
      text: joinWords(
        [
          rows.length === 0
            ? `No backups below ${repository.prefix} in ${repository.url}.`
            : backupListing(rows, isTerminal),
          ...notes.map((each) => note(each)),
          ...choiceIn(reported, input),
        ],
        '\n',
      ),
    };
  },
};

/** Why a plan deletes nothing, and which backups it will never delete. */
function notesOnPlan(plan: RetentionPlan | undefined, policy: Limits): Words[] {
  const refusal = plan && planRefusal(plan);
  return [...(refusal ? [refusal.words] : []), ...(plan ? noteOnEndless(plan, policy) : [])];
}

const hasRules = (policy: Limits): boolean => hasLimit(policy) || policy.pinned !== undefined;

/**
 * Notes on what the bucket has besides the cluster's backups.
 * @param isWide whether to look beyond the cluster's folder. A Job's location is not mistyped, and its report must not
 * name other tenants
 */
async function notesOnFolder(
  repository: Repository,
  { shadowingObject }: Catalogue,
  isWide: boolean,
  signal: AbortSignal,
): Promise<Words[]> {
  return [
    ...(shadowingObject === undefined ? [] : [shadowingObjectHint(shadowingObject)]),
    ...(isWide ? await describeOtherClusters(repository, signal) : []),
    ...(await describeForeignSnapshots(repository, isWide, signal)),
  ];
}

/**
 * The note that explains a hold. It prefers the hold of the plan, which also knows of missing snapshots, and of a loss
 * that only a later pre-restore backup shows.
 */
function holdNote(verdict: LatestVerdict, plan: RetentionPlan | undefined, { settings, flags }: CommandInput): Words[] {
  const hold = plan?.held ?? holdIn(verdict);
  const holdsAll = plan?.holdsAll ?? verdict.breaks.some(({ keepsAll }) => keepsAll);
  // Accepting an empty successor would hide the cluster with the secrets.
  const isWithheld = verdict.predecessors.length > 0 && !mayBeAccepted(verdict);
  return hold === undefined || isWithheld ? [] : [explainHold(hold, settings, holdsAll, flags)];
}

function keptIn({ latest, lineage, breaks }: LatestVerdict, plan: RetentionPlan | undefined): LossList | undefined {
  return plan === undefined ? latest && listKeptLosses(breaks, { newest: latest, lineage }) : plan.keptLosses;
}

function choiceIn(verdict: Choice | undefined, input: CommandInput): Words[] {
  return verdict?.candidates === undefined ? [] : [offerChoice(verdict, input, (key) => dryRunOf(key, input))];
}

/**
 * The command that shows what a restore of a backup would do. The user of a Job has the plugin, which prints its own.
 */
function dryRunOf(key: string, { settings, flags = {}, options: { asOf } }: CommandInput): string | undefined {
  if (settings.jobName !== undefined) return undefined;
  const shared = flagsAmong(flags, [...OF_STORE, 'address', 'origin']);
  const own = typeof asOf === 'string' ? shellWords({ 'as-of': asOf }) : [];
  return EXECUTOR_COMMANDS.previewRestore({ backup: nameIn(settings, key), flags: [...own, ...flagWords(shared)] });
}
