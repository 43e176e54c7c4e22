import { Failure } from '../../base/failure.ts';
import { healthSchema, type ServerHealth } from '../../openbao/node.ts';
import type { Consent } from '../common/flags.ts';
import type { LiveServer } from './server.ts';

/** The server that will be written to. */
export interface ServerIdentity {
  /** The server's product and version; undefined if it does not show them. */
  readonly program: Pick<ServerHealth, 'product' | 'version'> | undefined;
  readonly description: string;
  /** Whether the backup is known to be of another cluster. That is allowed: it may have been rebuilt. */
  readonly isOther: boolean;
  /** Whether it is known to be of this cluster. */
  readonly isSame: boolean;
}

/** The health of the live server; undefined behind a proxy that does not pass `sys/health` on. */
export async function readHealth({ node, signal }: LiveServer): Promise<ServerHealth | undefined> {
  const query = { standbyok: 'true', perfstandbyok: 'true' };
  return healthSchema.safeParse(await node.request('GET', 'sys/health', { query, signal }).catch(() => undefined)).data;
}

/** The server with its product, which decides whether printed commands are those of `bao` or of `vault`. */
export async function withProduct<Live extends LiveServer>(live: Live): Promise<Live> {
  return { ...live, product: (await readHealth(live))?.product };
}

/** Finds out whether a server is the cluster that a backup was made of. */
export async function identifyServer(live: LiveServer, backupId: string | undefined): Promise<ServerIdentity> {
  const program = await readHealth(live);
  const liveId = program?.clusterId;
  const isOther = backupId !== undefined && liveId !== undefined && liveId !== backupId;
  const remark = isOther ? ', which is NOT the cluster that this backup was made of' : '';
  return {
    program,
    description: `OpenBao: ${live.node.address}${remark}`,
    isOther,
    isSame: liveId !== undefined && liveId === backupId,
  };
}

/**
 * Refuses to overwrite the secrets of another cluster without a prompt: `--yes` is given before the warning is shown.
 * @throws {Failure} `config`
 */
export function requireConsentToOverwrite({ isOther }: ServerIdentity, { yes, otherCluster }: Consent): void {
  if (!isOther || yes !== true || otherCluster === true) return;
  throw new Failure('config', 'nothing was written: this would overwrite secrets with those of another cluster', {
    hint: 'Check the address and the backup. If both are right, add --other-cluster, or leave out --yes to be asked.',
  });
}
