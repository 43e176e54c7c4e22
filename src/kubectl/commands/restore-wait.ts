/** Follows an OpenBaoRestore to its end. */
import { action, commandOf } from '../../advice/actions.ts';
import type { ChoiceView } from '../../api/candidates.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import type { Stored } from '../../kube/object.ts';
import { hasEnded, isPlanOnly, OpenBaoRestores, restoreJobName } from '../../model/restores.ts';
import { type Access } from '../connection/access.ts';
import type { KeyHandOver } from '../jobs/hand-over-keys.ts';
import { withProgressOf } from '../jobs/relay-progress.ts';
import { type CommandProgress, warnIfInterrupted } from '../jobs/wait-for-job.ts';
import { refusal } from '../state/candidates.ts';
import type { WaitFlag } from './flags.ts';

/** What a wait for a restore has. */
export interface RestoreWatch extends CommandProgress {
  /** For a restore with `typedUnsealKeys`. */
  readonly handOver?: KeyHandOver | undefined;
}

/**
 * Waits until a restore has ended.
 * @throws {Failure} `restore-refused` or `restore-unsettled` unless it has completed
 */
export function untilRestored(
  access: Pick<Access, 'client' | 'typed' | 'flags'>,
  restore: Stored<OpenBaoRestore>,
  { view, handOver, ...progress }: RestoreWatch & WaitFlag & { readonly view: ChoiceView },
): Promise<Stored<OpenBaoRestore>> {
  const { name } = restore.metadata;
  const cancel = commandOf(action('cancelRestore', { name }), access.typed);
  const does = restore.spec?.partial ? 'brings back what was planned' : 'replaces all data';
  const keys = handOver ? ' If it still lacks the unseal keys, repeat this command.' : '';
  const what = `the restore ${name} continues, and ${does} as soon as it can.${keys} To cancel it: ${cancel}`;
  return warnIfInterrupted(progress, what, (waiting) => followRestore(access, restore, { ...waiting, handOver }, view));
}

/**
 * Reads a restore every second, and returns it once it has ended.
 * @param onRead gets each state, the last one too, and may end the wait by throwing
 * @throws {Failure} `interrupted` if the restore is deleted
 */
export function pollRestore(
  access: Pick<Access, 'client' | 'flags'>,
  metadata: Stored<OpenBaoRestore>['metadata'],
  { log, signal, handOver }: RestoreWatch,
  onRead: (restore: OpenBaoRestore) => void,
): Promise<Stored<OpenBaoRestore>> {
  let job: string | undefined;
  const poll = async (): Promise<Stored<OpenBaoRestore>> => {
    for (;;) {
      const restore = await access.client.get(OpenBaoRestores, metadata, signal);
      if (restore === undefined) throw new Failure('interrupted', `the OpenBaoRestore ${metadata.name} was deleted`);
      job = longJobOf(restore);
      onRead(restore);
      if (hasEnded(restore)) return restore;
      if (restore.spec?.partial?.typedUnsealKeys && job === jobWithKeys(restore))
        await handOver?.(restore, job, signal);
      await sleep(1_000, signal);
    }
  };
  return withProgressOf(access, () => job, log, poll());
}

function jobWithKeys(restore: Stored<OpenBaoRestore>): string {
  return restoreJobName(restore, isPlanOnly(restore) ? 'plan' : 'restore');
}

/** The Job that reads or writes a whole backup at this point of a restore. */
function longJobOf(restore: Stored<OpenBaoRestore>): string | undefined {
  const { spec, status } = restore;
  if (status?.phase === 'Restoring') return restoreJobName(restore, 'restore');
  if (status?.phase !== 'Preparing') return undefined;
  if (status.key === undefined) return restoreJobName(restore, 'check');
  return restoreJobName(restore, spec?.partial?.dryRun === true ? 'plan' : 'snapshot');
}

async function followRestore(
  access: Pick<Access, 'client' | 'flags'>,
  { metadata }: Stored<OpenBaoRestore>,
  watch: RestoreWatch,
  view: ChoiceView,
): Promise<Stored<OpenBaoRestore>> {
  let logged: string | undefined;
  const ended = await pollRestore(access, metadata, watch, (restore) => {
    requireNoChoice(restore, view);
    const { phase, message, waitingForUser } = restore.status ?? {};
    // Within a phase, only instructions for the user are worth another line.
    const step = waitingForUser === true ? message : phase;
    if (step !== logged) watch.log([phase, message].filter(Boolean).join(': '));
    logged = step;
  });
  const { phase, message = '' } = ended.status ?? {};
  if (phase === 'Completed') return ended;
  const code = phase === 'Failed' ? 'restore-refused' : 'restore-unsettled';
  throw new Failure(code, `the restore ${metadata.name} did not succeed: ${message}`);
}

/**
 * Fails with the candidates if a restore was refused. The operator's message has commands too, but without the user's
 * flags. The exit code is that of any restore that has failed.
 */
export function requireNoChoice({ status }: OpenBaoRestore, view: ChoiceView): void {
  if (status?.refusal === undefined) return;
  throw refusal(status.refusal.cause, status.refusal, view).with({ code: 'restore-refused' });
}
