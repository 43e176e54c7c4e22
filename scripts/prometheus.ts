import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { aptExtract } from './apt.ts';
import { cacheFolder, fillOnce } from './cache.ts';
import { step } from './progress.ts';
import { succeeds } from './run.ts';

/** Prometheus, and the program that tests its rules. */
export interface Prometheus {
  readonly prometheus: string;
  readonly promtool: string;
}

/**
 * Finds Prometheus on the PATH, or takes it out of the packages of Debian or Ubuntu. Installing those would start a
 * service on this machine, and need root.
 * @throws {Error} naming what is missing
 */
export async function ensurePrometheus(): Promise<Prometheus> {
  if (await isInstalled()) return { prometheus: 'prometheus', promtool: 'promtool' };
  const prometheus = await fromPackage('prometheus');
  const beside = join(prometheus, '../promtool');
  // Since Debian 13, promtool is a package of its own.
  return { prometheus, promtool: existsSync(beside) ? beside : await fromPackage('promtool') };
}

/** Whether {@link ensurePrometheus} has a way to get Prometheus. */
export async function isPrometheusAvailable(): Promise<boolean> {
  return (await isInstalled()) || succeeds('apt-get', '--version');
}

async function fromPackage(name: keyof Prometheus): Promise<string> {
  const folder = join(cacheFolder(), name);
  await fillOnce(folder, (scratch) => step(`Get ${name}`, (at) => aptExtract(name, scratch, at)));
  return join(folder, 'usr/bin', name);
}

async function isInstalled(): Promise<boolean> {
  return (await succeeds('prometheus', '--version')) && succeeds('promtool', '--version');
}
