/**
 * Adds secrets to a snapshot of a server, and has the server restore it: half a million writes would take an hour.
 * It is a process of its own, since a parent with gigabytes of memory would start each measured program more slowly.
 */
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { Storage } from '../../src/reader/testing/storage.ts';
import { sendSnapshot, takeSandboxSnapshot } from '../../src/sandbox/requests.ts';
import { rewriteBackup } from '../../src/sandbox/rewrite-backup.ts';
import { unpackBackup } from '../../src/sandbox/unpack-backup.ts';
import { addSecrets, type ManySecrets } from '../servers/many-secrets.ts';

/** The only argument of this program, as JSON. */
export interface Filling {
  readonly address: string;
  readonly ca: string;
  readonly token: string;
  /** In hexadecimal digits. */
  readonly sealKey: string;
  readonly secrets: ManySecrets;
  /** Milliseconds for one request. */
  readonly timeout: number;
}

const { address, ca, token, sealKey, secrets, timeout } = JSON.parse(process.argv[2] ?? '') as Filling;
const { signal } = new AbortController();
const node = new OpenBaoNode({ timeout, ca }, address);
try {
  const storage = await Storage.open(await takeSandboxSnapshot(node, token, signal), Buffer.from(sealKey, 'hex'));
  const before = new Map(storage.entries);
  addSecrets(storage, secrets);
  const added = storage.state(storage.paths().filter((path) => storage.entries.get(path) !== before.get(path)));
  const tar = await Array.fromAsync(
    rewriteBackup(unpackBackup(takeSandboxSnapshot(node, token, signal)), added, () => undefined),
  );
  await sendSnapshot(node, token, tar, signal);
} finally {
  node.close();
}
