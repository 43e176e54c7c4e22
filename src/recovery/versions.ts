import type { RecoveredSecret, RecoveredVersion } from '../api/recovered.ts';
import { Failure } from '../base/failure.ts';
import { shellWord } from '../base/shell.ts';

/** A backup that was made after a mistake has the wrong values too. */
export const SAME_VALUES =
  'OpenBao has the values of this backup already. If they are wrong, add --before with a time before the mistake.';

/**
 * The version with a number, or the latest.
 * @throws {Failure} `config` if there is none
 */
export function chooseVersion(
  secret: RecoveredSecret,
  number: string | boolean | undefined,
): RecoveredVersion {
  const { path, versions } = secret;
  const found =
    number === undefined ? versions[0] : versions.find(({ version }) => String(version) === number);
  if (found !== undefined) return found;
  const known = versions.map(({ version }) => version ?? 'one without a number').join(', ');
  throw new Failure('config', `--secret-version: ${path} has no version ${String(number)} in this backup`, {
    hint: [
      `It has ${known}.`,
      'Without --backup, the older backups of this secret are searched too.',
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
    ...warningsAbout(secret).map((warning) => `  ${warning}`),
  ].join('\n');
}

/** Why the newest version that was found may not be the last one that the server had. */
export function warningsAbout({
  damaged,
  destroyedVersion,
  moved = [],
  rolledBackTo,
  ...secret
}: Pick<
  RecoveredSecret,
  'damaged' | 'destroyedVersion' | 'moved' | 'rolledBackTo' | 'created' | 'earlier'
>): string[] {
  return [
    ...earlierWarning(secret),
    ...(destroyedVersion === undefined
      ? []
      : [
          `its latest version, ${destroyedVersion}, was destroyed: only an older backup can have it (--before)`,
        ]),
    ...(rolledBackTo === undefined
      ? []
      : [
          `a restore of another backup has discarded the data of this one. For the restored values, use --backup=${shellWord(rolledBackTo)}`,
        ]),
    ...moved
      .slice(0, 1)
      .map((key) => `${key} is newer, and has this engine at another path: for a later value, use that path`),
    ...damaged.map((key) => `${key} is newer, but damaged or unreadable: it may have had a later value`),
  ];
}

function earlierWarning({ created, earlier }: Pick<RecoveredSecret, 'created' | 'earlier'>): string[] {
  if (earlier === undefined) return [];
  const what = created === undefined ? 'its engine was enabled again' : `it was created at ${created}`;
  return [
    earlier.backup === undefined
      ? `${what}: to look for an earlier secret at this path, use --before=${created ?? ''}`
      : `${what}, and an older backup has an earlier secret at this path: for that, use --backup=${shellWord(earlier.backup)}`,
  ];
}

/** The keys of a secret's values, for a terminal. */
export function describeKeys(data: RecoveredVersion['data']): string {
  return Object.keys(data).map(printableName).join(', ');
}

/** A name from a backup, for a terminal. */
export function printableName(name: string): string {
  return name.replace(/\p{Cc}/gu, encodeURIComponent);
}
