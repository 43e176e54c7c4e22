import * as z from 'zod';
import type { Mount, Values } from '../../archive/opened-backup.ts';

/** Converts a TTL to text: `sys/mounts` returns it in seconds, but takes it as text. */
const ttlSchema = z.number().transform((seconds) => `${seconds}s`);
const enableSchema = z.object({
  type: z.string(),
  description: z.string().optional(),
  options: z.record(z.string(), z.string()).nullish(),
  local: z.boolean().optional(),
  seal_wrap: z.boolean().optional(),
  external_entropy_access: z.boolean().optional(),
  config: z.looseObject({ default_lease_ttl: ttlSchema, max_lease_ttl: ttlSchema }).partial().optional(),
});

/** The body of the request that enables a secrets engine as a backup has it. */
export function enableRequest(entry: Mount): Values {
  return enableSchema.parse(entry);
}
