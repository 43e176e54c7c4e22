import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { Finding } from '../../api/condition.ts';
import { textIn } from '../../kube/secret-value.ts';
import { certificateOf } from '../../model/names.ts';
import { certificateSecretIn, imageIn } from '../../model/server-pod.ts';
import { reloadsCertificate } from '../manifests/configuration.ts';
import type { ReadContext } from '../model/context.ts';
import { certificateExpiry, type Certificates } from './certificate-expiry.ts';
import { type CertificateProblem, findCertificateProblem } from './certificate-problem.ts';
import { awaitsData } from './init/state.ts';

/** The certificates that members have, and what is wrong with those of the spec. */
export interface ObservedCertificates extends Certificates {
  readonly problem: CertificateProblem | undefined;
}

/** @param isApplied whether this reconcile gives members the Secret of the spec. Otherwise they keep theirs. */
export async function observeCertificates(
  ctx: ReadContext,
  { isApplied }: { readonly isApplied: boolean },
): Promise<ObservedCertificates> {
  const kept = isApplied ? undefined : certificateSecretIn(ctx.sets.active?.spec?.template);
  const secretName = kept ?? certificateOf(ctx.names, ctx.spec);
  const secret = await ctx.secrets.get(secretName);
  const [certificate = '', ca = ''] = ['tls.crt', 'ca.crt'].map((key) => secret && textIn(secret, key));
  return { secretName, certificate, ca, problem: await findCertificateProblem(ctx) };
}

/** The fields of the status about certificates, and the condition `CertificatesValid`. */
export function reportCertificates(
  ctx: ReadContext,
  observed: ObservedCertificates,
): { readonly fields: ClusterStatus; readonly finding: Finding } {
  const { secretName, problem } = observed;
  const { time, finding } = certificateExpiry(ctx, observed);
  const known = problem?.isRefused === true ? ctx.cluster.status?.certificate?.problem : problem?.reason;
  // The pipeline of `spec.initFrom` does not come here, and would leave the name of an earlier Secret.
  const certificate = awaitsData(ctx) ? undefined : { secretName, problem: known };
  const fields = { certificateExpiry: time, certificate };
  if (problem === undefined) return { fields, finding };
  const message = `${problem.message}. ${effectOf(ctx, secretName, problem)}${problem.fix}`;
  // The alert on expiry goes by the reason.
  return finding.status === 'False'
    ? { fields, finding: { ...finding, message: `${finding.message}. Also, ${message}` } }
    : { fields, finding: { ...finding, status: 'False', reason: problem.reason, message } };
}

/**
 * Says what a refused Secret means for the members. Members mount their Secret, so the operator cannot keep a change of
 * its content from all of them.
 */
function effectOf({ names, sets, spec }: ReadContext, kept: string, { isRefused }: CertificateProblem): string {
  if (!isRefused || sets.active === undefined) return '';
  if (kept !== certificateOf(names, spec)) return `Members and backups keep Secret ${kept}. `;
  return reloadsCertificate(imageIn(sets.active) ?? '')
    ? 'No member is added or replaced, but this version of OpenBao reloads the Secret by itself. '
    : 'No member is added or replaced. Delete no pod: a member reads the Secret when it starts. ';
}
