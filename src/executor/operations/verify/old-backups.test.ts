import { describe, expect, jest, test } from '@jest/globals';
import { manifestKey } from '../../../archive/keys.ts';
import { type BackupManifest, describeArchive } from '../../../archive/manifest.ts';
import { pack, snapshotFiles } from '../../../archive/testing/generate.ts';
import { readState } from '../../../archive/testing/read-state.ts';
import { Failure } from '../../../base/failure.ts';
import type { Words } from '../../../base/words.ts';
import type { Limits } from '../../../history/retention-limits.ts';
import { contentsWith } from '../../../history/testing/days.ts';
import { type MaintenanceResult, runMaintenance } from '../../maintenance/maintenance.ts';
import { neededSealKeys, summarizeBackups } from '../../repository/inventory.ts';
import { LATEST, selectBackup } from '../../repository/select.ts';
import { backup, emptyStore, NOW, repositoryIn } from '../../testing/backups.ts';
import { verifyAll } from './all.ts';
import { nextInTurn, verifyOlder } from './older.ts';
import { verifyByKey } from './stored.ts';

const HOUR = 3_600_000;
const { signal } = new AbortController();
const SNAPSHOT = Buffer.concat([...pack(snapshotFiles({ stateBytes: 9, index: 10 }), 1)]);
/** Only its CRC-32 shows the damage. */
const ROTTEN = Buffer.from(SNAPSHOT).fill(7, SNAPSHOT.length - 8, SNAPSHOT.length - 4);

/** A bucket with a backup of every hour, the first at 03:00. */
class Bucket {
  readonly store = emptyStore();
  readonly backups: BackupManifest[] = [];
  readonly lines: string[] = [];
  readonly reading = { log: (line: Words) => void this.lines.push(String(line)), signal };

  static async with(count: number): Promise<Bucket> {
    const bucket = new Bucket();
    const { bytes, sha256, raft } = describeArchive((await readState([SNAPSHOT])).archive, 'static');
    for (let at = 0; at < count; at += 1) bucket.add({ bytes, sha256, raft });
    return bucket;
  }

  add(described: Pick<BackupManifest, 'bytes' | 'sha256' | 'raft'>): BackupManifest {
    const { bytes, sha256, raft } = described;
    const contents = contentsWith('kv:9', 900);
    const manifest = { ...backup((9_000 - this.backups.length) * HOUR), bytes, sha256, raft, contents };
    this.store.bucket.put(manifest.key, SNAPSHOT, manifest.finished);
    this.store.bucket.put(manifestKey(manifest.key), Buffer.from(JSON.stringify(manifest)), manifest.finished);
    this.backups.push(manifest);
    return manifest;
  }

  key(at: number): string {
    return this.backups.at(at)?.key ?? '';
  }

  /** Changes a snapshot without a change in the listing. */
  put(at: number, body: Buffer): void {
    this.store.bucket.put(this.key(at), body, this.backups.at(at)?.finished);
  }

  /** What `backup` does after its upload. */
  backUp(limits: Limits): Promise<MaintenanceResult> {
    const repository = repositoryIn(this.store);
    const made = this.add(this.backups[0] as BackupManifest);
    return runMaintenance({
      repository,
      made,
      policy: { ...limits, abandonedAfter: HOUR },
      now: NOW,
      signal,
    });
  }

  async usable(): Promise<string[]> {
    return (await repositoryIn(this.store).list(signal)).backups.map(({ key }) => key);
  }

  async verifyAll(): Promise<[string[], Failure | undefined]> {
    const { results, failure } = await verifyAll(repositoryIn(this.store), NOW, this.reading);
    return [results.map(({ result }) => result), failure];
  }

  /** Makes reads of one snapshot fail. */
  refuse(at: number, failure: Failure): void {
    const read = this.store.read.bind(this.store);
    jest
      .spyOn(this.store, 'read')
      .mockImplementation((key) => (key === this.key(at) ? Promise.reject(failure) : read(key)));
  }
}

describe('verify --all', () => {
  test('OLD-1: continues after a damaged backup, which no longer counts as usable until it passes', async () => {
    const bucket = await Bucket.with(4);
    for (const at of [1, 3]) bucket.put(at, ROTTEN);
    const [results, failure] = await bucket.verifyAll();
    expect(results).toEqual(['verified', 'damaged', 'verified', 'damaged']);
    expect(failure).toMatchObject({
      code: 'snapshot-unproven',
      message: expect.stringMatching(/^2 of 4 backups/),
    });
    expect(await bucket.usable()).toEqual([bucket.key(0), bucket.key(2)]);
    const repository = repositoryIn(bucket.store);
    const latest = selectBackup(repository, { wanted: LATEST, now: NOW, withoutManifest: false }, signal);
    await expect(latest).rejects.toThrow(/is damaged: it failed a verification/);
    const catalogue = await repository.list(signal);
    expect(summarizeBackups(catalogue, { now: NOW })).toMatchObject({ count: 4, unusable: bucket.key(3) });

    for (const at of [1, 3]) bucket.put(at, SNAPSHOT);
    expect(await bucket.verifyAll()).toEqual([Array(4).fill('verified'), undefined]);
    expect(await bucket.usable()).toHaveLength(4);
  });

  test('fails for a manifest without its snapshot, unless retention is just deleting both', async () => {
    const bucket = await Bucket.with(2);
    await bucket.store.delete(bucket.key(0));
    const [results, failure] = await bucket.verifyAll();
    expect([results, failure?.code]).toEqual([['unreadable', 'verified'], 'object-missing']);
    const log = (): void => void bucket.store.delete(manifestKey(bucket.key(0)));
    const during = await verifyAll(repositoryIn(bucket.store), NOW, { log, signal });
    expect([during.results[0]?.result, during.failure]).toEqual(['gone', undefined]);
  });

  test('fails for a snapshot without a manifest, and for an empty location', async () => {
    const bucket = await Bucket.with(2);
    await bucket.store.delete(manifestKey(bucket.key(0)));
    expect(await bucket.verifyAll()).toEqual([['unreadable', 'verified'], expect.any(Failure)]);
    expect((await new Bucket().verifyAll())[1]?.code).toBe('object-missing');
  });

  test('warns of a snapshot whose run may still write the manifest', async () => {
    const bucket = await Bucket.with(1);
    const { key } = backup(60_000);
    bucket.store.bucket.put(key, SNAPSHOT, NOW);
    expect(await bucket.verifyAll()).toEqual([['verified'], undefined]);
    expect(bucket.lines).toContain(`warning: ${key} has no manifest yet, and is not verified`);
  });

  test.each([
    ['object-archived', 'archived', undefined],
    ['object-missing', 'gone', undefined],
    ['store-forbidden', 'unreadable', 'store-forbidden'],
  ] as const)('marks no backup for %s', async (code, result, failure) => {
    const bucket = await Bucket.with(2);
    bucket.refuse(0, new Failure(code, 'no'));
    const [results, found] = await bucket.verifyAll();
    expect([results, found?.code]).toEqual([[result, 'verified'], failure]);
    expect(await bucket.usable()).toHaveLength(2);
  });
});

describe('the mark of a damaged backup', () => {
  test('is not written for a fault in transit', async () => {
    const bucket = await Bucket.with(1);
    const read = bucket.store.read.bind(bucket.store);
    jest
      .spyOn(bucket.store, 'read')
      .mockImplementationOnce(read)
      .mockResolvedValueOnce({ bytes: ROTTEN.length, chunks: ReadableStream.from([ROTTEN]) });
    const { result } = await verifyByKey(repositoryIn(bucket.store), bucket.key(0), bucket.reading);
    expect([result, await bucket.usable()]).toEqual(['damaged', [bucket.key(0)]]);
  });

  test('is not questioned because an earlier version passes', async () => {
    const bucket = await Bucket.with(1);
    bucket.store.bucket.put(`${bucket.key(0)}.damaged`, Buffer.from('x'), NOW);
    Object.assign(bucket.store, { live: emptyStore() });
    jest.spyOn(bucket.store, 'delete').mockRejectedValue(new Failure('config', 'read-only'));
    expect(await bucket.verifyAll()).toEqual([['verified'], undefined]);
    expect(bucket.lines.filter((line) => line.startsWith('warning'))).toEqual([]);
  });

  test('is not attempted for an earlier version that fails', async () => {
    const bucket = await Bucket.with(1);
    bucket.put(0, ROTTEN);
    Object.assign(bucket.store, { live: emptyStore() });
    const putNew = jest.spyOn(bucket.store, 'putNew');
    expect((await bucket.verifyAll())[1]?.code).toBe('snapshot-unproven');
    expect(putNew).not.toHaveBeenCalled();
  });

  test('that cannot be written is a warning', async () => {
    const bucket = await Bucket.with(1);
    bucket.put(0, ROTTEN);
    jest.spyOn(bucket.store, 'putNew').mockRejectedValue(new Failure('store-forbidden', 'read-only'));
    expect((await bucket.verifyAll())[1]?.code).toBe('snapshot-unproven');
    expect(bucket.lines.at(-1)).toBe(`warning: ${bucket.key(0)} could not be marked as damaged: read-only`);
  });

  test('counts for a snapshot that was stored again, until that is verified', async () => {
    const bucket = await Bucket.with(1);
    bucket.store.bucket.put(`${bucket.key(0)}.damaged`, Buffer.from('rotten'), NOW);
    expect(await bucket.usable()).toEqual([]);
    bucket.store.bucket.put(bucket.key(0), SNAPSHOT, new Date(NOW.getTime() + 1));
    expect(await bucket.usable()).toEqual([]);
    expect(await bucket.verifyAll()).toEqual([['verified'], undefined]);
    expect(await bucket.usable()).toHaveLength(1);
  });

  test('is ended and set again by credentials that may not delete, and all findings go with the backup', async () => {
    const bucket = await Bucket.with(2);
    const refusal = jest.spyOn(bucket.store, 'delete').mockRejectedValue(new Failure('store-forbidden', 'no'));
    for (const body of [ROTTEN, ROTTEN, SNAPSHOT, SNAPSHOT, ROTTEN, SNAPSHOT]) {
      bucket.put(0, body);
      await bucket.verifyAll();
      expect(await bucket.usable()).toHaveLength(body === ROTTEN ? 1 : 2);
    }
    expect(bucket.lines.filter((line) => line.startsWith('warning'))).toEqual([]);
    refusal.mockRestore();
    await bucket.backUp({ maxCount: 1 });
    expect(bucket.store.bucket.listing(bucket.key(0))).toEqual([]);
  });

  test('gets no further finding from credentials that may not delete, while nothing has changed', async () => {
    const bucket = await Bucket.with(2);
    jest.spyOn(bucket.store, 'delete').mockRejectedValue(new Failure('store-forbidden', 'no'));
    bucket.put(0, ROTTEN);
    for (let run = 0; run < 3; run += 1) await bucket.verifyAll();
    expect(bucket.store.bucket.listing(`${bucket.key(0)}.damaged`)).toHaveLength(1);
  });

  test('that a writer has ended counts again once the backup fails for credentials that may delete', async () => {
    const bucket = await Bucket.with(2);
    for (const suffix of ['damaged', 'intact-1'])
      bucket.store.bucket.put(`${bucket.key(0)}.${suffix}`, Buffer.from('x'), NOW);
    expect(await bucket.usable()).toHaveLength(2);
    bucket.put(0, ROTTEN);
    await bucket.verifyAll();
    expect(await bucket.usable()).toHaveLength(1);
    bucket.put(0, SNAPSHOT);
    await bucket.verifyAll();
    expect(bucket.store.bucket.listing(bucket.key(0))).toHaveLength(2);
  });

  test('is ended by the next rehearsal after a repair, however many others are marked', async () => {
    const bucket = await Bucket.with(9);
    for (let at = 0; at < 8; at += 1) bucket.put(at, ROTTEN);
    await bucket.verifyAll();
    bucket.store.bucket.put(bucket.key(0), SNAPSHOT, new Date('2100-01-01'));
    const turn = { rehearsed: bucket.key(8), previous: undefined, now: NOW };
    expect(await verifyOlder(repositoryIn(bucket.store), turn, bucket.reading)).toEqual({
      repaired: [bucket.key(0)],
    });
    expect(await bucket.usable()).toEqual([bucket.key(0), bucket.key(8)]);
  });

  test('keeps it from displacing a good one, and is deleted with it', async () => {
    const bucket = await Bucket.with(2);
    bucket.put(1, ROTTEN);
    await bucket.verifyAll();
    expect((await bucket.backUp({ maxCount: 2 })).deleted).toEqual([]);
    expect((await bucket.backUp({ maxCount: 2 })).deleted).toEqual([bucket.key(0), bucket.key(1)]);
    expect(await bucket.store.head(`${bucket.key(1)}.damaged`)).toBeUndefined();
  });
});

describe('the older backup of a rehearsal', () => {
  const backups = [...Array(30).keys()].map((at) => backup((99 - at) * HOUR));
  const keys = backups.map(({ key }) => key);

  test('OLD-2: is each one in turn, while new ones are made', () => {
    let previous = keys[4];
    const turns = [5, 7, 9, 11, 13].map((latest) => {
      previous = nextInTurn(backups, { rehearsed: keys[latest] ?? '', previous, now: NOW })?.key;
      return keys.indexOf(previous ?? '');
    });
    expect(turns).toEqual([3, 2, 1, 0, 12]);
  });

  test.each([1, 7, 30])('is each one sooner or later without a state, if it runs every %i days', (days) => {
    const turns = [...Array(90).keys()].map((run) => {
      const now = new Date(NOW.getTime() + run * days * 24 * HOUR);
      return nextInTurn(backups, { rehearsed: keys[29] ?? '', previous: undefined, now })?.key;
    });
    expect(new Set(turns)).toEqual(new Set(keys.slice(0, 29)));
  });

  test('OLD-2: fails the run once if it is damaged', async () => {
    const bucket = await Bucket.with(2);
    bucket.put(0, ROTTEN);
    const turn = { rehearsed: bucket.key(1), previous: undefined, now: NOW };
    expect(await verifyOlder(repositoryIn(bucket.store), turn, bucket.reading)).toEqual({
      older: { key: bucket.key(0), result: 'damaged' },
      failure: expect.objectContaining({ code: 'snapshot-unproven' }),
    });
    expect(await verifyOlder(repositoryIn(bucket.store), turn, bucket.reading)).toEqual({});
  });
});

test('OLD-3: the inventory has every seal key that a backup needs', () => {
  const seals = [{ keyId: 'old' }, { keyId: 'new', rootKeyId: 'old' }, { keyId: 'new', rootKeyId: 'new' }, {}];
  const backups = seals.map((ids, at) => ({ ...backup((3 - at) * HOUR), seal: { type: 'static', ...ids } }));
  expect(neededSealKeys(backups).sealKeys).toEqual([
    { id: 'old', count: 2, until: '2026-12-18T01:00:00.000Z' },
    { id: 'new', count: 2, until: '2026-12-18T02:00:00.000Z' },
  ]);
});

describe('retention by calendar', () => {
  test('checks the first backup of an old period before it deletes the others', async () => {
    const bucket = await Bucket.with(60);
    bucket.put(0, Buffer.alloc(SNAPSHOT.length));
    const { notes } = await bucket.backUp({ maxCount: 30, keep: { daily: 3 } });
    expect(notes).toEqual([expect.stringContaining(`${bucket.key(0)}: does not count as a backup`)]);
    expect((await bucket.usable()).slice(0, 3)).toEqual([0, 1, 21].map((at) => bucket.key(at)));
  });

  test('RET-5: fails for a pin that does not exist, names the nearest backups, and deletes nothing', async () => {
    const bucket = await Bucket.with(3);
    const pin = bucket.key(1).replace('00.000Z', '01.000Z');
    const { deleted, failure } = await bucket.backUp({ maxCount: 1, pinned: [pin] });
    expect([deleted, failure?.code]).toEqual([[], 'retention-failed']);
    expect(failure?.message).toContain(`the pinned backup ${pin} does not exist`);
    expect(failure?.hint).toContain(`${bucket.key(1)}, ${bucket.key(2)}`);
  });

  test('makes at most 30 requests in a run that deletes one backup', async () => {
    const bucket = await Bucket.with(400);
    const limits = { maxCount: 24, keep: { daily: 14, weekly: 8, monthly: 12 }, pinned: [bucket.key(5)] };
    await bucket.backUp(limits);
    const counts: number[] = [];
    for (let run = 0; run < 30; run += 1) {
      bucket.store.requests.length = 0;
      const { deleted } = await bucket.backUp(limits);
      if (deleted.length <= 1) counts.push(bucket.store.requests.length);
    }
    // Seven are allowed for the upload.
    expect(counts.length).toBeGreaterThan(27);
    expect(Math.max(...counts) + 7).toBeLessThanOrEqual(30);
  });
});
