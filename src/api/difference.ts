import * as z from 'zod';
import { lossesSchema } from './named-loss.ts';

/** The categories in which backups are compared. */
export const PARTS = [
  'namespaces',
  'secrets engines',
  'auth methods',
  'policies',
  'secrets',
  'password policies',
  'metadata of secrets',
  'versions of secrets',
] as const;
/** One of {@link PARTS}. */
export type DifferencePart = (typeof PARTS)[number];

/** The category of the secrets engines of which only this is known: whether their lasting entries differ. */
export const OTHER_ENGINES = 'data of other engines';

/** The category of the private keys of such engines, by the paths at which they are stored. */
export const SSH_AND_TOTP_KEYS = 'keys of other engines';

/** The category of token roles, workflows, plugins, and the settings of MFA, OIDC and external keys. */
export const SERVER_OBJECTS = 'other objects';

const names = z.array(z.string());
const differenceSchema = z.object({ added: names, removed: names, changed: names });
const comparedSchema = z.object({
  /** Key of the older backup. */
  from: z.string(),
  /** Key of the newer backup. */
  to: z.string(),
  /** The cluster IDs of the two backups, if they differ. */
  clusters: z.object({ from: z.string(), to: z.string() }).optional(),
  parts: z.record(z.enum(PARTS), differenceSchema),
  /** The differences by the plural of a kind of item, and under {@link OTHER_ENGINES}, if any differ. */
  items: z.record(z.string(), differenceSchema),
  /** The UUID of each secrets engine by its path, in the backups that have it. */
  engineIds: z.record(z.string(), z.object({ from: z.string().optional(), to: z.string().optional() })),
  /** Namespaces that are `sealed` or `locked` in either backup. */
  skipped: z.array(z.object({ namespace: z.string(), reason: z.string() })),
  /** Secrets and folders that OpenBao lists but does not return. */
  unreadable: names,
  /** What the newer backup lacks. */
  losses: lossesSchema,
});

/** The names that differ between a backup and an older one. */
export type Compared = z.output<typeof comparedSchema>;

/** Parses the result of `compare`; undefined if it is invalid. */
export function readCompared(value: unknown): Compared | undefined {
  return comparedSchema.safeParse(value).data;
}
