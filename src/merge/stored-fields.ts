import * as z from 'zod';
import { parseJson } from '../base/json.ts';

const fieldsSchema = z
  .object({
    /** Of a policy. */
    Raw: z.string().optional(),
    Expiration: z.string().optional(),
    /** Of a named key for OIDC. */
    key_ring: z.array(z.object({ key_id: z.string() })).nullish(),
    /** Of a plugin: whether the server's configuration has registered it. */
    declarative: z.boolean().optional(),
    /** Of the mapping of an external key: the paths of the mounts that may use it. */
    grants: z.record(z.string(), z.unknown()).nullish(),
    /** Of a quota: what it limits. */
    namespace_path: z.string().optional(),
    mount_path: z.string().optional(),
  })
  .catch({});

/** The fields that a plan reads of an entry of the server's own. An entry that is no JSON has none. */
export function storedFieldsIn(plaintext: Buffer): z.output<typeof fieldsSchema> {
  return fieldsSchema.parse(parseJson(plaintext.toString()));
}
