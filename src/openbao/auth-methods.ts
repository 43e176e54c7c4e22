/** The auth methods of a server. */
import * as z from 'zod';

const authMethodSchema = z.object({ type: z.string(), accessor: z.string(), description: z.string().optional() });
const responseSchema = z.object({ data: z.record(z.string(), authMethodSchema) });

/** An enabled auth method. */
export type EnabledAuthMethod = z.output<typeof authMethodSchema>;

/**
 * Reads the auth methods of the root namespace, by their paths without the final slash.
 * @param send sends a request with a token that may read `sys/auth`, and resolves with the response's JSON
 */
export async function readAuthMethods(
  send: (method: string, path: string) => Promise<unknown>,
): Promise<ReadonlyMap<string, EnabledAuthMethod>> {
  const { data } = responseSchema.parse(await send('GET', 'sys/auth'));
  return new Map(Object.entries(data).map(([path, method]) => [path.replace(/\/$/, ''), method]));
}
