import { expect, jest, test } from '@jest/globals';
import { describeProtection } from '../../../api/describe-protection.ts';
import { ObjectProtected } from '../../../stores/failures.ts';
import { LISTING_LIMIT } from '../../../stores/s3/seaweedfs.ts';
import { requireReadableClass, requireUsable } from '../../maintenance/maintenance.ts';
import { backup, NOW, repositoryIn, storeWith } from '../../testing/backups.ts';
import { checkStore, latestFindings } from './store.ts';

const { signal } = new AbortController();

test.each([{ maxCount: 3 }, {}])('a lock is no missing permission, with the limits %j', async (limits) => {
  const store = storeWith();
  jest.spyOn(store, 'delete').mockRejectedValue(new ObjectProtected('it'));
  const viewer = { now: NOW, policy: { ...limits, abandonedAfter: 1 } };
  const { findings } = await checkStore(() => Promise.resolve(repositoryIn(store)), viewer, signal);
  expect(findings.at(-1)).toMatchObject({
    check: 'delete',
    ok: true,
    checked: false,
    description: expect.stringMatching(/^not checked/),
  });
});

test('an archived backup fails the run that made it, and is a warning of check', () => {
  const made = { ...backup(0), archived: true };
  const catalogue = { backups: [made], unusable: [] };
  expect(() => requireUsable(made, catalogue as never)).toThrow('in an archive tier');
  expect(() => requireReadableClass(made, 'DEEP_ARCHIVE')).toThrow('in an archive tier');
  expect(() => requireReadableClass(made, 'GLACIER_IR')).not.toThrow();
  expect(latestFindings(catalogue, made, undefined)).toMatchObject([
    { optional: true, failure: { code: 'object-archived' } },
  ]);
});

test("the limits of Azure's protection are named", () => {
  expect(describeProtection({ kind: 'soft-delete', blobsOnly: true }).join()).toContain('not cover the container');
  expect(describeProtection({ kind: 'lock' }).join()).toContain('can lift it');
});

test('a store that ends long listings early passes, and is named with the version that does not', async () => {
  const store = Object.assign(storeWith(), { listingLimit: LISTING_LIMIT });
  const viewer = { now: NOW, policy: { abandonedAfter: 1 } };
  const { findings } = await checkStore(() => Promise.resolve(repositoryIn(store)), viewer, signal);
  expect(findings.find(({ check }) => check === 'list')).toMatchObject({
    ok: true,
    description: expect.stringMatching(/Before 4\.39, SeaweedFS .* three years of hourly backups\. Upgrade it/),
  });
});
