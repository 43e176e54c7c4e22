/** Follows an OpenBaoRestore to its end. */
import { action, commandOf } from '../../advice/actions.ts';
import type { ChoiceView } from '../../api/candidates.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import type { Stored } from '../../kube/object.ts';
import { hasEnded, OpenBaoRestores } from '../../model/restores.ts';
import { type Access } from '../connection/access.ts';
import { type CommandProgress, warnIfInterrupted } from '../jobs/wait-for-job.ts';
import { refusal } from '../state/candidates.ts';
import type { WaitFlag } from './flags.ts';

/**
 * Waits until a restore has ended.
 * @throws {Failure} `restore-refused` or `restore-unsettled` unless it has completed
 */
export function untilRestored(
  access: Pick<Access, 'client' | 'typed'>,
  restore: Stored<OpenBaoRestore>,
  { view, ...progress }: CommandProgress & WaitFlag & { readonly view: ChoiceView },
): Promise<Stored<OpenBaoRestore>> {
  const { name } = restore.metadata;
  const cancel = commandOf(action('cancelRestore', { name }), access.typed);
  const does = restore.spec?.partial ? 'brings back what was planned' : 'replaces all data';
  const what = `the restore ${name} continues, and ${does} as soon as it can. To cancel it: ${cancel}`;
  return warnIfInterrupted(progress, what, (waiting) => followRestore(access, restore, waiting, view));
}

async function followRestore(
  { client }: Pick<Access, 'client'>,
  { metadata }: Stored<OpenBaoRestore>,
  { log, signal }: CommandProgress,
  view: ChoiceView,
): Promise<Stored<OpenBaoRestore>> {
  let logged: string | undefined;
  for (;;) {
    const restore = await client.get(OpenBaoRestores, metadata, signal);
    if (restore === undefined) throw new Failure('interrupted', `the OpenBaoRestore ${metadata.name} was deleted`);
    requireNoChoice(restore, view);
    const { phase, message, waitingForUser } = restore.status ?? {};
    // Within a phase, only instructions for the user are worth another line.
    const step = waitingForUser === true ? message : phase;
    if (step !== logged) log([phase, message].filter(Boolean).join(': '));
    logged = step;
    if (phase === 'Completed') return restore;
    if (hasEnded(restore)) {
      const code = phase === 'Failed' ? 'restore-refused' : 'restore-unsettled';
      throw new Failure(code, `the restore ${metadata.name} did not succeed: ${message ?? ''}`);
    }
    await sleep(1_000, signal);
  }
}

/**
 * The operator's message has commands too, but without the user's flags. The exit code is that of any restore that has
 * failed.
 */
export function requireNoChoice({ status }: OpenBaoRestore, view: ChoiceView): void {
  if (status?.refusal === undefined) return;
  throw refusal(status.refusal.cause, status.refusal, view).with({ code: 'restore-refused' });
}
