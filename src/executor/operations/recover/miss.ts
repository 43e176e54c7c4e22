/** Why a search has found nothing. */
import { cliOf } from '../../../api/product.ts';
import type { Miss } from '../../../api/recovered.ts';
import { about, objectProblem, withKey } from '../../../archive/backup-names.ts';
import { UnreadableEntry } from '../../../archive/opened-backup.ts';
import { Failure } from '../../../base/failure.ts';
import { words } from '../../../base/words.ts';
import { ANY_SECRET, BAO } from '../../../printed/bao.ts';
import { describeUnread } from '../../../recovery/common/other-backups.ts';
import { apiPath } from '../../../recovery/common/paths.ts';
import type { SecretInBackup } from '../../inspect/find-secret.ts';
import type { Backup, BackupSearch, Hit } from './search.ts';

/** Backups that a failure names one by one. */
const NAMED_BACKUPS = 3;

/** The miss for a path in a namespace that cannot be read in a backup. */
export function closedIn({ manifest }: Backup, { code, message, hint }: Required<Miss['failure']>): Miss {
  const older =
    'An older backup may have an outdated value: to look there, ' + `use --before=${manifest.started.toISOString()}`;
  return { failure: { code, message: `${message} ${manifest.key}`, hint: `${hint} ${older}` } };
}

/** The miss for a secret that a backup has, if no backup has the values of any of its versions. */
export function withoutValues({ found: { secret }, backup }: Hit<SecretInBackup>, isNamed = false): Miss {
  const { path, namespace, mount, engine, name, mountId, created, unreadableVersions } = secret;
  const what = unreadableVersions === undefined ? 'destroyed' : 'destroyed or damaged';
  const failure = {
    code: unreadableVersions === undefined ? 'object-missing' : 'server-failed',
    message:
      `${path}: all its versions are ${what} in ` +
      `${backup.manifest.key}${isNamed ? '' : ', and no older backup has one'}`,
    hint: isNamed
      ? 'Remove --backup to search the older backups.'
      : `To look for an earlier secret at this path, use --before=${created ?? ''}`,
  };
  return {
    failure,
    readPath: apiPath(secret, 'data'),
    location: { namespace, mount, engine, name, mountId },
  };
}

/**
 * Returns the miss for a path that no backup has.
 * @throws {Failure} that of the first backup if all are damaged, or of the first one that has the path but cannot read
 * it
 */
export async function missOf(search: BackupSearch<object>, path: string): Promise<Miss> {
  const damaged = search.damaged();
  for (const [key, failure] of damaged) if (failure instanceof UnreadableEntry) throw withKey(key, failure);
  const [first] = damaged;
  if (first !== undefined && search.misses.size === 0) {
    const [key, failure] = first;
    throw new Failure(failure.code, about(key, words`is damaged: ${objectProblem(failure, key)}`), {
      hint: 'Name an older backup with --backup or --before.',
    });
  }
  const misses = [...search.misses.values()].map(({ miss }) => miss);
  const miss = misses.find(({ failure }) => failure) ?? misses.find(({ readPath }) => readPath);
  if (miss?.failure === undefined)
    return { ...miss, failure: await notFound(search, path), mounts: search.firstMounts };
  return { ...miss, failure: miss.isFinal === true ? miss.failure : withUnread(search, miss.failure) };
}

function withUnread({ order, misses, failures }: BackupSearch<object>, failure: Miss['failure']): Miss['failure'] {
  const keys = order.filter((each) => !misses.has(each) && !failures.has(each)).map(({ manifest }) => manifest.key);
  return keys.length === 0 ? failure : { ...failure, hint: `${failure.hint ?? ''}\n${describeUnread(keys)}` };
}

async function notFound(search: BackupSearch<object>, path: string): Promise<Miss['failure']> {
  const searched = search.backups.filter((each) => search.misses.has(each)).map(({ manifest }) => manifest);
  const keys = searched.map(({ key }) => key);
  const where = keys.length > NAMED_BACKUPS ? `any of ${keys.length} backups, back to ${keys.at(-1)}` : keys.join(', ');
  const damaged = [...search.damaged().keys()];
  const skipped = damaged.length === 0 ? '' : `; damaged and not searched: ${damaged.join(', ')}`;
  const message = `${path}: is not in ${where}${skipped}`;
  const [withDeleted] = [...search.misses].find(([, { deletions }]) => (deletions?.size ?? 0) > 0) ?? [];
  if (withDeleted !== undefined) {
    const undelete = BAO.undelete({ ...ANY_SECRET, program: cliOf(withDeleted.manifest.product) });
    return {
      code: 'object-missing',
      message: `${message}. ${withDeleted.manifest.key} has secrets there, but only as deleted`,
      hint: `Try ${undelete}. Otherwise recover each of them without --recursive.`,
    };
  }
  const replaced = await search.input.findReplaced?.();
  const isApiPath = /^v1\/|\/data\//.test(path);
  const only = searched.length === 1 ? searched[0] : undefined;
  const hints = [
    'Check the path: write it as for bao kv get at the time of the ' +
      `backup${isApiPath ? ', without the v1/ and data/ of the API' : ''}.`,
    'The command browse lists what a backup has.',
    replaced && `If a restore has removed it, look into the data from before that with --backup=${replaced}.`,
    only && `If it was deleted earlier, look into older backups with --before=${only.started.toISOString()}`,
  ];
  return { code: 'object-missing', message, hint: hints.filter(Boolean).join(' ') };
}
