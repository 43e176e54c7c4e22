import * as z from 'zod';

/** What keeps the objects of a bucket when they are deleted or overwritten. */
export const protectionSchema = z.object({
  /** `soft-delete` and `versions` keep deleted objects until an administrator removes them; a `lock` refuses that. */
  kind: z.enum(['nothing', 'soft-delete', 'versions', 'lock', 'unknown']),
  /** For how many days objects are kept, if the store reports it. */
  days: z.number().optional(),
  /** Of a lock: whether an administrator can lift it. Absent if the store does not report it. */
  removable: z.boolean().optional(),
  /**
   * Of soft delete: set if it does not cover the deletion of the whole container, and the key of the account can switch
   * it off.
   */
  blobsOnly: z.boolean().optional(),
  /** The permission without which the protection is unknown, or a better one cannot be ruled out. */
  needs: z.string().optional(),
  /** Any other cause for which it is unknown. */
  error: z.string().optional(),
});

/** See {@link protectionSchema}. */
export type Protection = Readonly<z.output<typeof protectionSchema>>;

/** The policies for a writer that cannot delete, and for a `prune` that runs elsewhere. */
export const splitPoliciesSchema = z.object({ writer: z.string(), prune: z.string() });

/** See {@link splitPoliciesSchema}. */
export type SplitPolicies = Readonly<z.output<typeof splitPoliciesSchema>>;
