import type { RecoveredSecret, RecoveredVersion } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { shellWord } from '../../base/shell.ts';
import { lostLatest } from '../common/doubts.ts';
import { printableName } from '../common/names.ts';
import { warningsAboutBackup } from '../common/other-backups.ts';

/**
 * The message for a secret that has the values already. A backup that was made after a mistake has the wrong values
 * too.
 */
export const SAME_VALUES =
  'OpenBao has the values of this backup already. If they are wrong, add --before with a time before the mistake.';

/**
 * The version with a number, or the latest.
 * @throws {Failure} `config` if there is none
 */
export function chooseVersion(secret: RecoveredSecret, number: string | boolean | undefined): RecoveredVersion {
  const { path, versions } = secret;
  const found = number === undefined ? versions[0] : versions.find(({ version }) => String(version) === number);
  if (found !== undefined) return found;
  const known = versions.map(({ version }) => version ?? 'one without a number').join(', ');
  const isUnreadable = secret.unreadableVersions?.includes(Number(number)) === true;
  const what = `${isUnreadable ? 'readable ' : ''}version ${String(number)}`;
  throw new Failure('config', `--secret-version: ${path} has no ${what} in this backup`, {
    hint: [
      `It has ${known}.`,
      secret.lostIn === undefined
        ? 'Without --backup, the older backups of this secret are searched too.'
        : 'No other backup that could be read has that version.',
      ...earlierWarning(secret).map((text) => `Also, ${text}`),
    ].join(' '),
  });
}

/** Lists the versions and their keys, never their values. */
export function describeSecret(secret: RecoveredSecret): string {
  const { path, backup, made, versions } = secret;
  const rows = versions.map(({ version, time = '', deleted, data }) => {
    const written = time === '' ? '' : `, written ${time.slice(0, 16).replace('T', ' ')} UTC`;
    const name = version === undefined ? 'its only version' : `version ${version}`;
    return `  ${name}${written}${deleted ? ', deleted' : ''}: ${describeKeys(data)}`;
  });
  return [
    `${path} in ${backup}, made ${made}`,
    ...rows,
    ...warningsAboutVersions(secret).map((warning) => `  ${warning}`),
  ].join('\n');
}

/** What to know about the versions that were found, and about the backup that has them. */
export function warningsAboutVersions(secret: RecoveredSecret): string[] {
  const { lostIn, backup, versions, unreadableVersions = [] } = secret;
  const lost = lostLatest(secret);
  const isFromOlder = lost === undefined && lostIn !== undefined && lostIn !== backup;
  const damaged = unreadableVersions.filter((number) => !versions.some(({ version }) => version === number));
  return [
    ...earlierWarning(secret),
    ...(lost === undefined ? [] : [lost]),
    ...(isFromOlder ? [`its latest version is destroyed or damaged in the newer backup ${lostIn}`] : []),
    ...(damaged.length === 0 ? [] : [`versions that are listed, but cannot be read: ${damaged.join(', ')}`]),
    ...warningsAboutBackup(secret),
  ];
}

function earlierWarning({ created, earlier }: Pick<RecoveredSecret, 'created' | 'earlier'>): string[] {
  if (earlier === undefined) return [];
  const what = created === undefined ? 'its engine was enabled again' : `it was created at ${created}`;
  return [
    earlier.backup === undefined
      ? `${what}: to look for an earlier secret at this path, use --before=${created ?? ''}`
      : `${what}, and an older backup has an earlier secret at this path: for that, ` +
        `use --backup=${shellWord(earlier.backup)}`,
  ];
}

/** The keys of a secret's values, for a terminal. */
export function describeKeys(data: RecoveredVersion['data']): string {
  return Object.keys(data).map(printableName).join(', ');
}
