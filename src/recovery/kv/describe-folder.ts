import type { OlderBackup } from '../../api/recovered.ts';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import { shellWord } from '../../base/shell.ts';
import { countSecrets, leadingNames, type MaySee } from '../common/names.ts';
import { whyFileOnly, whyUnaddressable } from '../common/odd-names.ts';
import { describeUnread, warningsAboutBackup } from '../common/other-backups.ts';
import type { ServerIdentity } from '../live/identity.ts';
import { isSameMount } from '../live/mounts.ts';
import { describeTuningPlan } from '../live/tuning.ts';
import type { Destination } from './destination.ts';
import type { EngineAction } from './engine.ts';
import {
  type FolderPlan,
  type FolderSession,
  OVERWRITTEN,
  type PlannedSecret,
  type SecretState,
  type UnrecoverableSecrets,
} from './folder-plan.ts';

function row(label: string, names: readonly string[], maySee: MaySee): string[] {
  return names.length === 0 ? [] : [`  ${names.length} ${label}${leadingNames(names, maySee)}`];
}

/** What a backup has in a folder, without values. */
export function describeFolder(folder: RecoveredFolder, maySee: MaySee): string {
  const { path, backup, made, secrets, deleted, hasNamesake } = folder;
  return [
    `${path} in ${backup}, made ${made}`,
    `  ${countSecrets(secrets.length)} in KV version ${folder.engine}`,
    ...row('already deleted in the backup, not recovered', deleted, maySee),
    ...row(
      'created and deleted since the backup, not recovered (try each without --recursive)',
      folder.deletedLater,
      maySee,
    ),
    ...unreadableByReason(folder).flatMap(({ names, reason, isInFile }) =>
      row(isInFile ? `only for --file (${reason})` : `unreadable (${reason}), not recovered`, names, maySee),
    ),
    ...(hasNamesake && maySee('')
      ? [`  the secret ${path.slice(0, -1)} is not in this folder: recover it without --recursive`]
      : []),
  ].join('\n');
}

/** The entries of a folder that cannot go back to a server, with the reason, and whether a file can have them. */
export function unreadableByReason({
  engine,
  unreadable,
  fileOnly,
}: RecoveredFolder): { readonly reason: string; readonly isInFile: boolean; readonly names: string[] }[] {
  // Version 1 has all the reasons. It can be that of the backup, or that of the destination.
  const known = new Map(fileOnly.map(({ name, data }) => [name, whyFileOnly(1, name, data)]));
  // A sandbox does not tell these two apart.
  const damage = engine === 1 ? 'damaged in the backup, or its only key is "error"' : 'damaged in the backup';
  return [true, false].flatMap((isInFile) => {
    const names = unreadable.filter((name) => known.has(name) === isInFile);
    const groups = Map.groupBy(names, (name) => known.get(name) ?? whyUnaddressable(name) ?? damage);
    return [...groups].map(([reason, group]) => ({ reason, isInFile, names: group }));
  });
}

const STATES: Readonly<Record<SecretState, string>> = {
  missing: 'missing',
  deleted: 'deleted',
  expired: 'expired since',
  same: 'the same',
  withoutMetadata: 'the same, but without metadata',
  otherMetadata: 'the same, but with other metadata',
  changed: 'changed since',
  changedThenDeleted: 'changed since, then deleted',
  damaged: 'damaged in the running OpenBao',
  forbidden: 'not permitted',
};

/** The words for the states at an unrelated destination, where nothing has happened "since". */
const UNRELATED_STATES: typeof STATES = {
  ...STATES,
  changed: 'with other values there',
  changedThenDeleted: 'with a deleted secret there',
};

/** The lines of a plan: what the live server has, and what would be written. */
export function describeFolderPlan(
  { folder, destination, access: { maySee } }: FolderSession,
  plan: FolderPlan,
): string[] {
  const namesOf = (isWanted: (secret: PlannedSecret) => boolean): string[] =>
    plan.secrets.filter(isWanted).map(({ secret }) => secret.name);
  const rows = Object.entries(destination.isUnrelated ? UNRELATED_STATES : STATES).flatMap(([state, label]) => {
    const effect = OVERWRITTEN.has(state) ? 'overwritten' : 'written';
    return [
      ...row(
        `${label}, to be ${effect}`,
        namesOf((each) => each.state === state && each.willWrite),
        maySee,
      ),
      ...row(
        label,
        namesOf((each) => each.state === state && !each.willWrite),
        maySee,
      ),
    ];
  });
  return [
    ...describeEngine(folder, destination, plan.engine),
    ...describeTuningPlan(plan.tuning),
    ...rows,
    ...row(
      `to be written ${describeLostMetadata(destination, plan.secrets)}`,
      namesOf(({ losesMetadata }) => losesMetadata),
      maySee,
    ),
  ];
}

/** Why the metadata of some of these secrets is not written. */
export function describeLostMetadata({ engine }: Destination, secrets: readonly PlannedSecret[]): string {
  if (engine === 2) return 'without metadata, since your token lacks read and create on metadata/';
  const lost = secrets.filter(({ losesMetadata }) => losesMetadata);
  const settings = new Set(lost.flatMap(({ secret }) => Object.keys(secret.metadata)));
  return `without metadata (${[...settings].join(', ')}), which KV version 1 does not have`;
}

function describeEngine(folder: RecoveredFolder, destination: Destination, action: EngineAction): string[] {
  const { namespace, mount, engine } = destination;
  const isOwn = isSameMount(folder, destination);
  const config = Object.entries(folder.settings.config)
    .map(([name, value]) => `${name}=${String(value)}`)
    .join(', ');
  const text = {
    enable:
      `${isOwn ? 'is gone' : 'does not exist'}, ` +
      `to be enabled as KV version ${engine}${config && ` with ${config}`}`,
    configure: `${isOwn ? 'was enabled again and ' : ''}is empty, to be configured with ${config}`,
    differs:
      `${isOwn ? 'was enabled again, and ' : ''}keeps its configuration. ` +
      `The backup has ${config || 'the defaults'}`,
    keep: undefined,
  }[action];
  return text === undefined ? [] : [`  the secrets engine ${namespace}${mount} ${text}`];
}

/**
 * The closing lines of a recovery. They claim nothing beyond one backup.
 * @param count its secrets that `place` now has with the same values
 */
export function describeEnd(
  { made, secrets, unreadable, unread }: RecoveredFolder,
  place: string,
  count: number,
): string {
  return (
    `${place}: has ${count} of ${countSecrets(secrets.length + unreadable.length)} as in the backup of ${made}.\n` +
    'Secrets removed before that time are not included: --before selects an earlier backup.' +
    (unread.length === 0 ? '' : `\n${describeUnread(unread)}`)
  );
}

/**
 * The backups to recover from, in order. The first one that has a secret decides its value, so those that a restore has
 * discarded come last.
 * @param older the newest first
 * @param replaced key of a pre-restore backup
 */
export function backupFlags(older: readonly OlderBackup[], replaced?: string): string {
  const flags = (keys: readonly string[]): string =>
    [...new Set(keys)].map((key) => `--backup=${shellWord(key)}`).join(', then with ');
  const worthTrying = older.filter(({ isRestoredSearched }) => isRestoredSearched !== true);
  const kept = flags(worthTrying.map(({ backup, rolledBackTo }) => rolledBackTo ?? backup));
  const keys = older.filter(({ rolledBackTo }) => rolledBackTo !== undefined).map(({ backup }) => backup);
  const discarded = flags([...keys, ...(replaced === undefined ? [] : [replaced])].toSorted().toReversed());
  if (discarded === '') return kept;
  if (kept === '')
    return keys.length === 0 ? discarded : `${discarded}, but only if you want data that a restore has discarded`;
  return `${kept}. Only if you want data that a restore has discarded, run it with ${discarded}`;
}

/** Why other backups may have more, or later values. */
export function folderWarnings(
  folder: Pick<RecoveredFolder, 'damaged' | 'moved' | 'rolledBackTo' | 'passedOver' | 'replaced' | 'unchecked'>,
  { older, olderDeleted, recreated }: UnrecoverableSecrets,
  maySee: MaySee,
): string[] {
  const [unchecked] = folder.unchecked;
  return [
    ...warningsAboutBackup(folder),
    ...older.map(
      (each) =>
        `the ${each.rolledBackTo === undefined ? 'older' : 'discarded'} backup of ${each.made} has ` +
        `${countSecrets(each.names.length)} more${leadingNames(each.names, maySee)}. ` +
        `If you need them, run the command again, without --overwrite, with ${backupFlags([each])}`,
    ),
    ...recreated.map(
      (each) =>
        `${countSecrets(each.names.length)} created again, ` +
        `and the older backup of ${each.made} has the earlier values${leadingNames(each.names, maySee)}. ` +
        'If you need those, recover each without --recursive, or the whole folder as it was then with --overwrite, ' +
        `with --backup=${shellWord(each.backup)}`,
    ),
    ...(olderDeleted.length === 0
      ? []
      : [
          `older backups have ${countSecrets(olderDeleted.length)} more, but only as ` +
            `deleted${leadingNames(olderDeleted, maySee)}. If you need them, recover each without --recursive`,
        ]),
    ...(folder.replaced === undefined
      ? []
      : [
          'a restore may have removed secrets of this folder. ' +
            `For those, run the command again, without --overwrite, with --backup=${shellWord(folder.replaced)}`,
        ]),
    ...(unchecked === undefined
      ? []
      : [
          `${folder.unchecked.length} older backups may have more of this folder, and were not read. ` +
            `To try one, add --backup=${shellWord(unchecked)}`,
        ]),
  ];
}

/** Names the server, and what `--to` means there. */
export function describeServer(
  { description }: ServerIdentity,
  { isNamed, path, namespace, engine }: Destination,
): string {
  if (!isNamed) return description;
  return (
    `${description}\nDestination: ${path}, ` +
    `in KV version ${engine}${namespace && `, in the namespace ${namespace}`}`
  );
}
