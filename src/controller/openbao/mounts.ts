import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import type { Mounts, SendToLeader, ServerMount } from '../model/openbao.ts';

const tableSchema = z.object({
  data: z.record(
    z.string(),
    z.object({
      type: z.string(),
      plugin_version: z.string().nullish(),
      running_sha256: z.string().nullish(),
    }),
  ),
});
/** The list of namespaces. It is optional, since an empty list has no response. */
const namespacesSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) }).optional();

/**
 * Reads the mounts of the root namespace, as far as the operator's policy allows. It allows nothing in other
 * namespaces: a rule for `+/sys/auth` would also open secrets of that name.
 * @throws {Failure} for any failure but a missing right
 */
export async function readMounts(send: SendToLeader): Promise<Mounts> {
  const forbidden: string[] = [];
  const read = async <T>(path: string, schema: z.ZodType<T>, query?: { list: 'true' }) => {
    try {
      const response = schema.safeParse(await send('GET', path, undefined, query));
      if (response.success) return response.data;
      throw new Failure('server-failed', `the response of OpenBao to ${path} has an unknown format`);
    } catch (error) {
      if (!(error instanceof Failure) || error.code !== 'server-forbidden') throw error;
      forbidden.push(path);
      return undefined;
    }
  };
  const methods = mountsOf(await read('sys/auth', tableSchema), 'auth/');
  const engines = mountsOf(await read('sys/mounts', tableSchema), '');
  const namespaces = (await read('sys/namespaces', namespacesSchema, { list: 'true' }))?.data.keys ?? [];
  return { methods, engines, namespaces, forbidden };
}

function mountsOf(table: z.output<typeof tableSchema> | undefined, prefix: string): ServerMount[] {
  return Object.entries(table?.data ?? {}).map(([path, mount]) => ({
    path: prefix + path,
    type: mount.type,
    // Only a plugin's file has a checksum. A mount that was tuned to a built-in version leaves its plugin at the next
    // start.
    isBuiltIn: !mount.running_sha256 || mount.plugin_version?.includes('+builtin') === true,
  }));
}
