import type { RehearsalResult } from '../operations/rehearse/rehearse.ts';
import { markRehearsed, verifyOlder } from '../operations/verify/older.ts';
import { LATEST } from '../repository/select.ts';
import type { BackupSource } from './backup-source.ts';
import type { CommandInput } from './command.ts';

/** Without a backup there is only a failure. */
type Tried = Pick<RehearsalResult, 'failure'> & {
  readonly rehearsal: RehearsalResult['rehearsal'] | undefined;
};

/** Follows a rehearsal: marks the backups that it found damaged or, if the latest has passed, verifies an older one. */
export async function withOlder(
  tried: Tried,
  { repository, selector }: BackupSource,
  input: CommandInput,
): Promise<Tried> {
  const { rehearsal } = tried;
  if (repository === undefined || rehearsal === undefined) return tried;
  await markRehearsed(repository, rehearsal.damaged ?? [], input);
  if (tried.failure !== undefined || selector.wanted !== LATEST || selector.before !== undefined)
    return tried;
  const turn = { rehearsed: rehearsal.key, previous: input.settings.verifiedLast, now: input.now() };
  const { failure, ...found } = await verifyOlder(repository, turn, input);
  return { rehearsal: { ...rehearsal, ...found }, failure };
}
