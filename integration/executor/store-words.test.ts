/** Responses of other stores, as public reports describe them, from a proxy before MinIO. */
import { expect, test } from '@jest/globals';
import { append } from '../faults/body-faults.ts';
import { type Fault, FaultProxy } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';
import type { Run } from './program.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());

const error = (status: number, code: string, message: string) => ({
  status,
  body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>`,
});

/** Runs commands on a bucket with one backup, through a proxy with this fault. */
async function runWith(fault: Fault, ...commands: string[][]): Promise<Run[]> {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await harness.run(['backup']);
  await using proxy = await FaultProxy.start(minio().address);
  proxy.inject(fault);
  const runs: Run[] = [];
  for (const args of commands) runs.push(await harness.run(args, { target: { endpoint: proxy.address } }));
  return runs;
}

test.each([
  ['AuthorizationHeaderMalformed', 'unexpected scope: 20260101/us-east-1/s3/aws4_request', 'unexpected scope'],
  ['ExpiredToken', 'The provided token has expired.', 'the temporary credentials have expired'],
])('%s is explained, although the first request is a HEAD without a body', async (code, message, shown) => {
  const runs = await runWith({ respondWith: error(400, code, message) }, ['backup'], ['check']);
  for (const { stderr } of runs) expect(stderr).toContain(shown);
});

test('a cap on downloads is named', async () => {
  const respondWith = error(403, 'AccessDenied', 'Cannot download file, download bandwidth cap exceeded.');
  const [run] = await runWith({ when: ({ path }) => path.endsWith('.snap'), respondWith }, ['verify', 'latest']);
  expect(run).toMatchObject({ exitCode: 22, stderr: expect.stringContaining('bandwidth cap exceeded') });
});

test("R2's bucket lock fails no backup, and check does not call the bucket unprotected", async () => {
  const respondWith = error(409, 'ObjectLockedByBucketPolicy', 'The object is locked by the bucket policy.');
  const [backup, check] = await runWith(
    { when: ({ method, query }) => method === 'DELETE' && !query.has('uploadId'), respondWith },
    ['backup', '--max-count=1'],
    ['check'],
  );
  expect(backup).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('protected from deletion') });
  expect(check?.report?.protection?.kind).toBe('unknown');
});

test('a gateway that sends no Content-Length delivers a backup', async () => {
  const [run] = await runWith({ response: append('') }, ['verify', 'latest']);
  expect(run).toMatchObject({ exitCode: 0 });
});
