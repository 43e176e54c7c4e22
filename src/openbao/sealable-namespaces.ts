/** Finds the namespaces that have a seal of their own. They exist from OpenBao 2.6 on. */
import * as z from 'zod';
import { asFailure, Failure } from '../base/failure.ts';
import type { OpenBaoNode } from './node.ts';

const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });
const sealSchema = z.object({ data: z.object({ sealed: z.boolean() }) });

/**
 * The paths of those that are unsealed, each before the ones below it.
 * @throws {Failure} `server-forbidden` if the token may not list all namespaces and read their seals
 */
export async function readUnsealedNamespaces(node: OpenBaoNode, token: string, signal: AbortSignal): Promise<string[]> {
  const unsealed: string[] = [];
  const parents = [''];
  for (const parent of parents) {
    const list = await node.request('GET', `${parent}sys/namespaces`, { query: { list: 'true' }, token, signal });
    for (const name of listSchema.safeParse(list).data?.data.keys.sort() ?? []) {
      // The server refuses this for a namespace without a seal.
      const seal = await node
        .request('GET', `${parent}sys/namespaces/${name}seal-status`, { token, signal })
        .catch(asFailure);
      if (seal instanceof Failure && seal.code !== 'server-failed') throw seal;
      const isSealed = sealSchema.safeParse(seal).data?.data.sealed;
      if (isSealed === false) unsealed.push(parent + name);
      if (isSealed !== true) parents.push(parent + name);
    }
  }
  return unsealed;
}
