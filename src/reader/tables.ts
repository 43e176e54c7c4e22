/** The tables of secrets engines, auth methods and audit devices: how they are stored, and how the API shows them. */
import * as z from 'zod';
import type { Mount } from '../archive/opened-backup.ts';

/** The tables of a namespace. Each has a twin for local mounts. */
export type Table = 'mounts' | 'auth' | 'audit';

const NANOSECONDS = 1e9;
/** The types of tokens, by their stored numbers. */
const TOKEN_TYPES = ['default', 'service', 'batch', 'default-service', 'default-batch'];

const secondsSchema = z
  .number()
  .default(0)
  .transform((nanoseconds) => Math.trunc(nanoseconds / NANOSECONDS));
const namesSchema = z.array(z.string()).optional();

/** The stored `config` of a mount. A field that is not named here is kept: the API has the same names. */
const configSchema = z.looseObject({
  default_lease_ttl: secondsSchema,
  max_lease_ttl: secondsSchema,
  force_no_cache: z.boolean().default(false),
  audit_non_hmac_request_keys: namesSchema,
  audit_non_hmac_response_keys: namesSchema,
  listing_visibility: z.string().optional(),
  passthrough_request_headers: namesSchema,
  allowed_response_headers: namesSchema,
  allowed_managed_keys: namesSchema,
  /** Of auth methods, from late patches of 2.6 on. */
  case_sensitive_alias: z.boolean().optional(),
  token_type: z.union([z.int().transform((number) => TOKEN_TYPES[number]), z.string()]).optional(),
  user_lockout_config: z
    .object({
      lockout_threshold: z.number().default(0),
      lockout_duration: secondsSchema,
      lockout_counter_reset: secondsSchema,
      disable_lockout: z.boolean().default(false),
    })
    .transform((stored) => ({
      user_lockout_counter_reset_duration: stored.lockout_counter_reset,
      user_lockout_threshold: stored.lockout_threshold,
      user_lockout_duration: stored.lockout_duration,
      user_lockout_disable: stored.disable_lockout,
    }))
    .optional(),
});

const mountSchema = z.object({
  path: z.string().min(1),
  type: z.string(),
  uuid: z.string().min(1),
  /** The folder of KV version 2, below that of `uuid`. */
  backend_aware_uuid: z.string().default(''),
  /** For an audit device: whether a configuration has added it. */
  table: z.string().default(''),
  namespace_id: z.string().default(''),
  /** It is being disabled or moved. */
  tainted: z.boolean().default(false),
  description: z.string().default(''),
  accessor: z.string().default(''),
  local: z.boolean().default(false),
  seal_wrap: z.boolean().default(false),
  external_entropy_access: z.boolean().default(false),
  plugin_version: z.string().default(''),
  options: z.record(z.string(), z.string()).nullable().default(null),
  config: configSchema.prefault({}),
});

/** One entry of a table. */
export type StoredMount = z.output<typeof mountSchema>;

/**
 * Reads one stored entry of a table as a list of mounts. Vault stores a whole table in one entry. OpenBao does so only
 * for audit devices, and has an entry for each other mount.
 */
export const tableEntrySchema = z.union([
  mountSchema.transform((mount) => [mount]),
  z.object({ entries: z.array(mountSchema).nullable() }).transform(({ entries }) => entries ?? []),
]);

/** An audit device, as `sys/audit` has it. */
export type StoredAuditDevice = Pick<StoredMount, 'path' | 'type' | 'description' | 'options' | 'local'>;

/** An entry of the table `audit`, as the API shows it. */
export function asAuditDevice({ path, type, description, options, local }: StoredMount): StoredAuditDevice {
  return { path, type, description, options, local };
}

/**
 * An entry of the table `mounts` or `auth`, as the API shows it. It lacks what only a running server knows, such as the
 * running version.
 */
export function asMount(stored: StoredMount, table: Table): Mount {
  const { type, uuid, accessor, description, options, local, seal_wrap, plugin_version } = stored;
  const { token_type: tokenType = 'default', ...fields } = stored.config;
  const config = Object.fromEntries(Object.entries(fields).filter(([field, value]) => isShown(field, value)));
  // A server sets the token type of its token store at each start, and never stores it.
  const token_type = type === 'token' && tokenType === 'default' ? 'default-service' : tokenType;
  return {
    type,
    uuid,
    accessor,
    description,
    options,
    local,
    seal_wrap,
    plugin_version,
    external_entropy_access: stored.external_entropy_access,
    config: table === 'auth' ? { ...config, token_type } : config,
  };
}

/**
 * Whether the API shows a field of a mount's `config`. It leaves out the old name of a plugin, and any later field that
 * is not set.
 */
function isShown(field: string, value: unknown): boolean {
  return Object.hasOwn(configSchema.shape, field) || (field !== 'plugin_name' && Boolean(value));
}
