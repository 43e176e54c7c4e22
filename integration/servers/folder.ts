import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import { run } from '../../scripts/run.ts';
import type { TargetInput } from '../../src/api/target.ts';
import { newBucketName, type StoreServer } from './store-server.ts';

/** A folder of this machine as a store: what a volume is to a backup Job. */
export class Folder implements StoreServer {
  readonly name = 'a folder';
  readonly address: string;
  readonly credentials = {};

  private constructor(path: string) {
    this.address = path;
  }

  static async start(): Promise<Folder> {
    return new Folder(await mkdtemp(join(tmpdir(), 'backups-')));
  }

  async newBucket(name = newBucketName()): Promise<string> {
    const path = join(this.address, name);
    await mkdir(path);
    return path;
  }

  target(bucket: string, overrides: Partial<TargetInput> = {}): TargetInput {
    return { provider: 'file', bucket, ...overrides };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await rm(this.address, { recursive: true });
    } catch (error) {
      if (!['EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
      // A container has written here as another user. Without root, only a container can delete that.
      const options = ['--rm', '--pull=never', '--network=none', `--volume=${this.address}:/folder`];
      await run('docker', ['run', ...options, IMAGES.debian, 'find', '/folder', '-mindepth', '1', '-delete']);
      await rm(this.address, { recursive: true });
    }
  }
}
