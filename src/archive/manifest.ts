import * as z from 'zod';
import { productSchema } from '../api/product.ts';
import { Failure } from '../base/failure.ts';
import { LONGEST_DURATION_MS } from '../base/units.ts';
import type { VerifiedArchive } from './archive.ts';
import { about } from './backup-names.ts';
import { contentsSchema, listContents } from './engine-list.ts';
import { BACKUP_KINDS } from './keys.ts';
import type { StateSummary } from './state.ts';

const sha256 = z.string().regex(/^[0-9a-f]{64}$/, 'is not a SHA-256 in hex');
const count = z.int().min(0);
/** Text that is shown to people: write access to the bucket must not give control over their terminals. */
const line = z.string().regex(/^\P{Cc}*$/u, 'has control characters');
const time = z.iso.datetime().transform((text) => new Date(text));

/** The version of the manifests that this program writes. */
export const MANIFEST_VERSION = 2;

/** A manifest. Fields may be added without a new version: readers ignore what they do not know. */
export const manifestSchema = z.object({
  version: z.literal(MANIFEST_VERSION),
  /** The object that it describes. */
  key: line.min(1),
  kind: z.enum(BACKUP_KINDS),
  bytes: count,
  sha256,
  /** The files in the archive, in their order. */
  entries: z.array(z.object({ name: z.string(), bytes: count, sha256 })),
  raft: z.object({
    /** The last entry of the Raft log that the snapshot contains. */
    index: count,
    term: count,
    /** The servers of that log, each as `ID@address`; absent if they are not known. */
    members: z.array(z.string()).readonly().optional().catch(undefined),
    /** The entry of the Raft log that last changed the members. */
    membersIndex: count.optional().catch(undefined),
  }),
  /** Absent if the data was not counted. */
  contents: contentsSchema.optional().catch(undefined),
  cluster: z.object({
    /** OpenBao's own id of the cluster: a rebuilt cluster has another one under the same name. */
    id: line.min(1),
    name: line,
  }),
  /**
   * The OpenBaoCluster that made it: a clone of the cluster elsewhere has the same id, and may have backups in the same
   * bucket.
   */
  origin: z.string().optional(),
  /**
   * Set on the pre-restore backup of `restore --test`. Its servers are not the cluster's, so it is no part of the
   * history.
   */
  isTest: z.literal(true).optional().catch(undefined),
  /** The setting `keepLostFor` of its run. Only a backup that has it turns an alarm into a period. */
  keepLostSeconds: z
    .number()
    .positive()
    .max(LONGEST_DURATION_MS / 1_000)
    .optional()
    .catch(undefined),
  /**
   * The server's version when the backup was made; absent where the run was killed before it could write the manifest
   * itself.
   */
  openbao: z.object({ version: line.optional() }),
  /** What the server is; absent for OpenBao. Versions of the two are not comparable. */
  product: productSchema.optional().catch(undefined),
  seal: z.object({
    type: z.string(),
    /** The key that signed the checksums; absent if the seal names none. */
    keyId: z.string().optional(),
    /** The key that encrypts the stored root key; absent if it is not known. */
    rootKeyId: z.string().optional().catch(undefined),
    /** Of a Shamir seal: digests of its two encrypted keys, which show a rekey. */
    storedKeys: z.object({ root: z.string(), unseal: z.string() }).optional().catch(undefined),
  }),
  started: time,
  finished: time,
  /** Only in a copy: when the first store received the snapshot, by its own clock. */
  firstStored: time.optional().catch(undefined),
  /** How long the snapshot blocked the leader; absent where the run was killed before it could write the manifest. */
  leaderSeconds: z.number().min(0).optional(),
  /** The server that sent the snapshot; absent where the run was killed before it could write the manifest. */
  source: z
    .object({ role: z.enum(['leader', 'standby']), address: line })
    .optional()
    // Only people read it: a value of a later version must not make a backup unreadable.
    .catch(undefined),
  /** Version of the program that made the backup. */
  executor: line,
  /** How it was verified that the store has the bytes that were sent. */
  provenBy: line,
});

/**
 * `provenBy` of a manifest that a later run has written. Its `finished` is only when the store received the snapshot.
 */
export const ADOPTED = 'reading the stored object';

/** What is known about a backup, stored beside it. `JSON.stringify` gives its text. */
export type BackupManifest = z.output<typeof manifestSchema>;

/** The fields of a manifest that come from its verified archive. */
export function describeArchive(
  archive: VerifiedArchive,
  sealType: string,
): Pick<BackupManifest, 'bytes' | 'sha256' | 'entries' | 'raft' | 'contents' | 'seal'> {
  const { bytes, sha256, entries, raft, members, membersIndex, sealKeyId, rootKeyId, storedKeys } = archive;
  return {
    bytes,
    sha256,
    entries: [...entries],
    raft: { ...raft, members: members.map(({ id, address }) => `${id}@${address}`), membersIndex },
    contents: describeContents(archive),
    seal: {
      type: sealType,
      ...(sealKeyId !== undefined && { keyId: sealKeyId }),
      ...(rootKeyId !== undefined && { rootKeyId }),
      // A migration to another seal leaves the entry of the unseal keys behind.
      ...(sealType === 'shamir' && storedKeys && { storedKeys }),
    },
  };
}

/** The counts and IDs that a manifest has of a snapshot's data; undefined if its format is unknown. */
export function describeContents({
  lasting,
  engines = [],
  externalKeys = [],
  ids,
}: StateSummary): BackupManifest['contents'] {
  if (lasting === undefined || ids === undefined) return undefined;
  return { entries: lasting.entries, engines: lasting.mounts, ...listContents([...engines, ...externalKeys], ids) };
}

/**
 * Compares what was just verified about an object with its manifest.
 * @throws {Failure} `not-a-backup`, naming the first thing that differs
 */
export function requireDescribed(manifest: BackupManifest, archive: VerifiedArchive): void {
  const facts = [
    ['length', archive.bytes, manifest.bytes],
    ['SHA-256', archive.sha256, manifest.sha256],
    ['Raft index', archive.raft.index, manifest.raft.index],
    ['Raft term', archive.raft.term, manifest.raft.term],
  ] as const;
  const wrong = facts.find(([, found, expected]) => found !== expected);
  if (!wrong) return;
  const [name, found, expected] = wrong;
  throw new Failure(
    'not-a-backup',
    about(manifest.key, `its ${name} is ${found}, but ${expected} according to its manifest`),
    {
      hint: 'The object or its manifest was replaced after the backup was made.',
    },
  );
}
