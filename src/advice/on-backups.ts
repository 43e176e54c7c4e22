import { DEFAULT_AUDIENCE } from '../api/audience.ts';
import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import type { Condition } from '../api/condition.ts';
import { backupsWithLostData } from '../api/losses.ts';
import { TOKEN_NOTICE_MS } from '../api/token-end.ts';
import { nameOf } from '../archive/backup-names.ts';
import { type FailureCode, withoutStop } from '../base/failure.ts';
import { shellWord } from '../base/shell.ts';
import { formatTime } from '../base/units.ts';
import { BACKUP_COPIED, copyJobName, type CopyStatus, isFailing } from '../health/copies.ts';
import type { BackupStatus } from '../health/history.ts';
import { BACKUPS_INTACT } from '../health/intact.ts';
import { LIST_BACKUPS } from '../health/losses.ts';
import { isTrue } from '../kube/conditions.ts';
import type { Stored } from '../kube/object.ts';
import { hasEnded } from '../model/restores.ts';
import { shownSpecOf } from '../model/shown-spec.ts';
import { lossOfHold } from '../ways-back/alarm.ts';
import { waysBack } from '../ways-back/choose.ts';
import { secretsFor } from '../ways-back/describe.ts';
import { acceptanceOffer } from './acceptance.ts';
import { type Action, action } from './actions.ts';
import type { Advice } from './advice.ts';
import { actionsToFixLogin, FIX_BY_TOKEN, isFixedByToken, LOGIN_REASONS } from './backup-login.ts';
import { adviceOnCondition } from './by-reason.ts';
import { describeLoss, predecessorChoice } from './decisions.ts';
import { type ExternalServers, externalServersOf, stepsToReplaceData } from './on-external.ts';
import { lacksExecutor } from './on-images.ts';
import { recentRestores } from './on-restores.ts';
import { lackingSealKeys, loadKeyFile } from './on-seal-keys.ts';
import { conditionOf, makesNoBackup, type Subject } from './subject.ts';

/** Advice on backups that cannot be made, fail, or have not begun. */
export function adviceOnRuns(subject: Subject): Advice[] {
  const { spec, members } = subject;
  if (spec.backup === undefined) return [];
  // What keeps backups from being made is also why the last one failed.
  const unready = conditionOf(subject, 'BackupReady', 'False');
  if (unready) return adviceOnUnready(unready, subject).map((advice) => unlessRestoring(advice, subject));
  const health = conditionOf(subject, 'BackupHealthy');
  if (health === undefined || health.reason === 'SealKeyMissing') return [];
  if (health.reason !== 'NoBackupYet') return health.status === 'False' ? adviceOnCondition(health, subject) : [];
  // A first backup would fail without a leader. The advice on a predecessor has a backup as one of its choices.
  const hasLeader =
    members.length === 0 ? conditionOf(subject, 'Ready', 'True') !== undefined : members.some(({ active }) => active);
  const isUndecided = conditionOf(subject, 'PredecessorBackups', 'True') !== undefined;
  return hasLeader && !isUndecided && !makesNoBackup(subject) ? adviceOnCondition(health, subject) : [];
}

/** Keeps a person from setting up the login of backups in data that a restore is about to replace. */
function unlessRestoring(advice: Advice, subject: Subject): Advice {
  const isAboutLogin = LOGIN_REASONS.some((reason) => conditionOf(subject, 'BackupReady')?.reason === reason);
  return isAboutLogin && subject.spec.external && conditionOf(subject, 'PredecessorBackups', 'True')
    ? { ...advice, says: `Only if you keep the present data, since a restore brings the login back: ${advice.says}` }
    : advice;
}

function adviceOnUnready(unready: Condition<'BackupReady'>, subject: Subject): Advice[] {
  if (LOGIN_REASONS.includes(unready.reason)) return [adviceOnLogin(unready, subject)];
  // The advice on images has that cause.
  if (unready.reason === 'PodStuck' && lacksExecutor(subject.status.pinnedImages)) return [];
  return adviceOnCondition(unready, subject);
}

/**
 * Advice on a login of backups that does not work. The actions come from the spec, and never from the message, which
 * may quote a server.
 */
function adviceOnLogin({ reason, message }: Condition<'BackupReady'>, { names, spec, status }: Subject): Advice {
  const { loginAudience, loginProblem, loginPath } = status.backup ?? {};
  const endsWithCommands = reason === 'LoginRefused' || reason === 'PolicyMissing';
  // The operator reports the audience only if it knows the fix.
  if (endsWithCommands && loginAudience === undefined) return { says: message, actions: [] };
  const backup = { ...spec.backup, certAuthRole: spec.external?.certAuthRole };
  const input = { names, backup, checkedAt: loginPath, audience: loginAudience ?? DEFAULT_AUDIENCE };
  const actions = actionsToFixLogin(reason, input);
  const says = loginProblem ?? (isFixedByToken(reason, input) ? `${message}. ${FIX_BY_TOKEN}` : message);
  return spec.external ? { says, actions } : { says, actions, login: action('logIn', { cluster: names.cluster }) };
}

/** Failures after which a store may not come back. */
const STORE_LOST: ReadonlySet<string | undefined> = new Set<FailureCode>(['store-unreachable', 'bucket-missing']);

/** Adds to the advice on failing backups what to do if the store is gone for good. */
export function withLostStore(advice: Advice, { names: { cluster }, spec, status }: Subject): Advice {
  const { targetFailure, lastFailure, consecutiveFailures = 0 } = status.backup ?? {};
  const failure = targetFailure ?? (consecutiveFailures > 0 ? lastFailure : undefined);
  if (!STORE_LOST.has(failure?.code)) return advice;
  const copies = spec.backup?.copies?.map(({ name }) => name) ?? [];
  const flags = copies.map((copy) => `--copy=${shellWord(copy)}`).join(' or ');
  const restore = copies.length === 0 ? '' : ` Only if the data is lost too, use restore ${flags}.`;
  return {
    ...advice,
    says:
      `${withoutStop(advice.says)}. ` +
      `If the store is gone for good, give spec.backup.target another bucket.${restore}`,
    actions: [...advice.actions, ...copies.map((copy) => action('listBackups', { cluster, copy }))],
  };
}

/** Advice on backups of an earlier cluster with the same name. */
export function adviceOnPredecessor(subject: Subject): Advice[] {
  const choice = predecessorChoice(
    subject.status.backup ?? {},
    subject.names.cluster,
    externalServersOf(subject.cluster),
  );
  if (choice === undefined || conditionOf(subject, 'PredecessorBackups', 'True') === undefined) return [];
  // A restore and a backup both wait for the end of such a stall.
  if (makesNoBackup(subject)) return [];
  // The choice is made, and that restore says what is left to do.
  if (subject.spec.external && recentRestores(subject).some((restore) => !hasEnded(restore))) return [];
  const lacking = lackingSealKeys(subject);
  if (lacking === undefined) return [{ ...choice, says: `${choice.says}${choice.givenUp ? '.' : ':'}` }];
  const says =
    `${choice.says}. Backups need the seal key ${lacking}, which this cluster does not have: ` +
    'load its file before a restore.';
  return [{ ...choice, says, actions: [loadKeyFile(subject), ...choice.actions] }];
}

/** Advice on held retention. */
export function adviceOnRetention(subject: Subject): Advice[] {
  const held = conditionOf(subject, 'RetentionHeld', 'True');
  if (held === undefined) return [];
  const status = subject.status.backup ?? {};
  return status.retentionHeld
    ? adviceOnHold(status, subject.names.cluster, externalServersOf(subject.cluster))
    : [{ says: held.message, actions: [] }];
}

/**
 * Advice on `retentionHeld`, if there is one. The actions that recover the data come before the one that accepts its
 * loss.
 */
export function adviceOnHold(status: BackupStatus, cluster: string, servers?: ExternalServers): Advice[] {
  if (status.retentionHeld === undefined) return [];
  const { reason, message, backup, lastGood } = status.retentionHeld;
  if (reason === 'SnapshotsMissing') {
    const fix =
      'Find out what deletes them, such as a lifecycle rule. Run the last command if they are no longer needed.';
    return [{ says: `Backups are missing: ${message}. ${fix}`, ...acceptanceOffer(status, { cluster, backup }) }];
  }
  const withData = backupsWithLostData(status.retentionHeld);
  const isExternal = servers !== undefined;
  // No one backup is right for several losses. Without a name, restore lists all with what each loses.
  const source = withData.length > 1 ? {} : lastGood === undefined ? { before: 'TIME' } : { backup: lastGood };
  const steps = servers && reason === 'OtherCluster' ? stepsToReplaceData(servers, cluster, source.backup) : undefined;
  const actions = waysBack(lossOfHold({ reason }), { isExternal }).flatMap((way) => {
    if (way.command === 'restore')
      return steps?.actions ?? action('restore', { cluster, ...source, ...secretsFor(way) });
    // The offer to accept compares the backups of the losses, unless a cut report has left them out.
    const backups = lastGood === undefined || withData.length > 0 ? [] : [nameOf(lastGood, backup), nameOf(backup)];
    return backups.length === 0 ? [] : action('compare', { cluster, backups });
  });
  const login = isExternal ? ', and needs BAO_ADDR and a token that may take snapshots' : '';
  const says =
    `Retention is held: ${message}. The command compare shows the paths and how each comes back${login}. ` +
    'Run the last command only if the present data is right: it lets retention delete the old data.';
  return [{ says, ...steps, ...acceptanceOffer(status, { cluster, backup }, actions) }];
}

/**
 * A hint for each hold that was open when the target changed. Nothing is deleted there, unless a person takes the place
 * for unneeded.
 */
export function hintOnEarlierHolds({ names: { cluster }, status }: Subject): Advice[] {
  const { earlierTargets = [], copies } = status.backup ?? {};
  return earlierTargets.flatMap(({ target, retentionHeld }) => {
    if (retentionHeld === undefined) return [];
    const { message, backup, lastGood = 'a backup before the loss' } = retentionHeld;
    const says =
      `Retention was held in the earlier target ${target}, and its backup has not been accepted: ${message}. ` +
      'Keep that place and its seal keys. ' +
      `To recover data from ${lastGood}, set spec.backup.target back. ` +
      'Run the command only if the present data is right.';
    // The commands that compare backups would look in the present target.
    const { givenUp } = acceptanceOffer({ retentionHeld, copies }, { cluster, backup });
    return { says, givenUp, actions: [action('acceptBackup', { cluster, backup })] };
  });
}

/** A hint if the token of backups expires soon. Only a backup shows that, so its Secret may have a new one already. */
export function hintOnToken({ names: { cluster }, spec, status, now }: Subject): Advice[] {
  const { tokenEnd, nextRun = '' } = status.backup ?? {};
  const secret = spec.backup?.tokenSecretRef?.name;
  if (tokenEnd === undefined || secret === undefined) return [];
  const end = Date.parse(tokenEnd.time);
  const isBeforeRun = end < Date.parse(nextRun);
  // Each scheduled backup renews a periodic token.
  const isRenewed = tokenEnd.periodic === true && nextRun !== '';
  if (!isBeforeRun && (isRenewed || end - now.getTime() > TOKEN_NOTICE_MS)) return [];
  const when =
    `${end < now.getTime() ? 'has expired' : 'expires'} at ` +
    `${formatTime(new Date(end))}${isBeforeRun ? ', before the next one' : ''}`;
  const backUp = action('backUp', { cluster });
  if (tokenEnd.periodic === true && end > now.getTime())
    return [
      {
        says: `The token of the last backup ${when}. Each backup renews it, so back up more often than its period:`,
        actions: [backUp],
      },
    ];
  const says =
    `The token of the last backup ${when}. ` +
    `Create one that each backup renews, put it into the Secret ${secret} as token, and back up:`;
  return [{ says, actions: [action('createBackupToken', {}), backUp] }];
}

/** Advice for the time between a listing that `doctor` has requested and its result in the status. */
export function adviceOnListing({ cluster, names, spec, status }: Subject): Advice[] {
  const requested = Date.parse(cluster.metadata.annotations?.[LIST_BACKUPS] ?? '');
  const { listedTime, count, targetFailure } = status.backup ?? {};
  // Without a count, the status claims nothing about the bucket. A listing that has failed is reported by BackupReady.
  if (spec.backup === undefined || count === undefined || targetFailure !== undefined) return [];
  if (Number.isNaN(requested) || Date.parse(listedTime ?? '') >= requested) return [];
  const says = 'The bucket has other backups than this status shows. The operator has not listed it again yet.';
  return [{ says, actions: [action('doctor', { cluster: names.cluster })] }];
}

/** Advice on backups that have recently vanished or were overwritten. */
export function adviceOnLoss(subject: Subject): Advice[] {
  const condition = conditionOf(subject, BACKUPS_INTACT, 'False');
  if (condition === undefined) return [];
  const { cluster } = subject.names;
  const { lastLoss, lastSuccess } = subject.status.backup ?? {};
  const { time = '', asOf } = lastLoss ?? {};
  const isBackedUp = Date.parse(lastSuccess?.time ?? '') > Date.parse(time);
  const what = lastLoss === undefined ? condition.message : describeLoss(lastLoss);
  // A restore is not among the actions: it would discard the newer data of a cluster that serves.
  return [
    {
      says: asOf === undefined ? what : `${what} with restore --as-of=${shellWord(asOf)}`,
      actions: [...(isBackedUp ? [] : [action('backUp', { cluster })]), action('listBackups', { cluster, asOf })],
    },
  ];
}

/** Advice on rehearsals that fail, unless other advice has their cause. */
export function adviceOnRehearsals(subject: Subject): Advice[] {
  const restorable = conditionOf(subject, 'BackupRestorable', 'False');
  if (restorable?.reason === 'SealKeyMissing' || restorable?.reason === 'SealKeyNotSaved') return [];
  if (conditionOf(subject, 'BackupHealthy')?.reason === 'BackupMissing') return [];
  return adviceOnCondition(restorable, subject).map(({ says, actions }) => ({
    says: `Backups may not be restorable: ${says}`,
    actions,
  }));
}

/** Advice for each copy that needs attention. */
export function adviceOnCopies(subject: Subject): Advice[] {
  const copied = conditionOf(subject, BACKUP_COPIED);
  if (copied?.reason === 'Refused') return adviceOnCondition(copied, subject);
  const status = subject.status.backup ?? {};
  const { cluster } = subject.names;
  return (status.copies ?? [])
    .filter(({ reason }) => isFailing(reason))
    .map((copy) => {
      const says = `The copy ${copy.name} needs attention: ${copy.message}`;
      const { backup } = (copy.reason === 'CopyRetentionHeld' && copy.retentionHeld) || {};
      return backup === undefined
        ? { says, actions: actionsForCopy(copy, cluster) }
        : { says, ...acceptanceOffer(status, { cluster, backup }) };
    });
}

function actionsForCopy({ name, reason }: CopyStatus, cluster: string): Action[] {
  const job = copyJobName(cluster, name);
  if (reason === 'PodStuck' || reason === 'CopyBehind') return [action('describe', { kind: 'job', name: job })];
  // Deleting the Job starts the next run.
  const log = action('showJobLog', { job });
  const runAgain = action('deleteJob', { job });
  if (reason === 'CopyFailed') return [log, runAgain];
  if (reason === 'BackupSkipped') return [log, action('backUp', { cluster }), runAgain];
  return [action('edit', { kind: 'openbaocluster', name: cluster })];
}

/**
 * What is left to do after a whole engine was recovered. One that was enabled again has a new UUID, so backups still
 * miss the old one. With `keepLostFor` that needs nobody.
 * @param isNew whether this recovery has enabled the engine
 */
export function adviceAfterRecovery(
  cluster: Pick<Stored<OpenBaoCluster>, 'metadata' | 'status' | 'spec'>,
  isNew: boolean,
): Advice[] {
  if (shownSpecOf(cluster).backup?.retention?.keepLostFor !== undefined) return [];
  const { name } = cluster.metadata;
  const status = cluster.status?.backup ?? {};
  const { reason, backup } = status.retentionHeld ?? {};
  const isHeld = reason !== 'SnapshotsMissing' && isTrue(cluster.status?.conditions, 'RetentionHeld');
  if (backup !== undefined && isHeld) {
    const says =
      'Retention is still held, and an engine that was enabled again does not end that: it has a new UUID. ' +
      'Once you have recovered all that you need, run the last command.';
    return [{ says, ...acceptanceOffer(status, { cluster: name, backup }) }];
  }
  const says =
    'The engine has a new UUID, so the next backup will report the old one as gone, ' +
    'unless you have accepted that already. ' +
    'Once you have recovered all that you need, back up. Then status shows the command that accepts the loss:';
  return isNew ? [{ says, actions: [action('backUp', { cluster: name }), action('status', { cluster: name })] }] : [];
}
