/** Why a comparison got no snapshot of the live data. */
import { VIA_BACKUP } from '../../api/preview.ts';
import { asFailure, type Failure } from '../../base/failure.ts';
import { words } from '../../base/words.ts';
import { ABORTED_READ } from '../../openbao/limits.ts';
import { SNAPSHOT_PATH } from '../../openbao/snapshot.ts';

/** The fix for a token that may not read {@link SNAPSHOT_PATH}. */
export const SNAPSHOT_HINT = `The token's policy needs: path "${SNAPSHOT_PATH}" { capabilities = ["read"] }`;

/** Replaces the hints that are meant for a backup, and name its flags. */
export function withLiveHint(error: unknown): Failure {
  const failure = asFailure(error);
  if (failure.reason === ABORTED_READ) return failure.with({ hint: `Try again. ${VIA_BACKUP}` });
  return failure.code === 'server-forbidden' ? failure.with({ hint: SNAPSHOT_HINT }) : failure;
}

/** As {@link withLiveHint}, with a message that names the live data. */
export function unreadLiveData(error: unknown): Failure {
  const failure = withLiveHint(error);
  if (failure.code === 'interrupted') return failure;
  return failure.with({ message: words`the live data cannot be read: ${failure.words}` });
}
