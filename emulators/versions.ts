import semver from 'semver';
import { isOlder } from '../src/base/version.ts';
import { versionOf } from '../src/model/image-version.ts';
import { IMAGES } from './images.ts';
import { OPENBAO_VARIABLES } from './openbao.ts';

/** The OpenBao version that clusters run, and those that upgrades begin and end with, from the image tags. */
export const VERSIONS = {
  openbao: versionIn('openbao'),
  previousOpenbao: versionIn('previousOpenbao'),
  nextOpenbao: versionIn('nextOpenbao'),
} as const;

function versionIn(key: keyof typeof OPENBAO_VARIABLES): string {
  const version = versionOf(IMAGES[key]);
  if (version !== undefined) return version;
  throw new Error(
    `${OPENBAO_VARIABLES[key]} is ${IMAGES[key]}, whose tag is no version. ` +
      'Give the image a tag like 1.2.3 with docker tag.',
  );
}

/** @throws where clusters cannot be upgraded from the one version to the other */
export function requireNewerVersion({
  previousOpenbao,
  nextOpenbao,
}: Omit<typeof VERSIONS, 'openbao'> = VERSIONS): void {
  if (isOlder(previousOpenbao, nextOpenbao)) return;
  const { previousOpenbao: from, nextOpenbao: to } = OPENBAO_VARIABLES;
  throw new Error(
    `OpenBao ${previousOpenbao} (${from}) cannot be upgraded to ${nextOpenbao} (${to}). ` +
      `Let ${to} name the image of a newer version.`,
  );
}

/** A version that is so many patches newer than that which clusters are upgraded to. */
export function laterVersion(patches: number, version: string = VERSIONS.nextOpenbao): string {
  const { major, minor, patch } = new semver.SemVer(version);
  return `${major}.${minor}.${patch + patches}`;
}

/** A version of the minor release before that which clusters run. */
export function earlierVersion(version: string = VERSIONS.openbao): string {
  const { major, minor } = new semver.SemVer(version);
  return minor > 0 ? `${major}.${minor - 1}.0` : `${major - 1}.0.0`;
}

/** An image of OpenBao that no node can pull. No registry is asked: nothing listens at its address. */
export function missingImage(version: string): string {
  return `localhost:1/openbao/openbao:${version}`;
}

/** The storage without snapshots of the OpenBao that tests run. 2.7 has Pebble in place of `file`. */
export const PLAIN_STORAGE = isOlder(VERSIONS.openbao, '2.7.0') ? 'file' : 'pebbledb';
