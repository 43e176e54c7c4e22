import type { PartialSelection } from '../../../api/partial-restore.ts';
import { login } from '../../../openbao/login.ts';
import type { OpenBaoNode } from '../../../openbao/node.ts';
import type { Repository } from '../../repository/repository.ts';
import type { SandboxSettings, SettingsFor } from '../open-settings.ts';
import { findLeaderWithRetries, type RestoreInput } from '../restore/restore.ts';

/** What a partial restore works with. */
export interface PartialInput extends RestoreInput {
  readonly selection: PartialSelection;
  readonly allowsLostWrites: boolean;
  /** The store that gets its records. A drill has none. */
  readonly destination: Repository | undefined;
  readonly settingsFor: SettingsFor<SandboxSettings>;
  /** Where the two snapshots are kept, as encrypted as they come. */
  readonly folder: string;
  readonly now: () => Date;
}

/** A login at the active server. Unlike after a whole restore, its token stays valid. */
export interface LeaderSession extends AsyncDisposable {
  readonly leader: OpenBaoNode;
  readonly token: string;
}

/** Finds the active server, and logs in. */
export async function openLeaderSession(input: PartialInput): Promise<LeaderSession> {
  await using resources = new AsyncDisposableStack();
  const leader = resources.adopt(await findLeaderWithRetries(input), (node) => node.close());
  const { token } = resources.adopt(await login(leader, input.credentials(), input.signal), (session) => session.end());
  const kept = resources.move();
  return { leader, token, [Symbol.asyncDispose]: () => kept.disposeAsync() };
}
