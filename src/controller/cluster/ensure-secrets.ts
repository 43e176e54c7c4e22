import { digestOf } from '../../seal-keys/keys.ts';
import type { ClusterContext } from '../model/context.ts';
import { type ClusterSecrets, readSealVariables } from '../model/secrets.ts';
import { ensureCertificates } from './ensure-certificates.ts';
import { ensureSealKey } from './seal-key/ensure.ts';

/** Makes sure that the cluster has its seal key and its certificates. */
export async function ensureSecrets(ctx: ClusterContext): Promise<ClusterSecrets> {
  const key = ctx.spec.unseal.type === 'static' ? await ensureSealKey(ctx) : { unsealKeyId: '' };
  const certificate = await ensureCertificates(ctx);
  const sealVariables = await readSealVariables(ctx);
  return { ...key, certificate, certificateDigest: digestOf(certificate), sealVariables };
}
