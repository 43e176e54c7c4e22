import { readFile } from 'node:fs/promises';
import { describe, expect, test } from '@jest/globals';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());

/** Runs a backup, and returns its size, the most memory that its process had, and the bytes that it wrote to disk. */
async function measured(harness: ExecutorHarness): Promise<{ bytes: number; peak: number; written: number }> {
  const running = await harness.start(['backup']);
  let peak = 0;
  let written = 0;
  const done = new AbortController();
  const end = running.ended.finally(() => done.abort());
  while (!done.signal.aborted) {
    const [status, io] = await Promise.all(
      ['status', 'io'].map((file) => readFile(`/proc/${running.pid}/${file}`, 'utf8').catch(() => '')),
    );
    peak = Math.max(peak, Number(/VmHWM:\s+(\d+)/.exec(status ?? '')?.[1] ?? 0) * 1_024);
    written = Math.max(written, Number(/^write_bytes: (\d+)/m.exec(io ?? '')?.[1] ?? 0));
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  const { report, stderr } = await end;
  if (report?.ok !== true) throw new Error(stderr);
  return { bytes: (report.backup as { bytes: number }).bytes, peak, written };
}

describe('a large snapshot', () => {
  test('ARCH-1: streams: its size is neither kept in memory nor written to disk', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    await openbao().fill(260_000_000);
    const { bytes, peak, written } = await measured(harness);
    expect(bytes).toBeGreaterThan(190_000_000);
    expect(peak).toBeGreaterThan(0);
    expect(peak).toBeLessThan(bytes);
    expect(written).toBeLessThan(1_000_000);
  });
});
