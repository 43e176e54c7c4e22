/** The way into a cluster whose logins all fail, for a user who holds its recovery or unseal keys. */
import { fittingKeys, type KeyUse, type UnsealKeys, type UnsealKeySource } from '../../api/unseal-keys.ts';
import { Failure } from '../../base/failure.ts';
import { flag, joinWords, words } from '../../base/words.ts';
import type { OpenBaoNode } from '../../openbao/node.ts';
import { isRefusedFor } from '../../openbao/refusal.ts';
import { makeRootToken, readRootGeneration } from '../../openbao/root-token.ts';
import { BAO } from '../../printed/bao.ts';
import { keySets } from '../../reader/shamir.ts';

/** Sets of keys that are sent at most. Each wrong one leaves an error in the server's log. */
const MAX_SETS = 100;

/** The lines of a server's configuration that let it generate a root token without a login. */
const OPENING = {
  openbao: { line: 'disable_unauthed_generate_root_endpoints = false', place: 'the listener' },
  vault: { line: 'enable_unauthenticated_access = ["generate-root"]', place: 'the configuration' },
} as const;

/**
 * The hint for keys that may be of another time. A server keeps the number of its keys in memory, also over a restore.
 */
const OTHER_KEYS_HINT =
  'After a restore, give the keys that the cluster had when the backup was made, and restart the servers first.';

/**
 * Generates a root token. No keys are asked for unless the server would take them.
 * @param keysFor gives the user's keys
 * @throws {Failure} `config` if the server has no keys, takes none without a login, or has others
 */
export async function generateRoot(
  leader: OpenBaoNode,
  keysFor: (use: KeyUse) => UnsealKeySource,
  signal: AbortSignal,
): Promise<string> {
  const { hasRecoveryKeys, shares } = await leader.sealStatus(signal);
  if (shares === undefined) throw noKeys(leader);
  const threshold = await requireIdle(leader, signal);
  const kind = hasRecoveryKeys ? 'recovery' : 'unseal';
  const request = `Enter the ${kind} keys of ${leader.address}.`;
  const given = await keysFor({ kind, subject: 'the server', request, hint: OTHER_KEYS_HINT })(threshold);
  if (given === undefined) {
    throw new Failure('config', `${leader.address}: needs ${threshold} of its ${kind} keys`, {
      hint: words`Add ${flag('unseal-keys-file')}, or run the command in a terminal and enter them.`,
    });
  }
  for (const keys of keySets(given, Infinity).take(MAX_SETS)) {
    try {
      return await makeRootToken(leader, keys, signal);
    } catch (error) {
      if (!isRefusedFor(error, 'root-generation-aborted')) throw error;
    }
  }
  throw wrongKeys(leader, kind, given);
}

/**
 * Fails unless the server can begin to generate a root token without a login.
 * @returns how many keys the server needs
 */
async function requireIdle(leader: OpenBaoNode, signal: AbortSignal): Promise<number> {
  const generation = await readRootGeneration(leader, signal);
  if (generation === undefined) {
    const { line, place } = OPENING[(await leader.health(signal)).product];
    throw new Failure('config', `${leader.address}: generates no root token without a login`, {
      hint: `Add this line to ${place} of each server, and restart them. Remove it when you have the token:\n  ${line}`,
    });
  }
  if (!generation.started) return generation.required;
  throw new Failure('config', `${leader.address}: has already begun to generate a root token`, {
    hint:
      'Unless other key holders are entering their keys, cancel that: ' + BAO.cancelRootGeneration(leader.forCommands),
  });
}

function noKeys({ address }: OpenBaoNode): Failure {
  return new Failure('config', `${address}: has no recovery keys, so it cannot generate a root token`, {
    hint:
      'If the restored backup has some, restart the servers first. ' +
      'Otherwise restore a backup in which a login works into a new ' +
      'server. The command recover reads secrets from a backup without any login.',
  });
}

function wrongKeys({ address }: OpenBaoNode, kind: KeyUse['kind'], given: UnsealKeys): Failure {
  const isCutShort = keySets(given, Infinity).drop(MAX_SETS).next().done !== true;
  const count = fittingKeys(given).length;
  return isCutShort
    ? new Failure('config', `${address}: refused the first ${MAX_SETS} sets of the ${count} ${kind} keys`, {
        hint: joinWords([
          'Another set may be right: ',
          words`leave the keys of other clusters and times out of ${flag('unseal-keys-file')}.`,
        ]),
      })
    : new Failure('config', `${address}: refused the ${kind} keys: one is wrong, or of another cluster or time`, {
        hint: OTHER_KEYS_HINT,
      });
}
