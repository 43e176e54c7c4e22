/** Starts a sandbox on a merged snapshot, before a live cluster gets one. */
import type { PartialItem } from '../../../api/partial-restore.ts';
import { Failure } from '../../../base/failure.ts';
import { printable } from '../../../base/layout.ts';
import { words } from '../../../base/words.ts';
import type { MergedSnapshot } from '../../../merge/merged-snapshot.ts';
import { askSandbox, problemOfRead } from '../../../questions/ask.ts';
import { askMount } from '../../../questions/check-parts.ts';
import { type MountInSandbox, readMountedEngines } from '../../../sandbox/engines.ts';
import { PROGRAM_SETTING } from '../../../sandbox/server.ts';
import { type UnsealedSandbox, withUnsealedSandbox } from '../open-sandbox.ts';
import type { FreshSnapshot } from './fresh.ts';
import type { PartialInput } from './input.ts';

/**
 * Demands that the server starts with the real seal, and that each item responds.
 * @throws {Failure} `rehearsal-failed`; `snapshot-unproven` for a damaged entry of the backup
 */
export async function rehearseMerge(
  { settingsFor, log, signal }: PartialInput,
  fresh: FreshSnapshot,
  snapshot: MergedSnapshot,
  items: readonly PartialItem[],
): Promise<void> {
  log('trying the merged data in a sandbox without a network');
  const settings = await settingsFor({ ...fresh.facts, bytes: snapshot.bytes }, fresh.reader);
  const chunks = () => Promise.resolve(snapshot.chunks());
  await withUnsealedSandbox({ facts: fresh.facts, settings, chunks, signal }, async (sandbox) => {
    const { mounts } = await readMountedEngines(sandbox.access);
    for (const item of items.filter(({ untried }) => untried === undefined)) {
      const problem = await problemOf(sandbox, mounts, item);
      if (problem === undefined) continue;
      throw new Failure('rehearsal-failed', printable(`${item.path} does not respond in the sandbox: ${problem}`), {
        hint: words`Check that ${PROGRAM_SETTING} is the version of the servers, or leave it out with --except.`,
      });
    }
  });
}

async function problemOf(
  { access, plugins }: UnsealedSandbox,
  mounts: readonly MountInSandbox[],
  { kind, path, id = '' }: PartialItem,
): Promise<string | undefined> {
  if (kind === 'engine' || kind === 'auth') {
    const mount = mounts.find(({ uuid }) => uuid === id);
    return mount === undefined ? 'it is missing' : (await askMount(access, mount, plugins)).problem;
  }
  const byKind: Partial<Record<PartialItem['kind'], string>> = {
    namespace: `${path}sys/mounts`,
    entity: path.replace(/(?<=identity\/entity\/)name\/.*/s, `id/${id}`),
    group: path.replace(/(?<=identity\/group\/)name\/.*/s, `id/${id}`),
  };
  return problemOfRead(await askSandbox(access, 'GET', byKind[kind] ?? path));
}
