import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { clusterPrefix, endedKey, manifestKey, objectKey, startedKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { shortId } from '../../archive/short-id.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { contentsWith, DAY_MS } from '../../history/testing/days.ts';
import { LOCATION } from './backups.ts';

/** A store in a temporary folder, for commands. The backups of `add` have no real snapshot. */
export class Folder implements Disposable {
  readonly path = mkdtempSync(join(tmpdir(), 'backups-'));
  /** The flags that name it. */
  readonly flags = ['--provider=file', `--bucket=${this.path}`, '--namespace=security', '--cluster=prod'];
  #index = 100;

  [Symbol.dispose](): void {
    rmSync(this.path, { recursive: true });
  }

  /**
   * Adds a backup of the server `server`, which was made some days ago.
   * @param engines as a manifest lists them
   */
  add(
    days: number,
    engines: string,
    { server = 'prod-1', ...changes }: Partial<BackupManifest> & { readonly server?: string } = {},
  ): { readonly key: string; readonly id: string } {
    const time = new Date(Date.now() - days * DAY_MS);
    const manifest = aManifest({
      bytes: 4,
      started: time,
      finished: time,
      contents: contentsWith(engines),
      raft: { index: (this.#index += 1), term: 1, members: [`${server}@${server}:8201`], membersIndex: 1 },
      source: { role: 'leader', address: `https://${server}:8200` },
      ...changes,
    });
    const key = objectKey({ ...LOCATION, time, kind: manifest.kind, clusterId: manifest.cluster.id });
    this.put(key, 'snap', time);
    this.put(manifestKey(key), JSON.stringify({ ...manifest, key }), time);
    return { key, id: shortId(key) };
  }

  /** Adds the records of a confirmed restore into a server. */
  restore(days: number, restored: string, server: string): void {
    const time = new Date(Date.now() - days * DAY_MS);
    const key = startedKey(clusterPrefix(LOCATION), time, 'abcdef01');
    this.put(key, JSON.stringify({ restored, time, servers: [`https://${server}:8200`] }), time);
    this.put(endedKey(key), JSON.stringify({ time, applied: true, clusterId: aManifest().cluster.id }), time);
  }

  /** Stores an object, at a time that is not later than now. */
  put(key: string, text: string | Buffer, time = new Date()): void {
    const path = join(this.path, key);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    if (time.getTime() < Date.now()) utimesSync(path, time, time);
  }
}
