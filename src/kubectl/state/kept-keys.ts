import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { Access, ReadOnlyClient } from '../connection/access.ts';
import { MEMBER_PODS } from './cluster-state.ts';
import { listIfAllowed } from './if-allowed.ts';

/** The Secret of a seal key, with the name of the cluster that it was made for. */
export interface KeptKey {
  readonly cluster: string;
  readonly secret: Stored<Secret>;
}

/** The seal keys that the operator has made in a namespace, if they may be listed. They outlast their clusters. */
export async function listKeptKeys(access: Pick<Access<ReadOnlyClient>, 'client' | 'namespace'>): Promise<KeptKey[]> {
  const secrets = await listIfAllowed(access, Secret, [], MEMBER_PODS);
  return secrets.flatMap((secret) => {
    const cluster = /^(.+)-unseal-key$/.exec(secret.metadata.name)?.[1];
    return cluster === undefined ? [] : { cluster, secret };
  });
}
