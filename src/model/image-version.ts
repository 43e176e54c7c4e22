import semver from 'semver';
import { isOlder } from '../base/version.ts';

/** The version that the tag of an image names; undefined where it names none, as `latest` and a digest do. */
export function versionOf(image: string): string | undefined {
  const [name = ''] = image.split('@');
  const tag = /:v?([^:/]+)$/.exec(name)?.[1];
  return semver.parse(tag)?.version;
}

/** The image with another version from the same repository. */
export function withImageVersion(image: string, version: string): string {
  if (versionOf(image) === version) return image;
  const [, repository, prefix = ''] = /^(.*?)(?::(v(?=\d))?[^:/@]+)?(?:@.*)?$/s.exec(image) ?? [];
  return `${repository}:${prefix}${version}`;
}

/**
 * Whether two images are the same release, if perhaps from different registries: a mirror may be configured later.
 * Where there is a tag, its digest may be known to one side only.
 */
export function isSameRelease(one: string | undefined, other: string): boolean {
  const releaseOf = (image: string | undefined): string | undefined =>
    image
      ?.split('/')
      .at(-1)
      ?.replace(/(:[^@]+)@.*/, '$1');
  return releaseOf(one) === releaseOf(other);
}

/** Versions from `since` up to, but not including, `until` cannot exchange heartbeats with older ones. */
export const HEARTBEATS_DIFFER = { since: '2.6.0', until: '2.6.3' } as const;

/** Whether a member and its leader can exchange heartbeats. Without them a member gets no vote. */
export function haveCompatibleHeartbeats(one: string | undefined, other: string | undefined): boolean {
  const { since, until } = HEARTBEATS_DIFFER;
  const [older, newer] = isOlder(one, other) ? [one, other] : [other, one];
  return !isOlder(older, since) || isOlder(newer, since) || !isOlder(newer, until);
}

/** Says that the tag of a spec's own image is another version than `spec.version`; undefined if it is not. */
export function describeOtherTag({
  image,
  version,
}: {
  readonly image?: string | undefined;
  readonly version?: string | undefined;
}): string | undefined {
  const tag = versionOf(image ?? '');
  // The tags of another major version may count something else.
  if (tag?.startsWith('2.') !== true || !(isOlder(tag, version) || isOlder(version, tag))) return undefined;
  return (
    `spec.version is ${version ?? ''}, but spec.image has the tag ${tag}, and the image decides what runs. ` +
    'Give both the same version'
  );
}
