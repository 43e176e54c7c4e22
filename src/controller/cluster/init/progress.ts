import { command } from '../../../advice/actions.ts';
import { choiceAnnotation, type INIT_CONDITIONS, type InitChoice } from '../../../api/cluster/init-from.ts';
import { backupForVersion, choicesOfWayBack, LOST_BY_ROLLING_BACK } from '../../../api/version-backups.ts';
import { describeMisfit } from '../../../archive/describe-fit.ts';
import { fitOf } from '../../../archive/fit.ts';
import { sentence, withoutStop } from '../../../base/failure.ts';
import { namedCandidate } from '../../../health/candidates.ts';
import { withStorageHint } from '../../../health/conditions.ts';
import { describeDoubt } from '../../../health/doubts.ts';
import { problemOf } from '../../../health/job-outcome.ts';
import { backupName } from '../../../history/acceptance.ts';
import { versionOf } from '../../../model/image-version.ts';
import type { SealKeys } from '../../../seal-keys/keys.ts';
import { storageHint } from '../../manifests/network-policies.ts';
import type { ReadContext } from '../../model/context.ts';
import { wantedImage } from '../../model/settings.ts';
import { whyNotIsolated } from '../../model/shared-leases.ts';
import { choiceAmong, confirmation, reportedChoice } from './candidates.ts';
import {
  confirmsShutdown,
  failureCode,
  type FoundBackup,
  foundBy,
  isAfterCreation,
  isChosen,
  isUnused,
  mayFail,
  showsNoBackup,
  type StoreSearch,
} from './search.ts';
import { ownFolder, searchedFolder } from './state.ts';

/** How far a cluster is with its first data: a reason of the condition `Initialized`. */
export interface InitProgress {
  readonly reason: keyof typeof INIT_CONDITIONS.Initialized.reasons;
  readonly message: string;
  readonly backup?: FoundBackup | undefined;
  /** The folders that could not be searched, and may have a backup, or a later one than `backup`. */
  readonly unchecked?: string | undefined;
  /** The backups to choose from, if the wait ends once a user names one. `message` then has only the cause. */
  readonly choice?: InitChoice | undefined;
  /** The version that has made the backup, if the spec has an older one. */
  readonly neededVersion?: string | undefined;
  /** Whether the seal key will be needed too, and is missing. */
  readonly lacksSealKey?: boolean | undefined;
}

/**
 * What the searches allow: `Restoring`, `StartedEmpty`, or the first reason to wait.
 * @param isKeyLoaded whether a user has loaded a saved seal key
 */
export function initProgressOf(
  ctx: ReadContext,
  searches: readonly StoreSearch[],
  keys: SealKeys,
  isKeyLoaded: boolean,
): InitProgress {
  const [first, ...others] = searches;
  if (first === undefined) return { reason: 'StartedEmpty', message: 'the cluster starts without a backup, as chosen' };
  if (showsNoBackup(first)) return progressOfUnusedSource(ctx, first, others, isKeyLoaded);
  const backup = foundBy(first);
  if (backup === undefined) return withKeyNote(ctx, unfinishedSource(ctx, first), keys);

  // Is it the right backup?
  const relevant = withoutFailedCopies(ctx, first, others);
  const doubt = doubtAbout(ctx, backup, first, relevant);
  if (doubt !== undefined) return withKeyNote(ctx, doubt, keys);

  // Does a person want it?
  const question = unlessChosen(ctx, first, relevant);
  if (question !== undefined) return withKeyNote(ctx, { ...question, backup }, keys);

  // Can this cluster start with it?
  const obstacle = misfit(ctx, backup, keys) ?? oldClusterRunning(ctx, first, backup) ?? sourceExists(ctx, backup);
  const failed = relevant.filter((search) => foundBy(search) === undefined && !isUnused(search));
  const unchecked = failed.map((search) => searchedFolder(ctx, search)).join(' and ') || undefined;
  const message = `starting the first member for ${backup.key}`;
  return { reason: 'Restoring', message, ...obstacle, backup, unchecked };
}

/** The wait while another backup may be the right one. */
function doubtAbout(
  ctx: ReadContext,
  backup: FoundBackup,
  first: StoreSearch,
  relevant: readonly StoreSearch[],
): InitProgress | undefined {
  const doubts = confirmsShutdown(ctx, first)
    ? relevant.map((latest) => backupAfterChoice(ctx, backup, latest))
    : [
        ...relevant.map((other) => newerBackupIn(ctx, backup, other, mayFail(ctx, first, other))),
        reportedDoubt(backup),
        ...relevant.map((other) => discardedElsewhere(first, other)),
      ];
  const doubt = doubts.find((each) => each !== undefined);
  if (doubt?.choice === undefined || doubt.reason === 'SourceInUse') return doubt;
  // Whichever doubt comes first, the choice is between all backups that the searches have found.
  return { ...doubt, choice: choiceAmong(ctx, first, relevant) };
}

/** The wait without `spec.initFrom`. The same manifest may be meant for a rebuild, or for a second cluster. */
function unlessChosen(ctx: ReadContext, first: StoreSearch, others: readonly StoreSearch[]): InitProgress | undefined {
  if (ctx.spec.initFrom !== undefined || isChosen(ctx)) return undefined;
  const says =
    `${searchedFolder(ctx, first)} has backups of an earlier cluster. ` +
    'If that still runs, shut it down, or give this one another spec.backup.target.pathPrefix';
  return offerChoice('BackupsFound', says, choiceAmong(ctx, first, others));
}

/** A wait for a person to name a backup. */
function offerChoice(reason: InitProgress['reason'], message: string, choice: InitChoice = {}): InitProgress {
  return { reason, message, choice };
}

/**
 * The other searches, without the failed searches of copies. A copy that cannot be searched is no cause for doubt while
 * the folder that it is made from has backups.
 */
function withoutFailedCopies(
  ctx: ReadContext,
  first: StoreSearch,
  others: readonly StoreSearch[],
): readonly StoreSearch[] {
  if (ctx.spec.backup === undefined) return others;
  const own = ownFolder(ctx);
  if (![first, ...others].some((search) => foundBy(search) && searchedFolder(ctx, search) === own)) return others;
  return others.filter((search) => {
    const { copy } = search.source;
    if (copy === undefined || copy === first.source.copy) return true;
    return foundBy(search) !== undefined || unfinishedSearch(ctx, search).reason === 'Searching';
  });
}

/** The wait while the latest backup may have discarded data, or lack some that an earlier one has. */
function reportedDoubt(backup: FoundBackup): InitProgress | undefined {
  const { doubt } = backup;
  return doubt && offerChoice('SourceUnusable', `${backup.key} ${describeDoubt(doubt, backup.key)}`);
}

/**
 * The wait if another store shows that the data of the backup may have been discarded. A restore from a copy is
 * recorded only there, and a copy may lack the record of the first store.
 */
function discardedElsewhere(first: StoreSearch, other: StoreSearch): InitProgress | undefined {
  const backup = foundBy(first);
  const latest = foundBy(other);
  if (backup === undefined || latest?.discarded === undefined) return undefined;
  const { restored } = latest.discarded;
  const isSame = (key = ''): boolean => backupName(key) === backupName(backup.key);
  if (!isSame(latest.key) || isSame(restored)) return undefined;
  const says = `${backup.key} may have data that was discarded: ${restored ?? 'another backup'} was restored after it`;
  return offerChoice('SourceUnusable', says);
}

/** The IDs of the seal keys that a backup is known to need. */
export function neededKeys({ sealKeyId, rootSealKeyId }: FoundBackup): string[] {
  return [sealKeyId, rootSealKeyId].filter((id): id is string => Boolean(id));
}

/** The wait for a seal key whose Secret is missing. */
export function missingKey({ names }: ReadContext, backup?: FoundBackup): InitProgress {
  const needs = backup
    ? `${backup.key} needs seal key ${neededKeys(backup).join(' and ')}`.trim()
    : 'backups need their seal key';
  const message = `${needs}, and Secret ${names.unsealKey} is missing or empty. ${loadHint(names)}`;
  return { reason: 'SealKeyMissing', message, backup };
}

/** How to load a saved seal key. */
export function loadHint({ namespace }: ReadContext['names']): string {
  return `Load the saved seal key: ${command('loadSealKey', { fromFile: true }, namespace)}`;
}

/**
 * The wait while the cluster's own folder or a copy has, or may have, later data than the source.
 * @param isOptional whether that store may be lost
 */
function newerBackupIn(
  ctx: ReadContext,
  backup: FoundBackup,
  own: StoreSearch,
  isOptional: boolean,
): InitProgress | undefined {
  if (showsNoBackup(own)) return undefined;
  const latest = foundBy(own);
  if (latest === undefined) {
    const open = unfinishedSearch(ctx, own);
    if (open.reason === 'Searching') return open;
    if (isOptional && !MAY_HAVE_BACKUPS.has(failureCode(own))) return undefined;
    const says = `cannot rule out later backups in ${searchedFolder(ctx, own)}: ${open.message}`;
    return offerChoice(open.reason, says);
  }
  if (Date.parse(latest.started ?? '') <= Date.parse(backup.started ?? '')) return undefined;
  const { copy } = own.source;
  const where = copy === undefined ? "the cluster's own folder" : `copy ${copy}`;
  return offerChoice('SourceUnusable', `${where} has ${latest.key}, which is newer than ${backup.key}`);
}

/** The wait while the old cluster has, or may have, made a backup after the one that the user has confirmed. */
function backupAfterChoice(ctx: ReadContext, chosen: FoundBackup, search: StoreSearch): InitProgress | undefined {
  const { key, started = '' } = chosen;
  const latest = foundBy(search);
  if (latest === undefined) {
    const open = unfinishedSearch(ctx, search);
    return open.reason === 'Searching' ? open : undefined;
  }
  if (latest.discarded !== undefined || Date.parse(latest.started ?? '') <= Date.parse(started)) return undefined;
  const says = `the old cluster has made ${latest.key} after the chosen ${key}, and may still run`;
  return { ...offerChoice('SourceInUse', says, confirmation(ctx, chosen, latest)), backup: latest };
}

/** The wait for a source that is in use. Without a latest backup, it may have one from just before a restore. */
function unfinishedSource(ctx: ReadContext, first: StoreSearch): InitProgress {
  const progress = unfinishedSearch(ctx, first);
  return failureCode(first) === 'object-missing' ? { ...progress, choice: progress.choice ?? {} } : progress;
}

/** The wait for a search that runs, or has failed. */
function unfinishedSearch(ctx: ReadContext, search: StoreSearch): InitProgress {
  const { run, problem = search.stuck } = search;
  if (problem !== undefined) return { reason: 'SourceUnusable', message: problem };
  if (run?.outcome === undefined)
    return { reason: 'Searching', message: `looking for the backup in ${searchedFolder(ctx, search)}` };
  const failure = problemOf(run.outcome) ?? { code: 'report-lost', message: 'its report names no backup' };
  const choice = reportedChoice(ctx, search);
  // The hint then ends with the same candidates as text, with commands for a cluster that runs.
  const shown = choice ? { ...failure, hint: undefined } : withStorageHint(failure, storageHint(ctx.spec));
  const store = search.source.copy === undefined ? '' : `copy ${search.source.copy}: `;
  const cause = store + withoutStop(sentence(shown));
  return choice !== undefined || isAboutOneBackup(search, failure.code)
    ? offerChoice('SourceUnusable', cause, choice)
    : { reason: 'SourceUnusable', message: cause + whatSelects(ctx) };
}

/** Failures that do not show that a store is lost or empty. */
const MAY_HAVE_BACKUPS: ReadonlySet<string | undefined> = new Set(['config', 'snapshot-unproven', 'not-a-backup']);

/** Whether another backup of the same store may do. */
function isAboutOneBackup({ run }: StoreSearch, code: string): boolean {
  if (code !== 'config') return MAY_HAVE_BACKUPS.has(code);
  // `config` is also the code of a wrong region or of malformed credentials.
  return run?.outcome?.report?.ambiguous === true;
}

/** A further sentence that names the settings which lead to another store or backup. */
function whatSelects(ctx: ReadContext): string {
  if (ctx.spec.initFrom === undefined && !isChosen(ctx)) return '';
  const { copies = [] } = ctx.spec.backup ?? {};
  const advice = [
    `${isChosen(ctx) ? `the annotation ${choiceAnnotation(ctx.cluster.metadata)}` : 'spec.initFrom.source'} ` +
      'selects the backup',
    ...(copies.length > 0 ? ['its field copy names another store'] : []),
  ];
  return `. ${advice.join('; ')}`;
}

/** Notes that the seal key is missing too, so that a wait names everything that is missing at once. */
function withKeyNote({ spec }: ReadContext, progress: InitProgress, keys: SealKeys): InitProgress {
  // Without a backup, `ifNone: Initialize` needs no saved seal key.
  const hasBackup = (progress.choice?.candidates?.length ?? 0) > 0;
  const isNeeded = keys.state === 'missing' && (hasBackup || spec.initFrom?.ifNone === 'Fail');
  return ['SourceUnusable', 'BackupsFound'].includes(progress.reason) && isNeeded
    ? { ...progress, lacksSealKey: true }
    : progress;
}

/** The state if the source never had a backup. A copy is not used unasked, since it may lack the latest backups. */
function progressOfUnusedSource(
  ctx: ReadContext,
  first: StoreSearch,
  others: readonly StoreSearch[],
  isKeyLoaded: boolean,
): InitProgress {
  const none = `there is no backup in ${searchedFolder(ctx, first)}`;
  const usable = others.filter(foundBy).map((search) => {
    const { copy } = search.source;
    return `${copy === undefined ? 'spec.backup.target' : `copy ${copy}`} has ${foundBy(search)?.key ?? ''}`;
  });
  if (usable.length > 0) {
    const fix =
      '. Correct spec.initFrom.source: name a copy in its field copy, ' +
      "and leave the rest out for the cluster's own folder";
    const message = `${none}, but ${usable.join(', and ')}${ctx.spec.initFrom === undefined ? '' : fix}`;
    return offerChoice('SourceUnusable', message, choiceAmong(ctx, first, others));
  }
  const open = others.find((search) => !showsNoBackup(search));
  if (open !== undefined) {
    const progress = unfinishedSearch(ctx, open);
    return { ...progress, choice: progress.choice && choiceAmong(ctx, first, others) };
  }
  return withoutAnyBackup(ctx, [first, ...others], none, isKeyLoaded);
}

/** The state once no store has shown a backup. */
function withoutAnyBackup(
  ctx: ReadContext,
  searches: readonly StoreSearch[],
  none: string,
  isKeyLoaded: boolean,
): InitProgress {
  const unchecked = searches.flatMap((search) => (isUnused(search) ? [] : searchedFolder(ctx, search))).join(' and ');
  if (unchecked !== '') {
    const message = `the credentials may not list the objects or versions in ${unchecked}, so the cluster starts EMPTY`;
    return { reason: 'StartedEmpty', message, unchecked };
  }
  if (ctx.spec.initFrom === undefined) return { reason: 'StartedEmpty', message: none };
  const check = 'Check the bucket, pathPrefix, and the names of namespace and cluster';
  if (ctx.spec.initFrom.ifNone !== 'Initialize') {
    const message = `${none}. ${check}. For a first installation, set spec.initFrom.ifNone: Initialize`;
    return { reason: 'NoBackup', message };
  }
  if (!isKeyLoaded) return { reason: 'StartedEmpty', message: none };
  // A user who has loaded a saved seal key expects its data, so the location is more likely wrong than new.
  const forget = command('forgetSealKeyWasLoaded', { secret: ctx.names.unsealKey }, ctx.names.namespace);
  const message = `${none}, but a saved seal key was loaded. ${check}. To start empty with that seal key: ${forget}`;
  return { reason: 'NoBackup', message };
}

/** The wait while the backup does not fit the members that the spec describes. `initFrom` forces nothing. */
function misfit(ctx: ReadContext, found: FoundBackup, keys: SealKeys): InitProgress | undefined {
  if (keys.state === 'missing') return missingKey(ctx, found);
  const { operator, names, spec } = ctx;
  const sealKeyIds = keys.state === 'elsewhere' ? undefined : keys.ids;
  const version = versionOf(wantedImage(spec, operator.settings));
  const servers = { product: 'openbao', version, sealType: spec.unseal.type, sealKeyIds } as const;
  const backup = { ...found, version: found.openbaoVersion };
  const fit = fitOf(backup, servers, { isForced: false });
  if (fit.fits) return undefined;
  if (fit.reason === 'NewerVersion') return versionObstacle(ctx, found, version);
  if (fit.reason === 'SealKeyMissing' || fit.reason === 'RootKeyMissing') return wrongKey(names, found, sealKeyIds);
  const { message } = describeMisfit(fit.reason, { backup, servers, force: '' });
  const fix = 'Correct the spec. Or remove spec.initFrom, and restore it with an OpenBaoRestore that has force: true';
  return { reason: 'SourceUnusable', message: `${found.key} ${message}. ${fix}` };
}

function wrongKey(names: ReadContext['names'], backup: FoundBackup, ids: readonly string[] = []): InitProgress {
  const lacking = neededKeys(backup).filter((id) => !ids.includes(id));
  const message =
    `${backup.key} needs seal key ${lacking.join(' and ')}, but Secret ${names.unsealKey} has ${ids.join(' and ')}. ` +
    loadHint(names);
  return { reason: 'WrongSealKey', message };
}

function versionObstacle(
  { spec }: ReadContext,
  { key, openbaoVersion: made = '', earlierVersions }: FoundBackup,
  version = '',
): InitProgress {
  const field = spec.image === undefined ? 'spec.version' : 'spec.image';
  const message = `${key} was made by OpenBao ${made}, but ${field} has ${version}`;
  const earlier = backupForVersion(earlierVersions, version);
  const loses = [LOST_BY_ROLLING_BACK];
  const choice = earlier && {
    candidates: choicesOfWayBack(earlier).map((each) => namedCandidate(each.key, each.about, { loses })),
  };
  return { reason: 'VersionTooOld', message, neededVersion: made, choice };
}

/** The wait while the old cluster may still run. */
function oldClusterRunning(ctx: ReadContext, first: StoreSearch, backup: FoundBackup): InitProgress | undefined {
  const { key } = backup;
  const { source } = first;
  if (!isAfterCreation(ctx, backup) || source.key !== undefined || ctx.spec.network.isolated) return undefined;
  const says =
    `${key} was made after this cluster was created, so the old cluster may still run. ` +
    'Two clusters with the same data revoke and ' +
    `rotate each other's credentials. For a test, set spec.network.isolated. Otherwise shut the old one down first`;
  return offerChoice('SourceInUse', says, choiceAmong(ctx, first, []));
}

function sourceExists(ctx: ReadContext, backup: FoundBackup): InitProgress | undefined {
  const message = whyNotIsolated(ctx, backup);
  return message === undefined ? undefined : { reason: 'SourceInUse', message };
}
