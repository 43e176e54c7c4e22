import type { OlderBackup } from '../../api/recovered.ts';
import type { FolderSecret, RecoveredFolder } from '../../api/recovered-folder.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { Failure } from '../../base/failure.ts';
import { inFolder } from '../common/paths.ts';
import { isSameMount } from '../live/mounts.ts';
import type { LiveSession } from '../live/permissions.ts';
import { planTuning, type TuningPlan } from '../live/tuning.ts';
import type { Destination } from './destination.ts';
import { type EngineAction, planEngine } from './engine.ts';
import type { FolderAccess } from './folder-access.ts';
import { type CurrentSecret, readValues } from './live-secret.ts';
import { type MetadataGap, type MetadataTarget, readMetadataGap } from './metadata.ts';
import { hasSettings, isSameTime, isSameValues } from './settings.ts';

/**
 * How a secret of the backup compares with the live one.
 * - `missing`: the live server has no version of it.
 * - `deleted`: the version in the backup was deleted or destroyed.
 * - `expired`: that version has expired since, by `delete_version_after`.
 * - `withoutMetadata`, `otherMetadata`: it has the same values, but see {@link MetadataGap}.
 * - `changed`: it has other values.
 * - `changedThenDeleted`: another version, or one of an unrelated secret, was deleted or destroyed. A write could push
 *   later values out of `max_versions`.
 * - `damaged`: the live server fails to read it.
 * - `forbidden`: the token may not read it, or may not make the write that it needs.
 */
export type SecretState =
  | 'missing'
  | 'deleted'
  | 'expired'
  | 'same'
  | MetadataGap['state']
  | 'changed'
  | 'changedThenDeleted'
  | 'damaged'
  | 'forbidden';

const WRITTEN: ReadonlySet<string> = new Set<SecretState>(['missing', 'deleted', 'expired', 'withoutMetadata']);
/** The states that are written only with `--overwrite`. */
export const OVERWRITTEN: ReadonlySet<string> = new Set<SecretState>([
  'otherMetadata',
  'changed',
  'changedThenDeleted',
  'damaged',
]);

/** One secret in a {@link FolderPlan}. */
export interface PlannedSecret {
  readonly secret: FolderSecret;
  readonly state: SecretState;
  /** What the live server has; a write depends on it. */
  readonly current: CurrentSecret;
  /** Set if only its metadata differs. */
  readonly gap?: MetadataGap | undefined;
  readonly willWrite: boolean;
  /** Whether it will be written, and the token may not write its metadata or the engine has none. */
  readonly losesMetadata: boolean;
}

/** The missing secrets that the chosen backup cannot bring back. */
export interface UnrecoverableSecrets {
  /** Older backups, each with the secrets that only it can bring back. */
  readonly older: readonly OlderBackup[];
  /** The chosen backup or a newer one has their latest values, but only as deleted. */
  readonly onlyDeleted: readonly string[];
  /** Only an older backup has their latest values, as deleted. */
  readonly olderDeleted: readonly string[];
  /** Older backups, each with the secrets that were created again after it, with other values. */
  readonly recreated: readonly OlderBackup[];
}

/** What a recovery of a folder would do. */
export interface FolderPlan extends UnrecoverableSecrets {
  readonly engine: EngineAction;
  /** Set if a whole engine is recovered into one with another tuning. */
  readonly tuning?: TuningPlan | undefined;
  readonly secrets: readonly PlannedSecret[];
}

/** A folder of a backup, and the server that it goes to. */
export interface FolderSession extends LiveSession {
  readonly access: FolderAccess;
  readonly folder: RecoveredFolder;
  readonly destination: Destination;
}

/** Requests that are sent to the live server at the same time. Raft commits concurrent writes together. */
export const LIVE_CONCURRENCY = 16;

/**
 * Compares a folder with the live server. Changes nothing.
 * @throws {Failure} as {@link planEngine}
 */
export async function planFolder(session: FolderSession, overwrite: boolean): Promise<FolderPlan> {
  const { live, permissions, access, folder, destination } = session;
  const engine = await planEngine(live, permissions, { ...destination, settings: folder.settings });
  const names = [
    ...folder.secrets.map(({ name }) => name),
    ...folder.older.flatMap((each) => each.names),
    ...folder.deletedLater,
    ...folder.shortLived,
  ];
  const readable = new Set(names.filter((name) => access.may('read', name)));
  const present = engine === 'enable' ? new Map<string, CurrentSecret>() : await readPresent(session, readable);
  const absent: CurrentSecret = { data: undefined, ...(destination.engine === 2 && { version: 0 }) };
  const gaps = await readMetadataGaps(session, present);
  const secrets = folder.secrets.map((secret) =>
    planSecret({ secret, current: present.get(secret.name) ?? absent, gap: gaps.get(secret.name) }, session, overwrite),
  );
  // A secret that the token may not read is not known to be back.
  const isLost = (name: string): boolean => present.get(name)?.data === undefined;
  const fromBackup = new Set(namesFromBackup({ secrets }));
  const tuning = await planEngineTuning(session, overwrite);
  return { engine, tuning, secrets, ...gapsOf(folder, isLost, (name) => fromBackup.has(name)) };
}

async function planEngineTuning(session: FolderSession, overwrite: boolean): Promise<TuningPlan | undefined> {
  const { name, mountId, settings } = session.folder;
  const { namespace, mount, name: nameThere } = session.destination;
  if (name !== '' || nameThere !== '') return undefined;
  const isInPlace = isSameMount(session.folder, session.destination);
  return planTuning(session, { namespace, mount, mountId, isWhole: true, isInPlace }, settings.enable, overwrite);
}

function planSecret(
  found: Pick<PlannedSecret, 'secret' | 'current' | 'gap'>,
  { access: { may, mayOnMetadata }, destination }: FolderSession,
  overwrite: boolean,
): PlannedSecret {
  const { secret, current, gap } = found;
  const { name } = secret;
  const isWanted = (state: SecretState): boolean => WRITTEN.has(state) || (overwrite && OVERWRITTEN.has(state));
  const unwritten = { ...found, willWrite: false, losesMetadata: false };
  if (!may('read', name)) return { ...unwritten, state: 'forbidden' };
  if (gap !== undefined)
    return {
      ...unwritten,
      state: gap.state,
      willWrite: isWanted(gap.state) && mayOnMetadata('update', name),
    };
  const state = stateOf(destination, secret, current);
  if (!isWanted(state)) return { ...unwritten, state };
  if (!may(state === 'missing' ? 'create' : 'update', name)) return { ...unwritten, state: 'forbidden' };
  const mayCreate = (['read', 'create'] as const).every((capability) => mayOnMetadata(capability, name));
  const losesMetadata = destination.engine === 1 ? hasSettings(secret.metadata) : needsMetadata(found) && !mayCreate;
  return { ...found, state, willWrite: true, losesMetadata };
}

/** Whether a secret has metadata, and the live server has nothing of it. */
export function needsMetadata({ secret, current }: Pick<PlannedSecret, 'secret' | 'current'>): boolean {
  return current.version === 0 && hasSettings(secret.metadata);
}

/** The secrets in a state that a plan does not write. */
export function leftAs({ secrets }: Pick<FolderPlan, 'secrets'>, wanted: SecretState): PlannedSecret[] {
  return secrets.filter(({ state, willWrite }) => state === wanted && !willWrite);
}

/** The names of some secrets of a plan. */
export function secretNames(secrets: readonly PlannedSecret[]): string[] {
  return secrets.map(({ secret }) => secret.name);
}

/** The secrets that have the values of the backup once a plan is carried out. */
export function namesFromBackup({ secrets }: Pick<FolderPlan, 'secrets'>): string[] {
  return secretNames(secrets.filter(({ state, gap, willWrite }) => willWrite || state === 'same' || gap !== undefined));
}

/** Where a secret of a folder goes, with what the backup has of it. */
export function secretDestination(folder: Destination, { name, created, metadata }: FolderSecret): MetadataTarget {
  return { ...folder, ...inFolder(folder, name), path: folder.path + name, created, metadata };
}

async function readMetadataGaps(
  { live, access, folder, destination }: FolderSession,
  present: ReadonlyMap<string, CurrentSecret>,
): Promise<Map<string, MetadataGap | undefined>> {
  const same = folder.secrets.filter(
    ({ name, data }) =>
      access.mayOnMetadata('read', name) && isSameValues(destination.engine, present.get(name)?.data, data),
  );
  const gaps = new Map<string, MetadataGap | undefined>();
  const read = async (secret: FolderSecret): Promise<void> => {
    const gap = await readMetadataGap(live, secretDestination(destination, secret)).catch((error: unknown) => {
      throw withoutHiddenName(access, secret.name, error);
    });
    gaps.set(secret.name, gap);
  };
  await forEachConcurrently(same, read, LIVE_CONCURRENCY);
  return gaps;
}

/** The secrets among these that the live server lacks, or that the token may not read. */
export async function findLost(session: FolderSession, names: readonly string[]): Promise<string[]> {
  const present = await readPresent(session, new Set(names.filter((name) => session.access.may('read', name))));
  return names.filter((name) => present.get(name)?.data === undefined);
}

/**
 * What the search has found beyond the secrets of the chosen backup, as far as it is lost.
 * @param isFromBackup whether the user gets the values that the chosen backup has of a secret
 */
export function gapsOf(
  folder: RecoveredFolder,
  isLost: (name: string) => boolean,
  isFromBackup = isLost,
): UnrecoverableSecrets {
  const { deleted, deletedLater, shortLived } = folder;
  const listed = new Set([...deleted, ...deletedLater]);
  const lost = [...new Set([...deletedLater, ...shortLived])].filter(isLost);
  return {
    older: olderWith(folder.older, isLost),
    recreated: olderWith(folder.recreated, isFromBackup),
    onlyDeleted: lost.filter((name) => listed.has(name)),
    olderDeleted: lost.filter((name) => !listed.has(name)),
  };
}

/** The older backups with some names. Each name counts for the newest backup that has it. */
function olderWith(older: readonly OlderBackup[], isWanted: (name: string) => boolean): OlderBackup[] {
  const seen = new Set<string>();
  return older
    .toSorted((one, other) => other.made.localeCompare(one.made))
    .map((each) => ({
      ...each,
      names: each.names.filter((name) => isWanted(name) && !seen.has(name) && seen.add(name)),
    }))
    .filter(({ names }) => names.length > 0);
}

const IF_UNREADABLE = { damaged: 'damaged', 'error-key': 'changed' } as const;

function stateOf({ engine, isUnrelated }: Destination, secret: FolderSecret, current: CurrentSecret): SecretState {
  if (current.data !== undefined) return isSameValues(engine, current.data, secret.data) ? 'same' : 'changed';
  if (current.unreadable !== undefined) return IF_UNREADABLE[current.unreadable];
  if (!current.version) return 'missing';
  return isUnrelated ? 'changedThenDeleted' : stateOfDeleted(secret, current);
}

function stateOfDeleted({ version, time, expires }: FolderSecret, current: CurrentSecret): SecretState {
  if (current.version !== version || !isSameTime(current.time, time)) return 'changedThenDeleted';
  return expires !== undefined && isSameTime(current.deletionTime, expires) && !current.isDestroyed
    ? 'expired'
    : 'deleted';
}

/** Reads the live secrets with these names. A listing would prove nothing: a policy can cut or filter it. */
async function readPresent(session: FolderSession, names: ReadonlySet<string>): Promise<Map<string, CurrentSecret>> {
  const { live, access, destination } = session;

  const present = new Map<string, CurrentSecret>();
  const read = async (name: string): Promise<void> => {
    const current = await readValues(live, inFolder(destination, name)).catch((error: unknown) => {
      throw withoutHiddenName(access, name, error);
    });
    present.set(name, current);
  };
  await forEachConcurrently(names, read, LIVE_CONCURRENCY);
  return present;
}

/**
 * Replaces the failure for a secret whose name the token may not see, since the failures of requests name their paths.
 */
export function withoutHiddenName(access: FolderAccess, name: string, error: unknown): unknown {
  if (access.maySee(name) || !(error instanceof Failure) || error.code === 'interrupted') return error;
  const { code, reason, httpStatus } = error;
  return new Failure(code, 'the request for a secret failed whose name your token may not list', {
    reason,
    httpStatus,
  });
}
