import * as z from 'zod';
import type { OpenBaoNode } from './node.ts';

const capabilitiesSchema = z.object({ data: z.object({ capabilities: z.array(z.string()) }) });

/**
 * Whether a token has a capability on a path.
 * @returns undefined if the server does not say. Only the policy `default` lets a token ask.
 */
export async function hasCapability(
  node: OpenBaoNode,
  token: string,
  { path, capability }: { readonly path: string; readonly capability: 'read' | 'update' },
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const request = { token, body: { paths: [path] }, signal };
  const response = await node.request('POST', 'sys/capabilities-self', request).catch(() => undefined);
  signal.throwIfAborted();
  const { capabilities } = capabilitiesSchema.safeParse(response).data?.data ?? {};
  return capabilities?.some((name) => name === capability || name === 'root');
}
