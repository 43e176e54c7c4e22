/** Where `recover` gives only a likeness, or nothing, it offers the partial restore that gives the original. */
import type { Miss } from '../../api/recovered.ts';
import { nameOf } from '../../archive/backup-names.ts';
import type { Failure } from '../../base/failure.ts';
import { note, type Words, words } from '../../base/words.ts';
import { partialRestoreCommand } from '../../printed/executor.ts';
import type { RecoverFlags } from '../common/flags.ts';
import type { ServerIdentity } from './identity.ts';

/**
 * The note before an engine is enabled again at its own path, in the cluster of the backup. Otherwise none.
 * @param userNamespace what the paths of a command are relative to
 */
export function offerOriginalEngine(
  { backup, namespace, mount }: { readonly backup: string; readonly namespace: string; readonly mount: string },
  { action, to }: { readonly action: string | undefined; readonly to?: string | undefined },
  server: ServerIdentity,
  userNamespace: string,
): Words[] {
  if (action !== 'enable' || to !== undefined || server.isOther) return [];
  const only = (namespace + mount).slice(userNamespace.length);
  const why = 'recover enables a new engine. To get the original back, with its UUID and all its data, run instead:';
  return [words`${note(why)}\n  ${partialRestoreCommand({ backup: nameOf(backup), only })}`];
}

/** Ends the failure of a miss with the command, if there is one. The newest backup may be from after the loss. */
export function withPartialRestore(
  failure: Failure,
  { restorable }: Miss,
  { backup, before = 'TIME' }: RecoverFlags,
  userNamespace: string,
): Failure {
  if (restorable === undefined) return failure;
  const source = backup === undefined ? { before } : { backup };
  const command = partialRestoreCommand({ ...source, only: restorable.slice(userNamespace.length) });
  return failure.with({ hint: words`${failure.hintWords ?? ''}\nTo restore it from before the loss:\n  ${command}` });
}
