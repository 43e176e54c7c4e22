import type { Command } from 'commander';
import { action, commandForUser, commandOf } from '../../../advice/actions.ts';
import { reportsMissingKey } from '../../../advice/on-seal-keys.ts';
import { backupListing } from '../../../api/backup-rows.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { digestOf } from '../../../base/digest.ts';
import { Failure } from '../../../base/failure.ts';
import type { HelpText } from '../../../base/help.ts';
import { sleep } from '../../../base/time.ts';
import { warning, words } from '../../../base/words.ts';
import type { Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { idsIn, type KeyEntries, keysInData, lacking, type SealKeyFile } from '../../../seal-keys/key-file.ts';
import { LOADED } from '../../../seal-keys/keys.ts';
import { inKnownEncoding, keysAfterLoad } from '../../../seal-keys/load.ts';
import {
  type FoundSealKeys,
  keysOfSecret,
  managerOf,
  type SealKeyState,
  successorInBackups,
} from '../../../seal-keys/state.ts';
import { type Access } from '../../connection/access.ts';
import { listBackups } from '../../jobs/list.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';
import { listClustersIfKnown } from '../../state/find-cluster.ts';
import { type Context, newCommand } from '../context.ts';
import { describeLoad, type LoadedKeys, loadFailure } from './describe-load.ts';
import {
  type KeyOwner,
  keysOfMember,
  memberKeyReader,
  type ReadMemberKeys,
  readSealKeyFile,
  readSealKeyState,
} from './read.ts';
import { leaveToResync, notifyOperator, storeForMembers, storeSealKeys } from './secret.ts';

/** The flags of `seal-key load`. `--cluster` is taken: it is a global flag of kubectl. */
interface LoadFlags {
  readonly for?: string;
  readonly add?: boolean;
}

const HELP: HelpText = {
  details:
    'Also works before the OpenBaoCluster exists. ' +
    'Refuses keys that do not open the data, and keeps every key that is in the Secret already.',
  examples: [
    {
      comment: 'The Secret is deleted, and a member still runs',
      command: 'kubectl openbao seal-key load',
    },
    {
      comment: 'Give a saved key to a cluster with another name',
      command: 'kubectl openbao seal-key load bao-seal-key.yaml --for copy',
    },
  ],
};

/** `kubectl openbao seal-key load`. */
export function sealKeyLoadCommand({ connect, output, process, log, signal }: Context): Command {
  return newCommand('load', 'put the seal keys into their Secret, from a file or a running member', HELP)
    .argument('[FILE]', 'the file of seal-key save; without it, the keys are taken from a running member')
    .option('--for <cluster>', 'name of the OpenBaoCluster; default: the name in the file, or the only cluster')
    .option('--add', 'keep the current key, and add those of the file for a restore from another cluster')
    .action(async (path: string | undefined, flags: LoadFlags) => {
      const file = path === undefined ? undefined : { ...readSealKeyFile(path), source: path };
      const access = await connect('change');
      const readMember = memberKeyReader(access, signal);
      const state = await readSealKeyState(access, await findKeyOwner(access, flags.for, file), readMember);
      const loaded = await loadSealKeys(access, state, file ?? readMember, flags.add === true).catch(
        async (error: unknown) => {
          if (file && error instanceof Failure && error.reason === 'KeyLacking')
            await showOlderBackups(access, state, inKnownEncoding(state, file), {
              log,
              signal,
              isTerminal: process.stderr.isTTY,
            });
          throw error;
        },
      );
      for (const line of loaded.warnings) log(warning(line));
      output(loaded, () => describeLoad(loaded, state, access.typed));
      if (state.cluster === undefined || (await untilKeyNoticed(access, state.cluster, signal))) return;
      const status = commandOf(action('status', { cluster: state.names.cluster }), access.typed);
      log(warning(`the status of the cluster still reports a missing seal key: see ${status}`));
    });
}

/**
 * The cluster that a load is for.
 * @throws {Failure} `config` if that is not clear
 */
export async function findKeyOwner(
  access: Pick<Access, 'client' | 'namespace'>,
  given: string | undefined,
  file: Pick<SealKeyFile, 'name'> | undefined,
): Promise<KeyOwner> {
  if (given !== undefined && !/^[a-z]([-a-z0-9]*[a-z0-9])?$/.test(given))
    throw new Failure('config', '--for: is not the name of an OpenBaoCluster');
  const clusters = await listClustersIfKnown(access);
  const names = clusters.map(({ metadata }) => metadata.name);
  const name = given ?? impliedName(names, file?.name?.match(/^(.+)-unseal-key$/)?.[1], access.namespace);
  return { name, cluster: clusters.find(({ metadata }) => metadata.name === name) };
}

function impliedName(names: readonly string[], inFile: string | undefined, namespace: string): string {
  const [only, ...others] = names;
  if (inFile !== undefined && (only === undefined || names.includes(inFile))) return inFile;
  if (inFile === undefined && only !== undefined && others.length === 0) return only;
  const has = `the namespace ${namespace} has ${only === undefined ? 'no OpenBaoCluster' : names.join(', ')}`;
  const message = inFile === undefined ? has : `the file is of the cluster ${inFile}, but ${has}`;
  throw new Failure('config', message, {
    hint: 'Name the cluster that gets the key with --for; it need not exist yet. Or choose another --namespace.',
  });
}

/**
 * Puts keys into the Secret of a cluster, and notifies the operator.
 * @param from the keys of a file, or a reader for those of the members
 * @throws {Failure} `config` if they are not the right ones
 */
export async function loadSealKeys(
  { client }: Pick<Access, 'client'>,
  state: SealKeyState,
  from: FoundSealKeys | ReadMemberKeys,
  onlyAdd = false,
): Promise<LoadedKeys> {
  const { names, secret, cluster, needed } = state;
  if (secret === undefined) {
    throw new Failure('kubernetes-refused', `you may not read Secret ${names.unsealKey}`, {
      hint: `Ask for the role edit in the namespace ${names.namespace}.`,
    });
  }
  if (onlyAdd && typeof from === 'function') throw new Failure('config', '--add: needs a file');
  const withFile = commandForUser('loadSealKey', { cluster: names.cluster, fromFile: true });
  const hint = words`Name your copy of the key: ${withFile}`;
  const found =
    typeof from === 'function'
      ? (keysOfSecret(state) ?? (await keysOfMember(state, from, hint)))
      : inKnownEncoding(state, from);
  const { keys, isChanged } = await storeFound(client, state, found, { onlyAdd, isFile: typeof from !== 'function' });
  if (cluster !== undefined) await notifyOperator({ client }, cluster, LOADED).catch(leaveToResync);
  return {
    secret: names.unsealKey,
    source: found.source,
    changed: isChanged,
    keyIds: idsIn(keys),
    verified: needed.length > 0 && lacking(needed, keys).length === 0,
    replacedKeyId: replacedIn(state, keys),
    unsavedKeyId: typeof from === 'function' ? undefined : lacking([digestOf(keys.key)], found.keys)[0],
    warnings: [...managerWarnings(state, isChanged), ...outdatedWarnings(state, keys, found.source)],
  };
}

async function storeFound(
  client: Access['client'],
  state: SealKeyState,
  found: FoundSealKeys,
  { onlyAdd, isFile }: { readonly onlyAdd: boolean; readonly isFile: boolean },
): ReturnType<typeof storeSealKeys> {
  const plan = keysAfterLoad(state, found.keys, onlyAdd);
  if ('reason' in plan) throw loadFailure(plan, state, found);
  const saved = isFile ? idsIn(found.keys) : [];
  const stored = await storeSealKeys(client, state.names, state.secret ?? undefined, { keys: plan.keys, saved });
  if (plan.replacesGeneratedKey) await storeForMembers(client, state.names, stored.keys);
  return stored;
}

function managerWarnings({ secret, names }: SealKeyState, isChanged: boolean): string[] {
  const manager = secret && isChanged ? managerOf(secret.metadata) : undefined;
  if (manager === undefined) return [];
  return [`Secret ${names.unsealKey} is managed by ${manager}, which may undo this: correct its source too`];
}

/**
 * A warning if later backups need a newer key than the loaded one. Nothing shows why a key was replaced, so only the
 * user can know whether the data may stay under it.
 */
function outdatedWarnings(state: SealKeyState, keys: KeyEntries, source: string): string[] {
  const successor = successorInBackups(state, keys);
  if (successor === undefined) return [];
  const current = digestOf(keys.key);
  return [
    `later backups need the seal key ${successor}, so ${source} may be from before a rotation. ` +
      `If ${current} was replaced because it has ` +
      'leaked, load the newer file. If that is lost, run seal-key rotate',
  ];
}

function replacedIn({ secret }: SealKeyState, keys: KeyEntries): string | undefined {
  const { key } = keysInData(secret?.data);
  return key === undefined || key.equals(keys.key) ? undefined : digestOf(key);
}

/** Backups that are shown. */
const SHOWN = 5;

/**
 * Shows the backups that a key file opens, to a user whose file lacks the key of the latest one. A failure is only
 * noted.
 */
async function showOlderBackups(
  access: Access,
  { cluster, hasData }: SealKeyState,
  { keys, source }: FoundSealKeys,
  { isTerminal, ...progress }: CommandProgress & { readonly isTerminal: boolean },
): Promise<void> {
  if (cluster === undefined || hasData) return;
  const { log } = progress;
  const { backups = [] } =
    (await listBackups(access, cluster, progress).catch((error: unknown) => {
      if (!(error instanceof Failure)) throw error;
      log(warning(`cannot look for older backups that ${source} opens: ${error.message}`));
    })) ?? {};
  const opened = backups.filter(({ sealKeyId = '' }) => idsIn(keys).includes(sealKeyId));
  const newest = opened.findLast(({ kind }) => kind !== 'pre-restore');
  if (newest === undefined) return;
  const { metadata } = cluster;
  const choose = action('chooseFirstBackup', {
    cluster: metadata.name,
    uid: metadata.uid,
    backup: newest.key,
  });
  const shown = backupListing(opened.slice(-SHOWN), isTerminal);
  log(words`${source} opens ${opened.length} older backup(s). The newest:\n${shown}`);
  log(
    'If the newer file is lost, start with one of them, without what was written since. ' +
      'Choose it, and then load this file again:',
  );
  log(`  ${commandOf(choose, access.typed)}`);
}

/** Milliseconds between two reads of the status. */
const POLL_INTERVAL_MS = 500;

/** Reads of the status: a reconcile takes a second or two, and the operator may be down. */
const POLLS = 30;

/**
 * Waits until the status no longer asks for a seal key, so that `status` does not advise another load.
 * @returns false after a timeout
 */
export async function untilKeyNoticed(
  { client }: Pick<Access, 'client'>,
  { metadata }: Pick<Stored<OpenBaoCluster>, 'metadata'>,
  signal: AbortSignal,
  pause = sleep,
): Promise<boolean> {
  for (let poll = 0; poll < POLLS; poll += 1) {
    const cluster = await client.get(OpenBaoClusters, metadata, signal);
    if (cluster === undefined || !reportsMissingKey(cluster)) return true;
    await pause(POLL_INTERVAL_MS, signal);
  }
  return false;
}
