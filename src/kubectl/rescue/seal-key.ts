import { specOf } from '../../api/cluster/resource.ts';
import { Failure } from '../../base/failure.ts';
import { namesOf } from '../../model/names.ts';
import { digestOf, sealKeysOf } from '../../model/seal-keys.ts';
import { markedKeys } from '../../model/volume-keys.ts';
import type { Survey, SurveyedMember } from './survey.ts';

const KEY_HINT =
  'Restart no member: it may have the only copy of the key. kubectl openbao status shows how to get it back.';

/**
 * Verifies that survivors with a static seal can unseal after their restart, and empty members after joining.
 * @throws {Failure} `config` if they would lack a key
 */
export function requireSealKey({ cluster, sealKey }: Survey, survivors: readonly SurveyedMember[]): void {
  const keys = sealKeysOf(specOf(cluster, cluster.status?.version), sealKey);
  if (keys.state === 'elsewhere') return;
  const secret = `Secret ${namesOf(cluster).unsealKey}`;
  if (keys.state === 'missing')
    throw new Failure('config', `${secret} with the seal key is missing or empty`, { hint: KEY_HINT });
  const needed = markedKeys(survivors.flatMap(({ claim }) => claim ?? []));
  const lacking = needed.filter((id) => !keys.ids.includes(id));
  if (lacking.length > 0) {
    const message = `${secret} holds the key ${keys.ids.join(' and ')}, and the data needs ${lacking.join(' and ')}`;
    throw new Failure('config', message, { hint: KEY_HINT });
  }
  // A container restarts with the files of its pod, which do not follow an immutable Secret.
  const files = Object.entries(sealKey?.data ?? {});
  const outdated = survivors.find(({ probe }) =>
    files.some(([name, key]) => probe.keys[name]?.startsWith(digestOf(Buffer.from(key, 'base64'))) !== true),
  );
  if (outdated === undefined) return;
  const isVerified = needed.length > 0 && outdated.claim?.metadata.deletionTimestamp === undefined;
  throw new Failure('config', `${outdated.name} has other seal keys than ${secret}`, {
    hint: isVerified
      ? `The Secret has all that the data needs. Run kubectl delete pod ${outdated.name}, and then this command again.`
      : KEY_HINT,
  });
}
