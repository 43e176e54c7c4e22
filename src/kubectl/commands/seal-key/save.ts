import type { Command } from 'commander';
import { commandForUser } from '../../../advice/actions.ts';
import { digestOf } from '../../../base/digest.ts';
import type { HelpText } from '../../../base/help.ts';
import { wrap } from '../../../base/layout.ts';
import { writeNewFile } from '../../../base/new-file.ts';
import { warning, words } from '../../../base/words.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { formatSealKeyFile, idsIn, type KeyEntries, keysInData, lacking } from '../../../seal-keys/key-file.ts';
import { nextKeyName } from '../../../seal-keys/rotation.ts';
import { SAVED, unsavedKeys } from '../../../seal-keys/saved.ts';
import {
  configuredIds,
  keysOfBackups,
  keysOfSecret,
  keysToSave,
  previousEntry,
  type SealKeyState,
} from '../../../seal-keys/state.ts';
import type { Access, ReadOnlyClient } from '../../connection/access.ts';
import { findCluster, listClustersIfKnown, severalClusters } from '../../state/find-cluster.ts';
import { readSecretIfAllowed } from '../../state/if-allowed.ts';
import { listKeptKeys } from '../../state/kept-keys.ts';
import { clusterCommand, type Context } from '../context.ts';
import { type KeyOwner, keysOfMember, memberKeyReader, type ReadMemberKeys, readSealKeyState } from './read.ts';
import { leaveToResync, notifyOperator, recordSaved } from './secret.ts';

const HELP: HelpText = {
  details:
    'Takes the keys from their Secret, or from a running member if that is gone or wrong. ' +
    'The file is a manifest of the Secret. Keep it outside of Kubernetes, and apart from the backups.',
  examples: [{ comment: 'Save the seal key', command: 'kubectl openbao seal-key save --file bao-seal-key.yaml' }],
};

/** `kubectl openbao seal-key save`. */
export function sealKeySaveCommand({ connect, output, log, signal }: Context): Command {
  return clusterCommand('save', 'write all seal keys to a new file', HELP)
    .requiredOption('--file <path>', 'the file to create; an existing one is never overwritten')
    .action(async (name: string | undefined, { file }: { readonly file: string }) => {
      const access = await connect('read');
      const readMember = memberKeyReader(access, signal);
      const state = await readSealKeyState(access, await findKeyOwner(access, name), readMember);
      const { summary, ...saved } = await saveSealKeys(access, state, readMember, file);
      const warnings = [...saved.warnings, ...(await tellCluster(access, state, saved.keyIds))];
      for (const line of warnings) log(warning(line));
      output({ ...saved, warnings }, () => wrap(summary, 0));
    });
}

/** The cluster, or else the one whose Secret has outlasted it, as in a namespace that is being deleted. */
async function findKeyOwner(access: Access, name: string | undefined): Promise<KeyOwner> {
  const isMeant = (each: string): boolean => name === undefined || each === name;
  const hasCluster = (await listClustersIfKnown(access)).some(({ metadata }) => isMeant(metadata.name));
  const kept = hasCluster ? [] : (await listKeptKeys(access)).map(({ cluster }) => cluster).filter(isMeant);
  if (kept.length > 1) throw severalClusters(access.namespace, kept);
  if (kept[0] !== undefined) return { name: kept[0], cluster: undefined };
  const cluster = await findCluster(access, name);
  return { name: cluster.metadata.name, cluster };
}

/** Ends the alarm and the finalizer of the saved keys. @returns warnings */
async function tellCluster(
  { client }: Access,
  { names, cluster }: SealKeyState,
  ids: readonly string[],
): Promise<string[]> {
  try {
    const before = await recordSaved(client, names, ids);
    if (before === undefined || unsavedKeys(before).length === 0 || cluster === undefined) return [];
    await notifyOperator({ client }, cluster, SAVED).catch(leaveToResync);
    const goes = `Secret ${names.unsealKey} was deleted, and stayed only until now. Put it back with seal-key load`;
    return before.metadata.deletionTimestamp === undefined ? [] : [goes];
  } catch (error) {
    if (!isRefusal(error, 'Forbidden')) throw error;
    return [`you may not change Secret ${names.unsealKey}, so the cluster does not learn that its key is saved`];
  }
}

/** The result of {@link saveSealKeys}. It has no key. */
export interface SavedKeys {
  readonly file: string;
  readonly source: string;
  /** The IDs of the saved keys, the current key first. */
  readonly keyIds: readonly string[];
  /** Whether it is known that the data needs these keys. */
  readonly verified: boolean;
  readonly warnings: readonly string[];
  readonly summary: string;
}

/**
 * Writes the key file of a cluster.
 * @throws {Failure} `config` if the file exists, or the keys that the data needs cannot be found
 */
export async function saveSealKeys(
  { client }: Pick<Access<ReadOnlyClient>, 'client'>,
  state: SealKeyState,
  readMember: ReadMemberKeys,
  file: string,
): Promise<SavedKeys> {
  const { names, secret, needed, hasData } = state;
  const hint = hasData
    ? 'No file was written. Restart no member, and keep every earlier copy of the key.'
    : words`The cluster has no key yet: see ${commandForUser('status', { cluster: names.cluster })}`;
  const { keys: found, source } = keysOfSecret(state) ?? (await keysOfMember(state, readMember, hint));
  const next = await readSecretIfAllowed(client, { namespace: names.namespace, name: nextKeyName(names) });
  const keys = keysToSave(state, found, keysInData(next?.data));
  writeNewFile(file, formatSealKeyFile(names.unsealKey, keys));
  const warnings = [
    ...warningsOn(state, keys),
    ...(secret !== undefined && keysOfSecret(state) === undefined
      ? [`Secret ${names.unsealKey} is gone or wrong. Restart no member before you have run seal-key load`]
      : []),
    ...(next ? ['the key is being rotated: save it again when that has ended'] : []),
  ];
  return {
    file,
    source,
    keyIds: idsIn(keys),
    verified: needed.length > 0,
    warnings,
    summary:
      `Saved ${describeKeys(keys)} from ${source} in ${file}. ` +
      'Keep this file outside of Kubernetes, and apart from the backups.',
  };
}

function warningsOn(state: SealKeyState, keys: KeyEntries): string[] {
  const { spec, needed, hasData } = state;
  const older = lacking(keysOfBackups(state), keys).filter((id) => !configuredIds(spec).includes(id));
  const isPreviousElsewhere =
    spec?.unseal.config?.previous_key_id !== undefined && !((previousEntry(spec) ?? '') in keys);
  return [
    hasData &&
      needed.length === 0 &&
      `nothing confirms that the data needs the key ${digestOf(keys.key)}: keep earlier files too`,
    older.length > 0 &&
      `backups also need the key ${older.join(' and ')}, which the cluster does not have: keep its file too`,
    isPreviousElsewhere && 'the previous key of spec.unseal.config is not in the Secret: keep a copy of it too',
  ].filter((line) => line !== false);
}

/** `the key 1215f4fd`, or `the key 1215f4fd and 2 others`. */
function describeKeys(keys: KeyEntries): string {
  const others = idsIn(keys).length - 1;
  const more = others === 0 ? '' : ` and ${others} other${others === 1 ? '' : 's'}`;
  return `the key ${digestOf(keys.key)}${more}`;
}
