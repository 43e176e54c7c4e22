import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { isRecord } from '../../base/json.ts';
import { mapValues } from '../../base/map-values.ts';
import { isOlder } from '../../base/version.ts';
import { versionOf } from '../../model/image-version.ts';
import { API_PORT, type ClusterNames, memberAddresses, RAFT_PORT } from '../../model/names.ts';
import { pluginSettings } from '../../model/seal-plugin.ts';
import { PATHS, UNSEAL_KEY_FILE } from '../../model/server-pod.ts';
import { RETIRED_PREFIX } from '../../seal-keys/keys.ts';

/**
 * File name of the configuration: in its ConfigMap, in the Secret that takes its place during the set-up, and in the
 * members.
 */
export const CONFIGURATION_FILE = 'server.json';

/** The first version that reads a new certificate while it runs. */
const RELOADING = '2.7.0';

/** Whether members of an image read a new certificate while they run. Assume not if the tag has no version. */
export function reloadsCertificate(image: string): boolean {
  const version = versionOf(image);
  return version !== undefined && !isOlder(version, RELOADING);
}

/** What the configuration depends on besides the spec. */
export interface ConfigurationInput {
  /** Image that the members run: OpenBao's settings differ from version to version. */
  readonly image: string;
  /** Members that there are to be. */
  readonly members: number;
  /** Names the static key; it is in every manifest of a backup. */
  readonly unsealKeyId: string;
  /** ID of a retired key that members get too. */
  readonly previousKeyId?: string | undefined;
  /** Members of another set that these follow without a vote. */
  readonly joins?: ClusterNames | undefined;
}

/**
 * Configuration that all members share. What differs from member to member comes by environment variables:
 * BAO_RAFT_NODE_ID, BAO_API_ADDR and BAO_CLUSTER_ADDR.
 */
export function memberConfiguration(
  names: ClusterNames,
  spec: ClusterSpec,
  { image, members, unsealKeyId, previousKeyId, joins }: ConfigurationInput,
): object {
  const { listener = {} } = spec.network;
  return {
    ui: true,
    service_registration: { kubernetes: {} },
    // Without this stanza OpenBao has nothing in the format of Prometheus.
    ...(listener.unauthenticatedMetricsAccess === true && { telemetry: [{ disable_hostname: true }] }),
    ...withAuditDevices(spec.configuration),
    ...pluginSettings(spec, image, PATHS.plugins),
    // Lists with one object each: a lone object is folded into its parent by the parser of JSON configurations.
    storage: [
      {
        raft: {
          path: PATHS.data,
          performance_multiplier: multiplierOf(spec),
          // OpenBao takes no empty list.
          ...((members > 1 || joins !== undefined) && {
            ...(joins !== undefined && { retry_join_as_non_voter: true }),
            retry_join: memberAddresses(joins ?? names, members).map((address) => ({
              leader_api_addr: address,
              leader_ca_cert_file: `${PATHS.tls}/ca.crt`,
            })),
          }),
        },
      },
    ],
    listener: [
      {
        tcp: {
          address: `[::]:${API_PORT}`,
          cluster_address: `[::]:${RAFT_PORT}`,
          tls_cert_file: `${PATHS.tls}/tls.crt`,
          tls_key_file: `${PATHS.tls}/tls.key`,
          ...(reloadsCertificate(image) && { tls_auto_reload: true }),
          // The default of 30 s would cut off the upload of a larger snapshot at a restore.
          http_read_timeout: '60m',
          ...listenerSettings(listener),
        },
      },
    ],
    seal: [{ [spec.unseal.type]: sealOptions(spec, unsealKeyId, previousKeyId) }],
  };
}

/**
 * Raft's performance multiplier. Unless the spec says otherwise it is five times quicker than OpenBao's default:
 * clients wait for each election.
 */
function multiplierOf({ raft }: ClusterSpec): number {
  return raft?.performanceMultiplier ?? 1;
}

/**
 * The user's configuration, with a description for audit devices that have only `options`: the parser of JSON
 * configurations folds a lone object into its parent, and OpenBao would not start.
 */
function withAuditDevices(configuration: ClusterSpec['configuration']): object | undefined {
  if (!Array.isArray(configuration?.['audit'])) return configuration;
  const complete = (device: unknown): unknown =>
    isRecord(device) && Object.keys(device).length === 1 ? { description: '', ...device } : device;
  const ofType = (devices: unknown): unknown => (isRecord(devices) ? mapValues(devices, complete) : devices);
  const audit = configuration['audit'].map((block: unknown) => (isRecord(block) ? mapValues(block, ofType) : block));
  return { ...configuration, audit };
}

/** The user's settings of the listener. Whatever they are, probes, members and the operator connect without a proxy. */
function listenerSettings(listener: NonNullable<ClusterSpec['network']['listener']>): object {
  const { proxyProtocolAuthorizedAddrs: balancers, xForwardedForAuthorizedAddrs: proxies } = listener;
  return {
    ...(listener.unauthenticatedMetricsAccess === true && {
      telemetry: [{ unauthenticated_metrics_access: true }],
    }),
    max_request_size: listener.maxRequestSize,
    max_request_duration: listener.maxRequestDuration,
    tls_min_version: listener.tlsMinVersion,
    ...(balancers && {
      proxy_protocol_behavior: 'allow_authorized',
      proxy_protocol_authorized_addrs: balancers,
    }),
    ...(proxies && {
      x_forwarded_for_authorized_addrs: proxies,
      x_forwarded_for_hop_skips: listener.xForwardedForHopSkips,
      x_forwarded_for_reject_not_present: false,
      x_forwarded_for_reject_not_authorized: false,
    }),
  };
}

function sealOptions({ unseal }: ClusterSpec, keyId: string, previous: string | undefined): object {
  if (unseal.type !== 'static') return unseal.config ?? {};
  return {
    current_key_id: keyId,
    current_key: `file://${PATHS.unseal}/${UNSEAL_KEY_FILE}`,
    ...(previous !== undefined && {
      previous_key_id: previous,
      previous_key: `file://${PATHS.unseal}/${RETIRED_PREFIX}${previous}`,
    }),
    ...unseal.config,
  };
}

/**
 * The `initialize` stanza of OpenBao's JSON configuration.
 *
 * Everything that is one of several stands in a list: the parser folds an object whose values are all objects into its
 * parent, and would then not find the names.
 */
export function initializeStanza(blocks: Readonly<Record<string, readonly SelfInitRequest[]>>): object {
  const filled = Object.entries(blocks).filter(([, requests]) => requests.length > 0);
  return {
    initialize: filled.map(([name, requests]) => ({
      [name]: { request: requests.map((request) => ({ [request.name]: bodyOf(request) })) },
    })),
  };
}

/** What a request sends, whichever field has it. */
export function contentOf({ data, authMethod, secretEngine, policy }: SelfInitRequest): object | undefined {
  return data ?? authMethod ?? secretEngine ?? policy;
}

function bodyOf(request: SelfInitRequest): object {
  const { operation, path, allowFailure } = request;
  const data = contentOf(request);
  return {
    operation,
    path,
    ...(allowFailure === undefined ? {} : { allow_failure: allowFailure }),
    ...(data === undefined ? {} : { data }),
  };
}
