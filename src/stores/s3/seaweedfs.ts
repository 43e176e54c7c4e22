import type { S3Client } from '@aws-sdk/client-s3';

/**
 * Keys to ask for in one page. Before 4.39, SeaweedFS counts deleted keys against the page, and then reports that the
 * list is complete. It accepts pages of up to 65,533 keys; other stores refuse more than 1,000.
 */
export const LARGE_PAGE = 65_000;

/** Tells people where lists of SeaweedFS before 4.39 still end early, in spite of {@link LARGE_PAGE}. */
export const LISTING_LIMIT =
  'Before 4.39, SeaweedFS with versions lists only 65,000 keys of a folder, deleted ones included: ' +
  'about three years of hourly backups. Upgrade it before then';

/**
 * Where to continue a list of versions that ended at a key. SeaweedFS finds `a.snap.json` before `a.snap`, but
 * continues after the last key in order, so it skips `a.snap` if a page ends between them. The next page has to begin
 * before both.
 * @param previous the key after which the last page began
 * @returns undefined if nothing can have been skipped, or the same page would come again
 */
export function beforeRelatedKeys(key = '', previous = ''): string | undefined {
  const stem = key.replace(/\.snap\.[^/]+$/, '');
  return stem !== key && stem > previous ? stem : undefined;
}

/** Whether a header `Server`, such as `SeaweedFS 30GB 4.18`, names a version whose lists end early, or no version. */
export function endsListsEarly(server: string): boolean {
  const [, major = '0', minor = '0'] = /\b(\d+)\.(\d+)\b/.exec(server) ?? [];
  return Number(major) < 4 || (Number(major) === 4 && Number(minor) < 39);
}

/** Calls `found` with the header `Server` of each response that comes from SeaweedFS. */
export function watchForSeaweedFs(client: S3Client, found: (server: string) => void): void {
  client.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      const { headers } = result.response as { readonly headers: Readonly<Record<string, string>> };
      const { server = '' } = headers;
      if (server.startsWith('SeaweedFS')) found(server);
      return result;
    },
    { step: 'deserialize', name: 'watchForSeaweedFs', priority: 'low' },
  );
}
