import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import type { Consent } from '../common/flags.ts';
import type { LiveServer } from './server.ts';

const healthSchema = z.object({ cluster_id: z.string() });

/** The server that will be written to. */
export interface ServerIdentity {
  readonly description: string;
  /** Whether the backup is known to be of another cluster. That is allowed: it may have been rebuilt. */
  readonly isOther: boolean;
  /** Whether it is known to be of this cluster. */
  readonly isSame: boolean;
}

/** The response of `sys/health`; undefined behind a proxy that does not pass this path on. */
export function readHealth({ node, signal }: LiveServer): Promise<unknown> {
  return node.request('GET', 'sys/health', { query: { standbyok: 'true' }, signal }).catch(() => undefined);
}

/** Finds out whether a server is the cluster that a backup was made of. */
export async function identifyServer(live: LiveServer, backupId: string | undefined): Promise<ServerIdentity> {
  const liveId = healthSchema.safeParse(await readHealth(live)).data?.cluster_id;
  const isOther = backupId !== undefined && liveId !== undefined && liveId !== backupId;
  const remark = isOther ? ', which is NOT the cluster that this backup was made of' : '';
  return {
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
