import { Readable } from 'node:stream';
import { manifestKey } from '../../snapshot/keys.ts';
import { describeArchive, type BackupManifest } from '../../snapshot/manifest.ts';
import { pack, snapshotFiles } from '../../snapshot/testing/generate.ts';
import { verifyStream } from '../../snapshot/verify-stream.ts';
import type { Upload } from '../../stores/store.ts';
import { backup } from './backups.ts';
import { CountingStore } from './counting-store.ts';

/** A store in memory that takes uploads, and has backups with valid snapshots. */
export class CopyStore extends CountingStore {
  /** Collects an object in memory until its commit. */
  override begin(key = ''): Promise<Upload> {
    this.requests.push(`begin ${key}`);
    const chunks: Buffer[] = [];
    return Promise.resolve({
      write: (chunk) => Promise.resolve(void chunks.push(Buffer.from(chunk))),
      commit: async () => {
        const body = Buffer.concat(chunks);
        await this.putNew(key, body);
        return { key, bytes: body.length, parts: 1, provenBy: 'memory' };
      },
      abort: () => Promise.resolve(undefined),
    });
  }

  /** Adds a backup that was made `age` milliseconds ago, at a position of the Raft log. */
  async addBackup(
    age: number,
    index: number,
    changes: Partial<BackupManifest> = {},
    stored?: Date,
  ): Promise<string> {
    const snapshot = Buffer.concat([...pack(snapshotFiles({ stateBytes: 64, index }), 1)]);
    const archive = describeArchive(await verifyStream(Readable.from([snapshot])), 'static');
    const contents = { entries: 100, mounts: 0, engines: '' };
    const manifest = { ...backup(age), ...archive, contents, ...changes };
    const key = manifest.key.replace(/scheduled-\w+/, `${manifest.kind}-${manifest.cluster.id.slice(0, 8)}`);
    this.set(key, snapshot, stored ?? manifest.finished);
    this.set(
      manifestKey(key),
      Buffer.from(JSON.stringify({ ...manifest, key })),
      stored ?? manifest.finished,
    );
    return key;
  }

  /** The keys of the snapshots. */
  async snapshots(): Promise<string[]> {
    const keys = (await Array.fromAsync(this.list(''))).map(({ key }) => key);
    return keys.filter((key) => key.endsWith('.snap'));
  }
}
