import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { aptDownload } from './apt.ts';
import { cacheFolder, fillOnce } from './cache.ts';
import { step } from './progress.ts';
import { run, succeeds } from './run.ts';

/** Prometheus, and the program that tests its rules. */
export interface Prometheus {
  readonly prometheus: string;
  readonly promtool: string;
}

/**
 * Finds Prometheus on the PATH, or takes it out of the package of Debian or Ubuntu. Installing that would start a service
 * on this machine, and need root.
 * @throws {Error} naming what is missing
 */
export async function ensurePrometheus(): Promise<Prometheus> {
  if (await isInstalled()) return { prometheus: 'prometheus', promtool: 'promtool' };
  const folder = join(cacheFolder(), 'prometheus');
  await fillOnce(folder, (scratch) =>
    step('Get Prometheus', async (at) => {
      const file = await aptDownload('prometheus', scratch, at);
      await run('dpkg', ['--extract', file, scratch]);
      await rm(file);
    }),
  );
  return { prometheus: join(folder, 'usr/bin/prometheus'), promtool: join(folder, 'usr/bin/promtool') };
}

/** Whether {@link ensurePrometheus} has a way to get it. */
export async function isPrometheusAvailable(): Promise<boolean> {
  return (await isInstalled()) || succeeds('apt-get', '--version');
}

async function isInstalled(): Promise<boolean> {
  return (await succeeds('prometheus', '--version')) && succeeds('promtool', '--version');
}
