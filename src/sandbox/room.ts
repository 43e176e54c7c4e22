/** Refuses work that does not fit this machine, before it starts. */
import { statfsSync } from 'node:fs';
import { Failure, messageOf } from '../base/failure.ts';
import { formatBytes } from '../base/units.ts';
import { byPlace, flag, words } from '../base/words.ts';

/**
 * Refuses a folder that has too little free space. A sandbox must not fill a disk that it may share with a running
 * OpenBao.
 * @param user what needs the space
 * @throws {Failure} `config`
 */
export function requireWorkSpace(folder: string, neededBytes: number, user: string): void {
  let free: number;
  try {
    const { bavail, bsize } = statfsSync(folder);
    free = bavail * bsize;
  } catch (error) {
    throw new Failure('config', words`${flag('work-dir')}: ${messageOf(error)}`, {
      cause: error,
      hint: 'Name a folder that exists.',
    });
  }
  if (neededBytes <= free) return;
  const problem = `${user} needs ${formatBytes(neededBytes)}, but ${folder} has ${formatBytes(free)} free`;
  throw new Failure('config', words`${flag('work-dir')}: ${problem}`, {
    hint: byPlace({
      kubernetes: 'Give the node more room: the sandbox uses its disk.',
      machine: 'Name a folder on a larger volume.',
    }),
  });
}

/**
 * The memory that a sandbox needs for a large backup. With less, no rehearsal of such a backup has passed: see
 * docs/contributing/benchmarks.md.
 */
const LEAST_MEMORY_MIB = 192;
const LARGE_BACKUP_BYTES = 100e6;

/**
 * Refuses a large backup if this process may use too little memory. The kernel would end such a run without a message.
 * @throws {Failure} `config`
 */
export function requireSandboxMemory(backupBytes: number): void {
  if (backupBytes < LARGE_BACKUP_BYTES) return;
  const limitMib = Math.floor((process.constrainedMemory() || Infinity) / 2 ** 20);
  if (limitMib >= LEAST_MEMORY_MIB) return;
  const need = `a sandbox for ${formatBytes(backupBytes)} needs at least ${LEAST_MEMORY_MIB} MiB of memory`;
  const setting = byPlace({
    kubernetes: 'the memory limit in spec.backup.rehearsal.resources',
    machine: 'the memory limit of its container or service',
  });
  throw new Failure('config', `${need}, but this run may use only ${limitMib} MiB`, { hint: words`Raise ${setting}.` });
}
