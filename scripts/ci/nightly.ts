import semver from 'semver';

/** Where OpenBao publishes its nightly builds. They have no moving tag, only tags like `2.8.0-nightly202612240912`. */
export const NIGHTLY_REPOSITORY = 'quay.io/openbao/openbao-nightly';

/**
 * The image of the latest nightly build of the highest version, which is that of OpenBao's main branch.
 * @param tags those of {@link NIGHTLY_REPOSITORY}
 * @throws if none of them is a nightly build
 */
export function latestNightly(tags: readonly string[]): string {
  // Signatures have tags too.
  const [latest] = semver.rsort(tags.filter((tag) => /^\d+\.\d+\.\d+-nightly\d{12}$/.test(tag)));
  if (latest !== undefined) return `${NIGHTLY_REPOSITORY}:${latest}`;
  throw new Error(
    `${NIGHTLY_REPOSITORY} has no tag like 2.8.0-nightly202612240912. ` +
      'See scripts/release/nightly-tag.sh in the source of OpenBao for the current format, ' +
      'and adapt scripts/ci/nightly.ts.',
  );
}
