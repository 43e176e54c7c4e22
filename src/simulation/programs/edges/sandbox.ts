import { Readable } from 'node:stream';
import { Failure } from '../../../base/failure.ts';
import { OpenBaoNode } from '../../../openbao/node.ts';
import type { Sandbox, SandboxInput } from '../../../sandbox/sandbox.ts';
import { verifyStream } from '../../../archive/verify-stream.ts';
import { host } from './host.ts';

/** Takes the place of the sandbox, which is a real process under a filter. The backup is verified as it is there. */
export async function openSandbox({ chunks, onStage, seal }: SandboxInput): Promise<Sandbox> {
  const { process, outside } = host();
  const snapshot = Buffer.concat(await Array.fromAsync(await chunks(), (chunk) => Buffer.from(chunk)));
  const archive = await verifyStream(Readable.from([Buffer.from(snapshot)]));
  onStage('verified');
  onStage('accepted');
  const options = (seal?.options ?? {}) as Record<string, string>;
  const opened = await process.request(() => outside.openSandbox(process, snapshot, options));
  if (opened === undefined) throw new Failure('rehearsal-failed', 'the sandbox stayed sealed');
  const node = new OpenBaoNode({ timeout: 60_000 }, opened.address);
  return {
    archive,
    node,
    open: opened,
    plugins: [],
    auditDevices: () => Promise.resolve([]),
    close: () => Promise.try(opened.close).finally(() => node.close()),
  };
}
