import type { ReportedResult } from '../../api/report.ts';

/** What decides whether a cluster can open a backup. */
interface KeyCheck {
  readonly verified: ReportedResult['verified'];
  /** Undefined for an external seal, where only OpenBao knows. */
  readonly sealKeyIds: readonly string[] | undefined;
  readonly cluster: string;
  readonly isForced: boolean;
}

/** Why a cluster could not open the data of a backup; undefined if it can, or if that is unknown. */
export function whyKeyIsMissing({ verified, sealKeyIds, cluster, isForced }: KeyCheck): string | undefined {
  if (verified === undefined || sealKeyIds === undefined) return undefined;
  if (sealKeyIds.length === 0)
    return `the Secret with the seal key of OpenBaoCluster ${cluster} is gone or empty. Restart no member, and put the key back first`;
  const { sealKeyId, rootSealKeyId } = verified;
  const lacks = (key: string | undefined): key is string => key !== undefined && !sealKeyIds.includes(key);
  const uses = `OpenBaoCluster ${cluster} uses ${sealKeyIds.join(' and ')}`;
  if (lacks(sealKeyId)) {
    const both = lacks(rootSealKeyId) ? ` and ${rootSealKeyId}` : '';
    const fix = 'Create the Secret with the old key first, then a new cluster, and restore into that';
    return isForced ? undefined : `the backup needs seal key ${sealKeyId}${both}, but ${uses}. ${fix}`;
  }
  // Refused even if forced: OpenBao accepts such a backup, and members stay sealed only at their next restart.
  if (!lacks(rootSealKeyId)) return undefined;
  return (
    `the root key in the backup needs seal key ${rootSealKeyId}, but ${uses}. Add that key as previous_key in spec.unseal.config ` +
    'first, as the manual shows under "Change the seal key"'
  );
}
