/** Starts a sandbox on a merged snapshot, before a live cluster gets one. */
import type { PartialItem } from '../../../api/partial-restore.ts';
import { asFailure, Failure } from '../../../base/failure.ts';
import { printable } from '../../../base/layout.ts';
import { words } from '../../../base/words.ts';
import type { MergedSnapshot } from '../../../merge/merged-snapshot.ts';
import type { SandboxAccess } from '../../../sandbox/engines.ts';
import { PROGRAM_SETTING } from '../../../sandbox/server.ts';
import { keysMissing } from '../open-backup.ts';
import { openWithEitherSeal } from '../open-sandbox.ts';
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
  const { sandbox } = await openWithEitherSeal(settings, { chunks, isQuick: true, onStage: () => undefined, signal });
  try {
    if (sandbox.open === undefined) throw keysMissing(fresh.facts, settings);
    const access = { node: sandbox.node, token: sandbox.open.token, signal };
    for (const item of items.filter(({ untried }) => untried === undefined)) await requireResponse(access, item);
  } finally {
    await sandbox.close();
  }
}

async function requireResponse(
  { node, token, signal }: SandboxAccess,
  { kind, path, id = '' }: PartialItem,
): Promise<void> {
  // The plugin of any mount gives its own help, and a mount whose plugin has not started has no route.
  const query = kind === 'engine' || kind === 'auth' ? { help: '1' } : undefined;
  const byKind: Partial<Record<PartialItem['kind'], string>> = {
    namespace: `${path}sys/mounts`,
    entity: path.replace(/(?<=identity\/entity\/)name\/.*/s, `id/${id}`),
    group: path.replace(/(?<=identity\/group\/)name\/.*/s, `id/${id}`),
  };
  const response = await node.request('GET', byKind[kind] ?? path, { token, query, signal }).catch(asFailure);
  signal.throwIfAborted();
  if (response !== undefined && !(response instanceof Failure)) return;
  const why = response?.words ?? 'it is not there';
  throw new Failure('rehearsal-failed', words`${printable(path)} does not respond in the sandbox: ${why}`, {
    hint: words`Check that ${PROGRAM_SETTING} is the version of the servers, or leave it out with --except.`,
  });
}
