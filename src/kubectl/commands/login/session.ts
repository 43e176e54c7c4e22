import { messageOf } from '../../../base/failure.ts';
import { warning, type Words } from '../../../base/words.ts';
import { EMERGENCY_MINUTES } from '../../../model/emergency-login.ts';
import { OpenBaoNode } from '../../../openbao/node.ts';
import { ignoreForbidden } from '../../../recovery/live/permissions.ts';
import type { Endpoint } from '../../live/port-forward.ts';
import type { SendRequest } from './emergency-advice.ts';

/** Milliseconds for each request, and so for revoking the token after an interruption. */
export const REVOKE_TIMEOUT_MS = 15_000;

/** Sends requests with the token of a session. */
export function senderTo({ address, ca }: Endpoint, token: string): SendRequest {
  return (method, path, body, query) => {
    const node = new OpenBaoNode({ timeout: REVOKE_TIMEOUT_MS, ...(ca !== undefined && { ca }) }, address);
    return node
      .request(method, path, { token, ...(body && { body }), ...(query && { query }) })
      .finally(() => node.close());
  };
}

/** Revokes the emergency token, and returns what the user has to know about that. It never rejects. */
export async function revokeEmergencyToken(endpoint: Endpoint, token: string): Promise<Words> {
  try {
    await revokeSelf(senderTo(endpoint, token));
    return 'The emergency token no longer works.';
  } catch (error) {
    return warning(
      `cannot revoke the emergency token, which expires ${EMERGENCY_MINUTES} minutes after the login: ` +
        messageOf(error),
    );
  }
}

/**
 * Revokes the administrator's token. Tokens that were created with it stay valid: applications may use them. It never
 * rejects.
 * @returns a warning if the token may still work
 */
export async function revokeAdminToken(endpoint: Endpoint, token: string): Promise<Words | undefined> {
  const send = senderTo(endpoint, token);
  try {
    await send('POST', 'auth/token/revoke-orphan', { token }).catch((error: unknown) => {
      ignoreForbidden(error);
      return revokeSelf(send);
    });
    return undefined;
  } catch (error) {
    return warning(`cannot revoke the token of this login, which stays valid until it expires: ${messageOf(error)}`);
  }
}

async function revokeSelf(send: SendRequest): Promise<void> {
  await send('POST', 'auth/token/revoke-self').catch(async (error: unknown) => {
    ignoreForbidden(error);
    // It may have expired or lost all rights, or only the right to revoke itself.
    if ((await send('GET', 'auth/token/lookup-self').catch(ignoreForbidden)) !== undefined) throw error;
  });
}
