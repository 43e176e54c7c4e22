/** What reports and cards may show of free-form fields. Everything else in them counts as a secret. */
import { CRON_JOB_VARIABLE } from '../../api/notify.ts';
import { SETTINGS } from '../../api/settings.ts';
import { SECRET_FIELD } from '../../telemetry/log.ts';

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

/** Whether a value only names the file or variable from which OpenBao reads the real one. */
export function isReference(value: unknown): boolean {
  return typeof value === 'string' && /^(file|env):\/\/\S+$/.test(value);
}

/** Whether an option of a seal can be shown: a known one, or a reference. */
export function isHarmlessSealOption(name: string, value: unknown): boolean {
  return SEAL_OPTIONS.has(name) || isReference(value);
}

/**
 * Settings of the server, its audit devices, plugins and telemetry. An audit device's `prefix` and `uri` may carry a
 * token.
 */
export const HARMLESS_SERVER_SETTINGS: ReadonlySet<string> = new Set([
  ...['log_level', 'log_format', 'log_requests_level', 'log_file', 'cluster_name', 'cache_size'],
  ...['default_lease_ttl', 'max_lease_ttl', 'default_max_request_duration', 'detect_deadlocks'],
  ...['file_path', 'mode', 'format', 'facility', 'address', 'socket_type', 'write_timeout'],
  ...['plugin_directory', 'plugin_download_behavior', 'plugin_file_uid', 'plugin_file_permissions'],
  ...['command', 'image', 'version', 'binary_name', 'sha256sum'],
  ...['prometheus_retention_time', 'usage_gauge_period', 'maximum_gauge_cardinality', 'metrics_prefix'],
  ...['statsd_address', 'statsite_address', 'dogstatsd_addr'],
  ...['lockout_threshold', 'lockout_duration', 'lockout_counter_reset'],
]);

/** Fields of the requests that set up mounts, logins and roles. */
export const SET_UP_FIELDS: ReadonlySet<string> = new Set([
  ...['type', 'version', 'default_lease_ttl', 'max_lease_ttl', 'listing_visibility'],
  ...['kubernetes_host', 'oidc_discovery_url', 'jwks_url', 'bound_issuer', 'default_role'],
  ...['role_type', 'user_claim', 'bound_subject', 'bound_audiences', 'audience'],
  ...['bound_service_account_names', 'bound_service_account_namespaces'],
  ...['policies', 'ttl', 'max_ttl', 'token_policies', 'token_ttl', 'token_max_ttl', 'token_type'],
]);

const POLICY_RULE = /path\s+"[^"]*"\s*\{\s*capabilities\s*=\s*\[[a-z",\s]*\]\s*\}/g;

/** Whether the text of a policy has only paths and capabilities, and so no comment and no value of a parameter. */
export function isPlainPolicy(text: string): boolean {
  return text.replaceAll(POLICY_RULE, '').trim() === '';
}

/** Fields of containers, volumes, placement and network rules that name an object, a place or a choice. */
export const KUBERNETES_FIELDS: ReadonlySet<string> = new Set([
  ...['name', 'image', 'imagePullPolicy', 'restartPolicy', 'workingDir', 'resourceName', 'request'],
  ...['terminationMessagePath', 'terminationMessagePolicy', 'port', 'protocol', 'scheme'],
  ...['type', 'add', 'drop', 'level', 'procMount', 'localhostProfile'],
  ...['mountPath', 'subPath', 'mountPropagation', 'recursiveReadOnly', 'medium', 'sizeLimit', 'audience'],
  ...['secretName', 'claimName', 'storageClassName', 'accessModes', 'volumeMode', 'driver', 'fsType'],
  ...['apiVersion', 'fieldPath', 'containerName', 'resource', 'divisor', 'prefix'],
  ...['key', 'operator', 'values', 'topologyKey', 'namespaces', 'matchLabelKeys', 'whenUnsatisfiable'],
  ...['nodeAffinityPolicy', 'nodeTaintsPolicy', 'cidr', 'except'],
]);

/** Maps in such fields whose values are labels or quantities. */
export const KUBERNETES_MAPS: ReadonlySet<string> = new Set(['matchLabels', 'labels', 'requests', 'limits']);

/** The paths of our own probes. */
export const OWN_PROBE_PATH = /^\/(healthz|readyz|v1\/sys\/health(\?\w+=(true|\d{3})(&\w+=(true|\d{3}))*)?)$/;

/** Annotations of the operator, of Kubernetes, and of the tools whose effect on a cluster we know. */
const ANNOTATIONS: readonly RegExp[] = [
  // The annotation `copy-to` has a copy's target, with its tags.
  /^openbao\.org\/(?!copy-to$)/,
  /^(batch|cronjob|deployment|pv|volume|volume\.beta|cluster-autoscaler)\.kubernetes\.io\//,
  /^kubectl\.kubernetes\.io\/(default-container|restartedAt)$/,
  /^(meta\.helm\.sh|karpenter\.sh|azure\.workload\.identity)\//,
  /^(eks\.amazonaws\.com\/role-arn|iam\.gke\.io\/gcp-service-account|openshift\.io\/scc)$/,
  /^argocd\.argoproj\.io\/(tracking-id|sync-wave|sync-options|compare-options)$/,
  /^(sidecar\.istio\.io|linkerd\.io)\/inject$/,
];

/** Whether the value of an annotation can be shown. Deployment tools keep whole manifests in others. */
export function isHarmlessAnnotation(name: string): boolean {
  return ANNOTATIONS.some((form) => form.test(name));
}

const VARIABLES: ReadonlySet<string> = new Set([
  ...Object.values(SETTINGS).flatMap(({ env }) => (env === SETTINGS.tags.env ? [] : env)),
  CRON_JOB_VARIABLE,
  ...['BAO_API_ADDR', 'BAO_CLUSTER_ADDR', 'BAO_LOG_LEVEL', 'BAO_LOG_FORMAT', 'AWS_REGION', 'AWS_ROLE_ARN'],
  ...['HOME', 'TZ', 'NO_PROXY', 'NODE_OPTIONS', 'GOMAXPROCS', 'GOMEMLIMIT'],
]);

/** Whether a variable is a setting of the executor, the operator or the runtime. */
export function isHarmlessVariable(name: string): boolean {
  return VARIABLES.has(name) || /^OPENBAO_[A-Z_]*(AUDIENCE|IMAGE|VERSION|NAMESPACES?|REGISTRY|TENANCY)$/.test(name);
}

/** The commands of our own containers. */
const COMMANDS = /^(bao|server|controller|provisioner|backup|list|check|verify|restore|rehearse|copy)$/;

/** The part of a container's argument that can be shown: one of our commands, or the name of a long flag. */
export function harmlessPartOf(argument: string): string {
  return COMMANDS.test(argument) ? argument : (/^--[a-z][a-z-]*(=|$)/.exec(argument)?.[0] ?? '');
}

/** Names of secret fields and variables, beyond those that our logs hide: reports include other programs too. */
const SECRET_NAME =
  /(secret|secret_?id|(api|private|account|access|sas|shared|encryption)[-_]?key|signature|(^|[-_])(pin|pass|passwd|pwd))$/i;

/** Whether the name of a field, variable or flag marks its value as secret. */
export function isSecretName(name: string): boolean {
  return SECRET_FIELD.test(name) || SECRET_NAME.test(name);
}
