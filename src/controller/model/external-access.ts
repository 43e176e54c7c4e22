import type { ClusterAccess } from '../../openbao/node.ts';
import type { ReadContext } from './context.ts';
import { pairIn } from './secrets.ts';

/** How the operator's own requests to external servers differ from those to members. */
export async function readExternalAccess({
  secrets,
  names,
  spec: { external },
}: Pick<ReadContext, 'secrets' | 'names' | 'spec'>): Promise<Partial<ClusterAccess>> {
  if (external === undefined) return {};
  const secret = external.clientCertSecretRef && (await secrets.get(external.clientCertSecretRef.name));
  const pair = secret && pairIn(secret);
  return {
    // Users write addresses as the pods of backups reach them.
    namespace: names.namespace,
    serverName: external.tlsServerName,
    clientCertificate: pair && { cert: pair.certificate, key: pair.key },
  };
}
