import { Readable } from 'node:stream';
import { verifyStream } from '../../../src/archive/verify-stream.ts';
import type { Sandbox, SandboxInput } from '../../../src/sandbox/sandbox.ts';
import { readWhole, serve } from './sandbox-server.ts';

/** Takes the place of the sandbox, which is a real process under a filter. The backup is verified as it is there. */
export async function openSandbox(input: SandboxInput): Promise<Sandbox> {
  const snapshot = await readWhole(input);
  const archive = await verifyStream(Readable.from([Buffer.from(snapshot)]));
  input.onStage('verified');
  input.onStage('accepted');
  const quoteLog = (error: unknown) => Promise.reject(error as Error);
  return {
    archive,
    ...(await serve(snapshot, input)),
    plugins: [],
    deletedGroups: [],
    quoteLog,
    // The fake has no leases, and its versions do not differ.
    waitForLeases: () => Promise.resolve(true),
    tryAuditOptions: () => Promise.resolve([]),
  };
}
