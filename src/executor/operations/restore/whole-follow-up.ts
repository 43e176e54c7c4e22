import { cliOf } from '../../../api/product.ts';
import type { VerifiedArchive } from '../../../archive/archive.ts';
import type { ServerSide } from '../../../archive/fit.ts';
import { readUnsealedNamespaces } from '../../../openbao/sealable-namespaces.ts';
import { hasStandbyReads } from '../../../openbao/state.ts';
import { hasSealableNamespaces } from '../../inspect/key-changes.ts';
import type { FollowUp } from './follow-up.ts';
import { openLeaderSession } from './leader-session.ts';
import type { LiveKeysInput } from './live-keys.ts';

/** What follows a whole restore. Without keys a backup shows no names, so the servers are asked for namespaces. */
export async function findWholeFollowUp(
  input: LiveKeysInput,
  archive: VerifiedArchive,
  { product = 'openbao', version = '' }: ServerSide,
): Promise<FollowUp> {
  return {
    program: cliOf(product),
    hasReadingStandbys: hasStandbyReads({ product, version }),
    sealableNamespaces: hasSealableNamespaces(archive) ? await askForNamespaces(input) : [],
    staticRoles: archive.hasStaticRoles === true ? 'Unnamed' : [],
    reachesOutside: archive.reachesOutside === true,
  };
}

async function askForNamespaces(input: LiveKeysInput): Promise<FollowUp['sealableNamespaces']> {
  try {
    await using session = await openLeaderSession(input);
    return await readUnsealedNamespaces(session.leader, session.token, input.signal);
  } catch {
    input.signal.throwIfAborted();
    return 'Unnamed';
  }
}
