/**
 * Credentials that a server issues, and removes by itself when they expire. Only their storage keys are simulated, no
 * request.
 */
import type { Call } from './messages.ts';
import { addMount, folderOf, mountAt, type Table } from './mounts.ts';

type Context = Pick<Call, 'storage' | 'random'>;

/** The type of the mount that issues them: secret IDs of AppRole, or one-time passwords of SSH. */
export type CredentialType = 'approle' | 'ssh';

/** A random name that stands for a salted hash with SHA-256. */
const hash = ({ random }: Context): string => random.bytes(32).toString('hex');

/** The HMAC of a role's name, under which its secret IDs are stored. */
const ROLE_HMAC = '5c1e'.repeat(16);

interface Layout {
  readonly table: Table;
  /** The keys of a mount with one role. */
  readonly lasting: (context: Context) => string[];
  /** Each credential has one key below each of these. */
  readonly folders: readonly string[];
}

const LAYOUTS: Readonly<Record<CredentialType, Layout>> = {
  approle: {
    table: 'auth',
    lasting: (context) => ['role/ci', `role_id/${hash(context)}`, 'salt'],
    folders: [`secret_id/${ROLE_HMAC}/`, 'accessor/'],
  },
  ssh: { table: 'mounts', lasting: () => ['roles/ci', 'salt'], folders: ['otp/'] },
};

/** Issues credentials. Their mount and its role are created if need be. */
export function issueCredentials(context: Context, type: CredentialType, count: number): void {
  const { table, lasting, folders } = LAYOUTS[type];
  const known = mountAt(context.storage.entries, table, type);
  const prefix = folderOf(table, known ?? addMount(context, table, type, { type }));
  const issued = Array.from({ length: count }, () => folders.map((folder) => folder + hash(context))).flat();
  for (const key of [...(known ? [] : lasting(context)), ...issued]) context.storage.put(prefix + key, {});
}

/** Removes all credentials of a type, as the server does when their time is over. */
export function expireCredentials({ storage }: Context, type: CredentialType): void {
  const { table, folders } = LAYOUTS[type];
  const mount = mountAt(storage.entries, table, type);
  if (mount !== undefined) for (const folder of folders) storage.deleteBelow(folderOf(table, mount) + folder);
}
