import semver from 'semver';
import { DEFAULT_OPENBAO_VERSION } from '../src/api/cluster/spec.ts';
import { isOlder, minorOf } from '../src/base/version.ts';
import { versionOf } from '../src/model/image-version.ts';

/** The variables that name the OpenBao that tests run, and those that tests of upgrades begin and end with. */
export const OPENBAO_VARIABLES = {
  openbao: 'OPENBAO_IMAGE',
  previousOpenbao: 'OPENBAO_PREVIOUS_IMAGE',
  nextOpenbao: 'OPENBAO_NEXT_IMAGE',
} as const;

/** An image for each of {@link OPENBAO_VARIABLES}. */
export type OpenBaoImages = Readonly<Record<keyof typeof OPENBAO_VARIABLES, string>>;

/** What `make` pulls where a registry responds: the chart's default, with upgrades from the minor version before it. */
export const CURRENT_OPENBAO = {
  openbao: `openbao/openbao:${DEFAULT_OPENBAO_VERSION}`,
  previousOpenbao: 'openbao/openbao:2.6.6',
  nextOpenbao: `openbao/openbao:${DEFAULT_OPENBAO_VERSION}`,
} as const satisfies OpenBaoImages;

/** What runs on a machine without any: the only version that can be built from the Go proxy. */
export const BUILDABLE_OPENBAO = {
  openbao: 'openbao/openbao:2.4.0',
  previousOpenbao: 'openbao/openbao:2.4.0',
  nextOpenbao: 'openbao/openbao:2.4.1',
} as const satisfies OpenBaoImages;

/**
 * Chooses the newest of these images, and upgrades to it from the newest of an earlier minor version. What is left out
 * is taken from {@link BUILDABLE_OPENBAO}.
 * @param named the image that the user has asked for
 */
export function chooseOpenBao(available: readonly string[], named?: string): Partial<OpenBaoImages> {
  const newestFirst = available
    .filter((image) => versionOf(image) !== undefined)
    .toSorted((one, other) => semver.rcompare(versionOf(one) ?? '', versionOf(other) ?? ''));
  const openbao = named ?? newestFirst[0];
  if (openbao === undefined) return {};
  const previousOpenbao = newestFirst.find((image) => isOlder(versionOf(image), minorOf(versionOf(openbao))));
  return previousOpenbao === undefined ? { openbao } : { openbao, previousOpenbao, nextOpenbao: openbao };
}
