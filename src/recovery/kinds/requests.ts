import * as z from 'zod';
import { valuesSchema } from '../../api/recovered.ts';
import type { Values } from '../../archive/opened-backup.ts';
import type { Target } from './kind.ts';

const responseSchema = z.object({ data: valuesSchema });

/**
 * Sends a request to a mount of the live server.
 * @param path relative to the mount
 * @returns the `data` of the response; undefined without any, as for a path that does not exist
 */
export async function requestLive(
  { live: { node, token, signal }, namespace, mount }: Target,
  method: 'GET' | 'LIST' | 'POST',
  path: string,
  body?: object,
): Promise<Values | undefined> {
  const response = await node.request(method, namespace + mount + path, { token, signal, body, exact: true });
  return responseSchema.safeParse(response).data?.data;
}
