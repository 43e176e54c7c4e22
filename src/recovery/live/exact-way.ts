/** Where `recover` gives only a likeness, or nothing, it offers the partial restore that gives the original. */
import type { Miss } from '../../api/recovered.ts';
import { nameOf } from '../../archive/backup-names.ts';
import type { Failure } from '../../base/failure.ts';
import { note, type Words, words } from '../../base/words.ts';
import { partialRestoreCommand } from '../../printed/executor.ts';
import type { PartialChoice } from '../../printed/kubectl.ts';
import type { RecoverFlags } from '../common/flags.ts';
import type { ServerIdentity } from './identity.ts';
import type { LiveServer } from './server.ts';

/** The flags of `recover`, with those by which either program chooses where backups are read. */
export type SourcedFlags = RecoverFlags & Pick<PartialChoice, 'asOf' | 'copy' | 'withoutManifest'>;

/** The partial restore of one path that reads the backup with this key from where `recover` has read it. */
export function restoreFromSameBackup(key: string, only: string, flags: SourcedFlags): Words {
  // An ID is looked up only in the cluster's own folder, so the user's key or file stays.
  const backup = flags.backup?.includes('/') === true ? flags.backup : nameOf(key);
  return inSameStore({ backup, only }, flags);
}

function inSameStore(choice: PartialChoice, { asOf, copy, withoutManifest }: SourcedFlags): Words {
  return partialRestoreCommand({ ...choice, asOf, copy, withoutManifest });
}

/** The note before an engine is enabled again at its own path, in the cluster of the backup. Otherwise none. */
export function offerOriginalEngine(
  { backup, namespace, mount }: { readonly backup: string; readonly namespace: string; readonly mount: string },
  { action, to }: { readonly action: string | undefined; readonly to?: string | undefined },
  { server, live }: { readonly server: ServerIdentity; readonly live: LiveServer },
  flags: SourcedFlags,
): Words[] {
  if (action !== 'enable' || to !== undefined || server.isOther) return [];
  const only = (namespace + mount).slice(live.namespace.length);
  const why = 'recover enables a new engine. To get the original back, with its UUID and all its data, run instead:';
  return [words`${note(why)}\n  ${restoreFromSameBackup(backup, only, flags)}`];
}

/** Ends the failure of a miss with the command, if there is one. The newest backup may be from after the loss. */
export function withPartialRestore(
  failure: Failure,
  { restorable }: Miss,
  flags: SourcedFlags,
  userNamespace: string,
): Failure {
  if (restorable === undefined) return failure;
  const { backup, before = 'TIME' } = flags;
  const source = backup === undefined ? { before } : { backup };
  const command = inSameStore({ ...source, only: restorable.slice(userNamespace.length) }, flags);
  return failure.with({ hint: words`${failure.hintWords ?? ''}\nTo restore it from before the loss:\n  ${command}` });
}
