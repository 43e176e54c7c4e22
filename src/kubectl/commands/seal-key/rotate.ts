import { randomBytes } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import type { Command } from 'commander';
import { action, commandOf } from '../../../advice/actions.ts';
import { type OpenBaoCluster, specOf } from '../../../api/cluster/resource.ts';
import { Failure } from '../../../base/failure.ts';
import type { HelpText } from '../../../base/help.ts';
import { writeNewFile } from '../../../base/new-file.ts';
import { confirm, type Question } from '../../../base/prompt.ts';
import { warning, type Words } from '../../../base/words.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { namesOf } from '../../../model/names.ts';
import { idsIn } from '../../../seal-keys/key-file.ts';
import {
  dataOfKeys,
  formatSealKeyFile,
  type KeyEntries,
  keysInData,
  lacking,
  withRetired,
} from '../../../seal-keys/key-file.ts';
import { digestOf, keyIdIn } from '../../../seal-keys/keys.ts';
import { manualKeyField, nextKeyName, REQUESTED } from '../../../seal-keys/rotation.ts';
import { withSaved } from '../../../seal-keys/saved.ts';
import { isNextKeySet, keysOfBackups, managerOf } from '../../../seal-keys/state.ts';
import { type Access } from '../../connection/access.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';
import { findCluster } from '../../state/find-cluster.ts';
import { requireSameOperator } from '../../state/operator.ts';
import { clusterCommand, type Context } from '../context.ts';
import { describePause, followRotation, readRotationState, type RotationResult } from './follow.ts';
import { readSealKeyFile } from './read.ts';
import { notifyOperator } from './secret.ts';

const HELP: HelpText = {
  details:
    'Writes the file, and waits until you have saved it. ' +
    'The operator does the rest, also if you close the terminal. Members restart twice.',
  examples: [
    {
      comment: 'Replace a key that has leaked',
      command: 'kubectl openbao seal-key rotate --file new-seal-key.yaml',
    },
  ],
};

/** `kubectl openbao seal-key rotate`. */
export function sealKeyRotateCommand({ connect, process, output, log, signal }: Context): Command {
  return clusterCommand('rotate', 'replace the seal key, and re-encrypt with the new one', HELP)
    .option('--file <path>', 'new file for the new key and all earlier ones; without it, only follow a rotation')
    .option('--yes', 'do not ask whether the file is saved')
    .action(async (name: string | undefined, { file, yes }: { readonly file?: string; readonly yes?: boolean }) => {
      const access = await connect('change');
      const ask = (question: Question) => (yes === true ? Promise.resolve() : confirm(question, process, signal));
      const cluster = await findCluster(access, name);
      requireSameOperator(cluster);
      output(await requestRotation(access, cluster, { file, ask, log, signal }));
    });
}

/** How {@link requestRotation} talks to the user. */
export interface RotateOptions extends CommandProgress {
  readonly file: string | undefined;
  /** Rejects unless the user confirms. */
  readonly ask: (question: Question) => Promise<void>;
}

type Cluster = Stored<OpenBaoCluster>;
type Connection = Pick<Access, 'client' | 'typed'>;

/**
 * Requests a rotation unless one is under way, and follows it to its end.
 * @throws {Failure} `config` if it cannot start, `rehearsal-failed` if the final rehearsal fails
 */
export async function requestRotation(
  access: Connection,
  cluster: Cluster,
  options: RotateOptions,
): Promise<RotationResult> {
  const { file, log, signal } = options;
  requireOwnKey(cluster);
  const { secret, underWay } = await readRotationState(access, cluster, signal);
  const saved = file === undefined ? undefined : readSaved(file);
  const savedId = saved && digestOf(saved.key);
  if (underWay !== undefined) {
    log(`A rotation to the key ${underWay} is under way. No second one is started.`);
    const result = await followRotation(access, cluster, underWay, options);
    if (file === undefined || savedId === underWay) return result;
    throw new Failure(
      'config',
      `--file: ${file} was not written, since the rotation to ${underWay} had started before`,
      {
        hint: `To save that key: ${saveCommand(access, cluster)}. ` + 'To replace it too, run this command again.',
      },
    );
  }
  if (file === undefined)
    throw new Failure('config', '--file: is needed, since no rotation is under way', {
      hint: 'Name a new file for the new key.',
    });
  const keys = chooseKeys(requireKey(access, cluster, secret), file, saved);
  if (saved === undefined) writeNewFile(file, formatSealKeyFile(namesOf(cluster).unsealKey, keys));
  await request(access, cluster, keys, { ...options, file });
  return followRotation(access, cluster, digestOf(keys.key), options);
}

/** The keys of a file that exists. Reading a device or a pipe, such as /dev/stdout, would block even signals. */
function readSaved(file: string): KeyEntries | undefined {
  if (!existsSync(file)) return undefined;
  const found = statSync(file);
  if (found.isFile() && found.size > 0) return readSealKeyFile(file).keys;
  const problem = found.isFile() ? 'empty' : 'not a regular file';
  throw new Failure('config', `--file: ${file} exists, and is ${problem}`, {
    hint: 'For a new key, name a new file. No file is ever overwritten.',
  });
}

function requireOwnKey(cluster: Cluster): void {
  const spec = specOf(cluster);
  const refuse = (problem: string, hint: string): Failure =>
    new Failure('config', `${cluster.metadata.name}: ${problem}`, { hint });
  if (spec.external !== undefined)
    throw refuse('the operator has no seal key of external servers', 'Change it in their configuration.');
  if (spec.unseal.type !== 'static')
    throw refuse(`its key is in the seal ${spec.unseal.type}`, 'Rotate it there, and keep the old versions.');
  const field = manualKeyField(spec);
  if (field !== undefined)
    throw refuse(
      `${field} may configure other seal keys`,
      'Remove it first, or follow the manual under "Change the seal key".',
    );
  if (cluster.status?.initialized !== true) throw refuse('it has no data yet', 'Wait until it is ready.');
}

function requireKey(access: Connection, cluster: Cluster, secret: Stored<Secret> | undefined): Stored<Secret> {
  const isWrong = cluster.status?.unusableSecrets?.some(({ field }) => field === 'spec.unseal') === true;
  if (secret !== undefined && keyIdIn(secret) !== undefined && !isWrong) return secret;
  throw new Failure('config', `Secret ${namesOf(cluster).unsealKey} does not have the key that the data needs`, {
    hint: `Put it back first: ${commandOf(action('loadSealKey', { cluster: cluster.metadata.name }), access.typed)}`,
  });
}

/** A new key with all earlier ones, or those of a file that an interrupted run has written. */
function chooseKeys(secret: Stored<Secret>, file: string, saved: KeyEntries | undefined): KeyEntries {
  const present = keysInData(secret.data);
  if (saved === undefined) return withRetired({ key: randomBytes(32) }, present);
  if (isNextKeySet(saved, present)) return saved;
  const id = digestOf(saved.key);
  const content = id === keyIdIn(secret) ? `has the current key ${id}, and no rotation is under way` : 'has other keys';
  throw new Failure('config', `--file: ${file} exists, and ${content}`, {
    hint: 'For a new key, name a new file. No file is ever overwritten.',
  });
}

/** Hands the keys to the operator, once the user has saved them. */
async function request(
  access: Connection,
  cluster: Cluster,
  keys: KeyEntries,
  { file, ask, log, signal }: RotateOptions & { readonly file: string },
): Promise<void> {
  const names = namesOf(cluster);
  const { secret } = await readRotationState(access, cluster, signal);
  const { metadata, data } = requireKey(access, cluster, secret);
  describeFile(cluster, keys, file).forEach((line) => log(line));
  const manager = managerOf(metadata);
  if (manager !== undefined) {
    throw new Failure(
      'config',
      `Secret ${names.unsealKey} is managed by ${manager}, which would put the old key back`,
      {
        hint:
          `Save ${file}, and put all its entries into the source of that Secret. ` +
          'The operator then rotates the key.',
      },
    );
  }
  if (specOf(cluster).paused) log(warning(describePause(access, cluster)));
  log('Copy it to a safe place outside of Kubernetes now: from here on, the data and new backups are lost without it.');
  await ask({ prompt: 'Type yes when it is saved', expected: 'yes', otherwise: 'the key was not changed' });
  const now = await readRotationState(access, cluster, signal);
  if (now.underWay !== undefined || (now.secret && keyIdIn(now.secret)) !== (secret && keyIdIn(secret)))
    throw overtaken(access, cluster, file);
  // First, so that the request is found even if this process ends right after creating it.
  await notifyOperator(access, cluster, REQUESTED, signal);
  // The labels decide whether the Secret is deleted with the cluster.
  const next = {
    namespace: names.namespace,
    name: nextKeyName(names),
    labels: metadata.labels,
    annotations: withSaved(undefined, idsIn(keys)),
  };
  await access.client
    .create(Secret, { metadata: next, data: { ...data, ...dataOfKeys(keys) } }, signal)
    .catch(async (error: unknown) => {
      if (!isRefusal(error, 'AlreadyExists')) throw error;
      const { underWay } = await readRotationState(access, cluster, signal);
      if (underWay !== digestOf(keys.key)) throw overtaken(access, cluster, file);
    });
  if (!specOf(cluster).paused) log('The operator continues if you close this terminal.');
}

/** Says which keys the file has, and warns if backups need another, since users replace their earlier file with it. */
function describeFile(cluster: Cluster, keys: KeyEntries, file: string): Words[] {
  const has = `${file}: has the new key ${digestOf(keys.key)} and`;
  const missing = lacking(keysOfBackups({ cluster }), keys).join(' and ');
  if (missing === '') return [`${has} all earlier keys.`];
  return [
    `${has} the other keys of the Secret.`,
    warning(`backups also need the key ${missing}, which the cluster does not have: keep its file too`),
  ];
}

function saveCommand({ typed }: Connection, { metadata }: Stored<OpenBaoCluster>): string {
  return commandOf(action('saveSealKey', { cluster: metadata.name }), typed);
}

function overtaken(access: Connection, cluster: Stored<OpenBaoCluster>, file: string): Failure {
  return new Failure('config', `the seal key was changed in the meantime, so the key of ${file} is not used`, {
    hint: 'That file will not open new backups. ' + `Save the right one: ${saveCommand(access, cluster)}`,
  });
}
