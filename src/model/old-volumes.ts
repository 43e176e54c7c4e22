import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import type { PersistentVolumeClaim } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';

type Claim = Stored<PersistentVolumeClaim>;

/** Annotation of the claims of a rescued cluster: its {@link RescueRecord} as JSON. */
export const RESCUED = 'openbao.org/rescued';
/**
 * Annotation with which a user states that the volume of a claim has the data of the cluster, and none from before a
 * rescue.
 */
export const ACCEPT_VOLUME = 'openbao.org/accept-volume';
/** Annotation that Kubernetes sets on a claim that did not name its volume. */
const BOUND_BY_CONTROLLER = 'pv.kubernetes.io/bound-by-controller';
/** Finds the UID of a claim in a volume's name: most provisioners name a volume after the claim it was made for. */
const PROVISIONED_FOR = /^pvc-([\da-f-]{36})$/;

const recordSchema = z.object({
  /** PersistentVolumes of the members that were lost. */
  volumes: z.array(z.string()),
  /** Creation time of the newest claim that a rescue has kept. */
  newestClaim: z.string(),
});

/**
 * What rescues have left behind. Raft cannot detect such a volume: its entries may have the same index and term as
 * newer ones.
 */
export type RescueRecord = z.infer<typeof recordSchema>;

/** The records of some claims and `more` as one; undefined if the cluster was never rescued. */
export function rescueRecordOf(claims: readonly Claim[], ...more: RescueRecord[]): RescueRecord | undefined {
  const records = claims
    .flatMap(({ metadata }) => metadata.annotations?.[RESCUED] ?? [])
    .flatMap((text) => recordSchema.safeParse(parseJson(text)).data ?? [])
    .concat(more);
  const newestClaim = records
    .map((record) => record.newestClaim)
    .sort()
    .at(-1);
  if (newestClaim === undefined) return undefined;
  return { volumes: [...new Set(records.flatMap(({ volumes }) => volumes))].sort(), newestClaim };
}

/** Whether a claim has a volume. Until then it may still get an old volume, so it must not count as checked. */
export function isBound({ spec }: Claim): boolean {
  return Boolean(spec?.volumeName);
}

/** Whether a claim has a volume that a rescue has left behind, or may have its data under another name. */
export function isOldVolume(claim: Claim, record: RescueRecord | undefined): boolean {
  const { annotations = {}, creationTimestamp } = claim.metadata;
  if (record === undefined || annotations[ACCEPT_VOLUME] === 'true') return false;
  if (record.volumes.includes(claim.spec?.volumeName ?? '')) return true;
  // A claim with this record was checked before, and may have been restored with its namespace. One with an earlier
  // record is outdated.
  const wasChecked = isDeepStrictEqual(rescueRecordOf([claim]), record);
  return creationTimestamp > record.newestClaim && !wasChecked && bringsData(claim);
}

/**
 * Whether a claim was bound by hand or to the volume of another claim, or filled from a snapshot or another claim. Any
 * other volume may have data too: some provisioners name its folder after the claim, and use it again.
 */
export function bringsData(claim: Claim): boolean {
  const { metadata, spec = {} } = claim;
  const isBoundByHand = isBound(claim) && metadata.annotations?.[BOUND_BY_CONTROLLER] === undefined;
  const [, madeFor = metadata.uid] = PROVISIONED_FOR.exec(spec.volumeName ?? '') ?? [];
  return isBoundByHand || madeFor !== metadata.uid || (spec.dataSource ?? spec.dataSourceRef) !== undefined;
}
