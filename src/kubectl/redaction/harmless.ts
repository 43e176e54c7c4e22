/** What reports and cards may show of free-form fields. Everything else in them counts as a secret. */
import { CRON_JOB_VARIABLE } from '../../api/notify.ts';
import { SETTINGS } from '../../api/settings.ts';

/** Options of seals that locate a key, and do not open it. */
const SEAL_OPTIONS: ReadonlySet<string> = new Set([
  ...['current_key_id', 'previous_key_id', 'disabled'],
  ...['address', 'key_name', 'mount_path', 'namespace', 'key_id_prefix', 'disable_renewal'],
  ...['tls_ca_cert', 'tls_client_cert', 'tls_server_name', 'tls_skip_verify'],
  ...['region', 'endpoint', 'kms_key_id', 'role_arn', 'domain', 'project', 'key_ring', 'crypto_key'],
  ...['vault_name', 'tenant_id', 'client_id', 'environment', 'resource'],
  ...['key_id', 'crypto_endpoint', 'management_endpoint', 'auth_type_api_key'],
  ...['lib', 'slot', 'token_label', 'key_label', 'mechanism', 'rsa_oaep_hash'],
  ...['server_name', 'ca_cert', 'client_cert', 'timeout', 'encrypt_alg'],
]);

/** Whether an option of a seal can be shown: a known one, or a reference to a file or variable. */
export function isHarmlessSealOption(name: string, value: unknown): boolean {
  return SEAL_OPTIONS.has(name) || (typeof value === 'string' && /^(file|env):\/\//.test(value));
}

const VARIABLES: ReadonlySet<string> = new Set([
  ...Object.values(SETTINGS).map(({ env }) => env),
  CRON_JOB_VARIABLE,
  ...['BAO_API_ADDR', 'BAO_CLUSTER_ADDR', 'BAO_LOG_LEVEL', 'BAO_LOG_FORMAT', 'AWS_REGION', 'AWS_ROLE_ARN'],
  ...['HOME', 'TZ', 'NO_PROXY', 'NODE_OPTIONS', 'GOMAXPROCS', 'GOMEMLIMIT'],
]);

/** Whether a variable is a setting of the executor, the operator or the runtime. */
export function isHarmlessVariable(name: string): boolean {
  return (
    VARIABLES.has(name) || /^OPENBAO_[A-Z_]*(AUDIENCE|IMAGE|VERSION|NAMESPACES?|REGISTRY|TENANCY)$/.test(name)
  );
}

/** The commands of our own containers. */
const COMMANDS = /^(bao|server|controller|provisioner|backup|list|check|verify|restore|rehearse|copy)$/;

/** The part of a container's argument that can be shown: one of our commands, or the name of a long flag. */
export function harmlessPartOf(argument: string): string {
  return COMMANDS.test(argument) ? argument : (/^--[a-z][a-z-]*(=|$)/.exec(argument)?.[0] ?? '');
}
