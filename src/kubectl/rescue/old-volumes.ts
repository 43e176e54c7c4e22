import { PersistentVolumeClaim } from '../../kube/kinds.ts';
import { volumeOf } from '../../model/names.ts';
import { isBound, RESCUED, type RescueRecord, rescueRecordOf } from '../../model/old-volumes.ts';
import type { RescuePlan } from './plan.ts';
import type { Replacing } from './replace-lost.ts';
import type { Survey, SurveyedMember } from './survey.ts';

const claimsOf = (members: readonly SurveyedMember[]) => members.flatMap(({ claim }) => claim ?? []);

/**
 * Records on a survivor's claim which volumes stay behind, so that the operator stops a member that gets one. Call it
 * after the lost members were replaced: until then they may still return. A rerun finds their disks as earlier volumes.
 */
export async function recordOldVolumes(
  { client, namespace, signal }: Replacing,
  { members, disks }: Survey,
  { survivors, lost }: RescuePlan,
): Promise<void> {
  const isLost = ({ name }: SurveyedMember): boolean => lost.some((one) => one.name === name);
  const kept = claimsOf(members.filter((member) => !isLost(member))).filter(isBound);
  const current: RescueRecord = {
    volumes: [
      ...claimsOf(members.filter(isLost)).flatMap(({ spec }) => spec?.volumeName ?? []),
      ...members.flatMap(({ earlierVolumes }) => earlierVolumes),
      ...disks.unused.map(({ volume }) => volume),
    ],
    newestClaim:
      kept
        .map(({ metadata }) => metadata.creationTimestamp)
        .sort()
        .at(-1) ?? '',
  };
  const annotations = { [RESCUED]: JSON.stringify(rescueRecordOf(claimsOf(members), current)) };
  const ref = { namespace, name: volumeOf(survivors[0]?.name ?? '') };
  await client.patch(PersistentVolumeClaim, ref, { metadata: { annotations } }, signal);
}
