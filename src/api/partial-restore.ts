/** A partial restore brings back what was lost, and keeps all other data. These are its request, plan and result. */
import * as z from 'zod';

/** What a partial restore is asked for. Paths are from the root namespace, without a slash at either end. */
export interface PartialSelection {
  readonly only: readonly string[];
  readonly onlyMissing: boolean;
  /** The mounts that go back to the state of the backup, even if it was restored into them before. */
  readonly reset?: readonly string[];
  /** The paths that are left out, with all below them, unless they are named. */
  readonly except: readonly string[];
  /** The auth methods of the operator. They are left out if it has already enabled them again. */
  readonly managed?: readonly string[];
}

/** What can come back, with its noun in the singular and the plural. */
export const PARTIAL_KINDS = {
  namespace: ['namespace', 'namespaces'],
  engine: ['secrets engine', 'secrets engines'],
  auth: ['auth method', 'auth methods'],
  policy: ['policy', 'policies'],
  passwordPolicy: ['password policy', 'password policies'],
  entity: ['entity', 'entities'],
  group: ['group', 'groups'],
  alias: ['alias', 'aliases'],
  mfa: ['MFA setting', 'MFA settings'],
  oidc: ['OIDC setting', 'OIDC settings'],
  tokenRole: ['token role', 'token roles'],
  plugin: ['plugin', 'plugins'],
  workflow: ['workflow', 'workflows'],
  externalKey: ['setting of an external key', 'settings of external keys'],
  quota: ['quota', 'quotas'],
} as const;

/** One of {@link PARTIAL_KINDS}. */
export type PartialKind = keyof typeof PARTIAL_KINDS;

const count = z.int().min(0);

const itemSchema = z.object({
  kind: z.enum(Object.keys(PARTIAL_KINDS) as PartialKind[]),
  /** Its path in the API, from the root namespace. */
  path: z.string(),
  /** The UUID of a mount or namespace, or the ID of an identity. */
  id: z.string().optional(),
  /** Of a mount: its type, its stored entries, and what is among them. */
  type: z.string().optional(),
  entries: count.optional(),
  secretIds: count.optional(),
  users: count.optional(),
  certificates: count.optional(),
  staticRoles: count.optional(),
  /** Whether an entity is disabled. */
  isDisabled: z.boolean().optional(),
  /** Of an entity or group: the policies that it names, and the names of the groups that it is in. */
  policies: z.array(z.string()).readonly().optional(),
  groups: z.array(z.string()).readonly().optional(),
  /** Of an alias: the path of its entity or group, and who logs in with it where. */
  owner: z.string().optional(),
  login: z.string().optional(),
  /** Of an alias: the entity that a login has made in its place, and that is deleted. */
  replaces: z.object({ path: z.string(), id: z.string() }).optional(),
  /** Why a sandbox cannot send it a request. */
  untried: z.enum(['Locked', 'ExternalPlugin']).optional(),
  /** Of a mount that still exists: what happens to its stored entries. `digest` stands for those that are given up. */
  putBack: z
    .object({
      disappearing: count,
      changed: count,
      returning: count,
      hasOtherTuning: z.boolean(),
      digest: z.string(),
      /** The entries that have a password of another system, which the backup lacks. */
      passwords: z.array(z.string()).readonly().optional(),
    })
    .optional(),
});

/** One line of a plan. */
export type PartialItem = Readonly<z.output<typeof itemSchema>>;

const newerSchema = z.object({ backup: z.string(), paths: z.array(z.string()).readonly() });

/** The ID of a backup that is newer than the restored one, with the paths of the planned items that it has. */
export type NewerBackup = Readonly<z.output<typeof newerSchema>>;

const referenceSchema = z.object({ path: z.string(), to: z.string(), isGone: z.boolean(), restricts: z.boolean() });

/**
 * An object that belonged to a returning item in the backup, and no longer does: it is gone, or lacks the item's ID.
 * `to` is the path of the item, and `restricts` says whether the object limited access there.
 */
export type LostReference = Readonly<z.output<typeof referenceSchema>>;

const backAlreadySchema = z.object({ path: z.string(), time: z.string() });

/** A named mount that is left alone, with the time at which the same backup was last restored into it. */
export type BackAlready = Readonly<z.output<typeof backAlreadySchema>>;

/** Reads a {@link PartialPlan}. */
export const partialPlanSchema = z.object({
  /** Stands for the backup and the items. A run that is given it carries out no other plan. */
  id: z.string(),
  items: z.array(itemSchema).readonly(),
  /** What else only the backup has. */
  stillMissing: z.array(itemSchema).readonly(),
  /** What was passed over, and why. */
  skipped: z.array(z.string()).readonly(),
  newer: z.array(newerSchema).readonly().optional(),
  lostReferences: z.array(referenceSchema).readonly().optional(),
  /** What else changes when the servers load their data again, in sentences. */
  sideEffects: z.array(z.string()).readonly().optional(),
  /** What a person has to do afterwards, in sentences. */
  followUp: z.array(z.string()).readonly().optional(),
  backAlready: z.array(backAlreadySchema).readonly().optional(),
  allowsLostWrites: z.boolean(),
  /** Whether the token may list the requests that run. */
  seesRequests: z.boolean().optional(),
  hasAuditDevice: z.boolean().optional(),
});

/** What a partial restore would do. */
export type PartialPlan = Readonly<z.output<typeof partialPlanSchema>>;

/** Reads a {@link WriteWindow}. */
export const writeWindowSchema = z.object({
  from: z.string().describe("Its start, by the executor's clock."),
  until: z.string().describe('When the cluster served again.'),
  isOpen: z.boolean().optional().describe('True if the cluster was not seen to serve again, so that it may end later.'),
  lostEntries: count.describe('Entries of the Raft log that are known to be lost. Always 0 without allowLostWrites.'),
  runningRequests: count
    .optional()
    .describe('Requests that still ran at the last check. Absent if the token may not read sys/in-flight-req.'),
  isAudited: z.boolean().optional().describe('Whether the cluster has an audit device, whose log has the requests.'),
});

/** The time in which each write that may have been lost was acknowledged. */
export type WriteWindow = Readonly<z.output<typeof writeWindowSchema>>;

/** Reads a {@link PartialResult}. */
export const partialResultSchema = z.object({
  key: z.string(),
  /** `Unchanged` and `Unknown` come with a failure, or from a dry run. */
  state: z.enum(['Restored', 'NothingToRestore', 'Unchanged', 'Unknown']),
  /** The numbers of the planned items, for people. */
  summary: z.string().optional(),
  /** The mounts that are reset, each with what it loses, for people. */
  discarded: z.string().optional(),
  /** How many entities have given way to those of the backup. */
  replacedEntities: count.optional(),
  /** The first paths of the mounts that were left alone, since this backup was restored into them before. */
  backAlready: z.string().optional(),
  preRestoreBackup: z.string().optional(),
  window: writeWindowSchema.optional(),
  /** The key of the backup that the restore has ended with. */
  closingBackup: z.string().optional(),
});

/** How a partial restore has ended. It is small enough for a termination message. */
export type PartialResult = Readonly<z.output<typeof partialResultSchema>>;

/** What may have been lost, in sentences. */
export function describeWindow({ from, until, isOpen, lostEntries, runningRequests, isAudited }: WriteWindow): string {
  const times = `between ${from} and ${isOpen ? `the time at which the cluster serves again, after ${until}` : until}`;
  const audit =
    isAudited === undefined
      ? ''
      : isAudited
        ? ' The audit log has those requests.'
        : ' No audit device has logged them.';
  if (lostEntries > 0)
    return (
      `Writes that were acknowledged ${times} may be LOST, revocations and leases among them. ` +
      `Raft entries up to the last check: ${lostEntries}.${audit}`
    );
  if (runningRequests === 0)
    return (
      'No write came up to the last check, and no request ran. Only one that began in the milliseconds after it ' +
      `can have lost its write, and was then acknowledged ${times}.`
    );
  const running = runningRequests === undefined ? 'running requests were not checked' : 'requests still ran';
  return (
    `No write came up to the last check, but ${running}. ` +
    `Writes that were acknowledged ${times} may be lost.${audit}`
  );
}

/** What has become of the entities that logins had made since the loss, in a sentence. */
export function describeReplacedEntities(replacedEntities: number): string {
  return `Entities that logins had made since the loss, and that are deleted with their tokens: ${replacedEntities}.`;
}
