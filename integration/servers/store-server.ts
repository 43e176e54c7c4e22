import { randomBytes } from 'node:crypto';
import type { TargetInput } from '../../src/api/target.ts';

/**
 * A real object store for tests. All of them look alike, so that one suite can test every store against the contract.
 */
export interface StoreServer extends AsyncDisposable {
  /** For names of tests: `MinIO over https`. */
  readonly name: string;
  /** Its address on this machine, without a slash at the end. */
  readonly address: string;
  /** What a credentials Secret for it contains, `caCert` included when it speaks https. */
  readonly credentials: Readonly<Record<string, string>>;

  /** Makes an empty bucket (Azure: container) and returns its name: one of its own, unless `name` is given. */
  newBucket(name?: string): Promise<string>;

  /** The target that a user would write for a bucket here. */
  target(bucket: string, overrides?: Partial<TargetInput>): TargetInput;
}

/** How a test reaches a server. */
export interface Reach {
  /** Without a slash at its end. */
  readonly address: string;
  /** The authority to trust, as PEM, when it speaks https. */
  readonly ca: string | undefined;
  /** Disposed of with the server: its container, or its port-forward. */
  readonly resource: AsyncDisposable;
}

/** A name that no other bucket has. */
export function newBucketName(): string {
  return `backups-${randomBytes(6).toString('hex')}`;
}
