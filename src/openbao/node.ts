import type { ClientRequest, OutgoingHttpHeaders } from 'node:http';
import { isIPv6 } from 'node:net';
import * as z from 'zod';
import { Failure, type FailureCode } from '../base/failure.ts';
import { isRecord, parseExactJson, parseJson } from '../base/json.ts';
import { isAboutCertificate } from '../base/network.ts';
import { withoutPassword } from '../base/urls.ts';
import type { Words } from '../base/words.ts';
import type { ServerUrl } from '../printed/bao.ts';
import { type Call, Connection, responseTo } from './connection.ts';
import { type JsonCall, type RawResponse, sendToLeader } from './forwarded.ts';
import { withinQuota } from './rate-limit.ts';
import {
  isNotFound,
  notOpenBao,
  refused,
  requireCarriedOut,
  requireNoApproval,
  ServerFailure,
  STATE_PATH,
} from './refusal.ts';
import { type ClientOptions, type Route, routeTo } from './route.ts';
import { shortText, STATE_LIMIT } from './short-text.ts';
import { SnapshotConnection } from './snapshot-connection.ts';
import { BAD_CERTIFICATE, connectionProblemOf } from './tls.ts';

/** How the servers of one OpenBao cluster are reached. */
export interface ClusterAccess extends ClientOptions {
  /**
   * URLs of its servers, such as `https://bao-0.bao:8200` or `unix:///run/agent.sock`; a name that stands for several
   * servers is fine too.
   */
  readonly addresses: readonly string[];
  /** Namespace of Kubernetes whose Services are named without it, such as `http://openbao-internal:8200`. */
  readonly namespace?: string;
  /** Sentences that are added to the hint when no leader is found, by the code of the failure. */
  readonly hints?: Partial<Record<FailureCode, Words | undefined>>;
  /** Milliseconds after which a request without a response has failed. */
  readonly timeout: number;
  /** Replaces the network and waiting in unit tests. */
  readonly standIn?: StandIn;
}

/** See {@link ClusterAccess}. */
export interface StandIn {
  readonly open: (address: string) => OpenBaoNode;
  readonly sleep: (milliseconds: number, signal?: AbortSignal) => Promise<void>;
}

// Go leaves a field out if it is marked `omitempty`: then it has its zero value. So these schemas demand only what
// is never zero in a real response, which distinguishes OpenBao from another service.

// These texts end up in status fields, image names and printed commands, so a server must not be able to send just
// anything. A version is empty where a listener of Vault has redact_version.
const versionSchema = z.string().regex(/^[\w.+~-]{0,64}$/);
const addressSchema = z.string().regex(/^[^\s\p{C}]{0,512}$/u);
const labelSchema = z.string().regex(/^\P{Cc}{0,256}$/u);

/** Reads the response to `sys/health`. */
export const healthSchema = z
  .object({
    initialized: z.boolean().default(false),
    sealed: z.boolean().default(false),
    standby: z.boolean().default(false),
    version: versionSchema,
    cluster_id: labelSchema.optional(),
    cluster_name: labelSchema.optional(),
    /** Whether the server is Vault Enterprise. Only Vault reports this, from 1.16 on. */
    enterprise: z.boolean().optional(),
    /**
     * Whether the server was removed from its cluster. Only Vault reports this, from 1.19 on. Such a server is sealed,
     * and cannot be unsealed.
     */
    removed_from_cluster: z.boolean().optional().catch(undefined),
  })
  .refine(({ initialized, sealed }) => initialized || sealed) // One that is not initialized reports being sealed.
  .transform(
    ({ cluster_id: clusterId, cluster_name: clusterName, enterprise, removed_from_cluster: isRemoved, ...health }) => ({
      ...health,
      ...(isRemoved === true && { isRemoved }),
      // The first release of OpenBao was 2.0, and it cannot hide its version.
      product:
        enterprise === undefined && !/^([01]\.|$)/.test(health.version) ? ('openbao' as const) : ('vault' as const),
      ...(clusterId !== undefined && { clusterId }),
      ...(clusterName !== undefined && { clusterName }),
    }),
  );

/** A server's `sys/health`. A sealed one reports neither id nor name of its cluster. */
export type ServerHealth = Readonly<z.output<typeof healthSchema>>;

/** Reads the response to `sys/leader`. */
export const leadershipSchema = z
  .object({
    /** True wherever there can be a leader. */
    ha_enabled: z.boolean(),
    is_self: z.boolean().default(false),
    leader_address: addressSchema.default(''),
    leader_cluster_address: z.string().default(''),
    raft_applied_index: z.number().default(0),
    active_time: z.string().optional(),
  })
  .transform((body) => ({
    /** Whether this server is the active one. */
    isSelf: body.is_self,
    /** URL of the active server as this one knows it; empty when it knows none. */
    leaderAddress: body.leader_address,
    /** Its address as a member of Raft, such as `bao-0:8201`; absent when it knows none. */
    ...(body.leader_cluster_address !== '' && {
      raftAddress: body.leader_cluster_address.replace(/^\w+:\/\/|\/$/g, ''),
    }),
    /** When this server became the active one; absent for a standby. */
    ...(body.is_self && body.active_time !== undefined && { elected: body.active_time }),
    /** The last Raft index that this server has applied. */
    appliedIndex: body.raft_applied_index,
  }));

/** A server's `sys/leader`. */
export type Leadership = Readonly<z.output<typeof leadershipSchema>>;

const sealSchema = z
  .object({
    type: labelSchema.min(1),
    initialized: z.boolean().default(false),
    sealed: z.boolean().default(false),
    /** Whether it has data of another seal, and waits for the unseal keys of that. */
    migration: z.boolean().default(false),
    version: versionSchema,
    storage_type: labelSchema.optional(),
    recovery_seal: z.boolean().optional().catch(undefined),
    t: z.int().optional().catch(undefined),
    n: z.int().optional().catch(undefined),
  })
  .transform(({ storage_type: storage, recovery_seal: hasRecoveryKeys, t, n, ...body }) => ({
    ...body,
    /** Whether the server has recovery keys. Only a server that unseals itself has them. */
    hasRecoveryKeys: hasRecoveryKeys === true,
    /** Threshold and number of its unseal or recovery keys, as in `3/5`. */
    shares: t && n ? `${t}/${n}` : undefined,
    /** Where the data is: `raft`, `file`, `postgresql`, … */
    storage,
  }));

/** A server's `sys/seal-status`; its `type` is the kind of seal: `static`, `transit`, `shamir`, … */
export type SealStatus = Readonly<z.output<typeof sealSchema>>;

/** What goes with a request. */
export interface RequestOptions {
  readonly token?: string;
  /** Sent as JSON. */
  readonly body?: unknown;
  readonly query?: Call['query'];
  /** Keep the digits of numbers in the response: see {@link parseExactJson}. */
  readonly exact?: boolean;
  /** Return the body of a 404 too: KV version 2 names the version of a deleted secret there. */
  readonly readNotFound?: boolean;
  /** Refuse a success without `data`, so that only a 404 means that nothing is there. */
  readonly needsData?: boolean;
  /** Have the leader answer, even if this is a standby: see {@link sendToLeader}. */
  readonly fromLeader?: boolean;
  /** Size limit of the response in bytes. The default is 4 MiB, and a few kB for the state of a server. */
  readonly maxBytes?: number;
  readonly signal?: AbortSignal;
}

/**
 * The query that makes `sys/health` give status 200 in every state, so that the state is read from the body alone.
 * Vault knows `haunhealthycode` and `removedcode` from 1.19 on.
 */
const HEALTH_QUERY = {
  standbyok: 'true',
  perfstandbyok: 'true',
  sealedcode: '200',
  uninitcode: '200',
  haunhealthycode: '200',
  removedcode: '200',
};

const hasData = (json: unknown): boolean => isRecord(json) && isRecord(json['data']);

function urlWithIp(address: string, ip: string): ServerUrl {
  const url = new URL(address);
  const tlsServerName = url.protocol === 'https:' ? url.hostname : undefined;
  url.hostname = isIPv6(ip) ? `[${ip}]` : ip;
  return { url: url.href.replace(/\/$/, ''), tlsServerName };
}

/** One server of OpenBao. */
export class OpenBaoNode {
  /** Its URL as it was given, with the IP address where the name stands for several servers. */
  readonly address: string;
  /** The same server for a printed command. */
  readonly forCommands: ServerUrl;
  readonly #access: Omit<ClusterAccess, 'addresses'>;
  readonly #given: string;
  readonly #route: Route;
  readonly #connection: Connection;

  /**
   * @param options `ip`: the one server that is meant by a name of several; `single`: use one connection for all
   * requests
   */
  constructor(
    access: Omit<ClusterAccess, 'addresses'>,
    address: string,
    options: { readonly ip?: string | undefined; readonly single?: boolean } = {},
  ) {
    const { ip, single = false } = options;
    this.#access = access;
    this.#given = address;
    this.#route = routeTo(address, access, ip);
    const shown = withoutPassword(address.replace(/\/+$/, ''));
    this.address = ip === undefined ? shown : `${shown} (${ip})`;
    this.forCommands = ip === undefined ? { url: shown } : urlWithIp(shown, ip);
    this.#connection = new Connection(this.#route, single);
  }

  /** State of this server; needs no token. */
  health(signal?: AbortSignal): Promise<ServerHealth> {
    return this.#read('sys/health', healthSchema, signal, HEALTH_QUERY);
  }

  /** Who leads, as this server sees it; needs no token. */
  leadership(signal?: AbortSignal): Promise<Leadership> {
    return this.#read('sys/leader', leadershipSchema, signal);
  }

  /** Kind and state of the seal; needs no token. */
  sealStatus(signal?: AbortSignal): Promise<SealStatus> {
    return this.#read('sys/seal-status', sealSchema, signal);
  }

  /**
   * Sends one request to `/v1/<path>` and returns the JSON of the response; undefined for an empty one, and
   * when there is nothing to read at that path.
   * @throws {Failure} `server-forbidden` for 403, `server-failed` for most other refusals, with the server's message;
   *   `server-unreachable` when there is no response in time
   */
  async request(method: string, path: string, options: RequestOptions = {}): Promise<unknown> {
    const { timeout } = this.#access;
    const deadline = AbortSignal.timeout(timeout);
    const signal = options.signal ? AbortSignal.any([options.signal, deadline]) : deadline;
    try {
      return await this.#exchange(method, path, { ...options, signal });
    } catch (error) {
      options.signal?.throwIfAborted();
      if (!deadline.aborted) throw error;
      throw new ServerFailure(
        'server-unreachable',
        this.address,
        `no response to ${method} ${path} within ${timeout / 1_000} s`,
      );
    }
  }

  /** Begins a request whose body or response is a stream. The caller ends it, and owns its errors. */
  begin(call: Call): ClientRequest {
    return this.#connection.begin(call);
  }

  /** The same server over one new connection, which all its requests share. */
  pinned(): OpenBaoNode {
    return new OpenBaoNode(this.#access, this.#given, { ip: this.#route.ip, single: true });
  }

  /** One new connection for large responses. */
  snapshotConnection(signal: AbortSignal): SnapshotConnection {
    return new SnapshotConnection(this.#route, signal);
  }

  /** Closes all connections, also those in use. */
  close(): void {
    this.#connection.close();
  }

  /** A network error as a failure that names this server. */
  connectionFailure(error: unknown): Failure {
    if (error instanceof Failure) return error;
    const { description, hint } = connectionProblemOf(error, this.#route);
    const reason = isAboutCertificate(error) ? BAD_CERTIFICATE : undefined;
    return new ServerFailure('server-unreachable', this.address, description, { cause: error, hint, reason });
  }

  async #read<T>(path: string, schema: z.ZodType<T>, signal?: AbortSignal, query?: Call['query']): Promise<T> {
    const response = schema.safeParse(await this.request('GET', path, { query, ...(signal && { signal }) }));
    if (!response.success) throw notOpenBao(this.address, path);
    return response.data;
  }

  async #exchange(
    method: string,
    path: string,
    { token, body, signal, query, maxBytes, fromLeader, ...reading }: RequestOptions & { readonly signal: AbortSignal },
  ): Promise<unknown> {
    signal.throwIfAborted();
    const limit = maxBytes ?? (STATE_PATH.test(path) ? STATE_LIMIT : undefined);
    const send = (call: JsonCall): Promise<RawResponse> => this.#sendJson(call, signal, limit);
    const call = { method, path, query, token, body };
    const response = await (fromLeader === true ? sendToLeader(this.address, send, call) : send(call));
    return this.#parse(method, path, response, reading);
  }

  async #sendJson(
    { token, body, wrapSeconds, ...call }: JsonCall,
    signal: AbortSignal,
    limit?: number,
  ): Promise<RawResponse> {
    const content = body === undefined ? undefined : Buffer.from(JSON.stringify(body));
    const headers: OutgoingHttpHeaders = {
      ...(wrapSeconds && { 'x-vault-wrap-ttl': `${wrapSeconds}s` }),
      ...(token && { 'x-vault-token': token }),
      ...(content && {
        'content-type': call.method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
        'content-length': content.length,
      }),
    };
    const response = await withinQuota(() => this.send({ ...call, headers, signal }, content, limit), signal);
    requireNoApproval({ server: this.address, ...call, ...response }, wrapSeconds);
    return response;
  }

  #parse(method: string, path: string, response: RawResponse, options: RequestOptions): unknown {
    const { exact, readNotFound, needsData } = options;
    const parse = exact ? parseExactJson : parseJson;
    if (isNotFound({ method, ...response })) return readNotFound ? parse(response.body) : undefined;
    if (response.status >= 300) throw refused({ server: this.address, method, path, ...response });
    if (response.body === '' && !needsData) return undefined;
    const json = parse(response.body);
    if (needsData ? hasData(json) : json !== undefined) return json;
    requireCarriedOut({ server: this.address, method, path, ...response });
    throw notOpenBao(this.address, path);
  }

  /** Sends one request as it is, and reads the whole response. */
  protected async send(call: Call, content: Buffer | undefined, limit?: number): Promise<RawResponse> {
    try {
      const request = this.begin(call);
      request.end(content);
      const response = await responseTo(request);
      return {
        status: response.statusCode ?? 0,
        location: response.headers.location,
        body: await shortText(response, limit),
      };
    } catch (error) {
      throw this.connectionFailure(error);
    }
  }
}
