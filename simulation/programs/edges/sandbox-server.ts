import { Failure } from '../../../src/base/failure.ts';
import { OpenBaoNode } from '../../../src/openbao/node.ts';
import type { Sandbox, SandboxInput } from '../../../src/sandbox/sandbox.ts';
import { host } from './host.ts';

/** All bytes of the backup that a sandbox is to open. */
export async function readWhole({ chunks }: Pick<SandboxInput, 'chunks'>): Promise<Buffer> {
  return Buffer.concat(await Array.fromAsync(await chunks(), (chunk) => Buffer.from(chunk)));
}

/**
 * Starts a simulated server on a snapshot.
 * @throws {Failure} `rehearsal-failed` if the seal does not open it
 */
export async function serve(
  snapshot: Buffer,
  { seal }: Pick<SandboxInput, 'seal'>,
): Promise<Pick<Sandbox, 'node' | 'open' | 'readAuditDevices' | 'close'>> {
  const { process, outside } = host();
  const options = (seal?.options ?? {}) as Record<string, string>;
  const open = await process.request(() => outside.openSandbox(process, snapshot, options));
  if (open === undefined) throw new Failure('rehearsal-failed', 'the sandbox stayed sealed');
  const node = new OpenBaoNode({ timeout: 60_000 }, open.address);
  const readAuditDevices = () => Promise.resolve(open.auditDevices);
  return { node, open, readAuditDevices, close: () => Promise.try(open.close).finally(() => node.close()) };
}
