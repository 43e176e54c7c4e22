import { commandForUser } from '../../advice/actions.ts';
import { specOf } from '../../api/cluster/resource.ts';
import { Failure } from '../../base/failure.ts';
import { type Words, words } from '../../base/words.ts';
import type { Secret } from '../../kube/kinds.ts';
import { namesOf } from '../../model/names.ts';
import { availableKeys, digestOf, keyIdIn, RETIRED_PREFIX } from '../../seal-keys/keys.ts';
import { markedKeys } from '../../seal-keys/volume-keys.ts';
import type { Survey, SurveyedMember } from './survey.ts';

/**
 * Verifies that survivors with a static seal can unseal after their restart, and empty members after joining.
 * @throws {Failure} `config` if they would lack a key
 */
export function requireSurvivorsUnseal({ cluster, sealKey }: Survey, survivors: readonly SurveyedMember[]): void {
  const spec = specOf(cluster, cluster.status?.version);
  if (spec.unseal.type !== 'static') return;
  const secret = `Secret ${namesOf(cluster).unsealKey}`;
  const load = commandForUser('loadSealKey', { cluster: cluster.metadata.name });
  const loadKey = words`Restart no member: it may have the only copy of the seal key. Put it back with ${load}`;
  const current = sealKey && keyIdIn(sealKey);
  if (sealKey === undefined || current === undefined)
    throw new Failure('config', `${secret} with the seal key is missing or empty`, { hint: loadKey });
  const ids = availableKeys(spec, sealKey, current);
  const needed = markedKeys(survivors.flatMap(({ claim }) => claim ?? []));
  const lacking = needed.filter((id) => !ids.includes(id));
  if (lacking.length > 0) {
    const message = `${secret} holds the key ${ids.join(' and ')}, and the data needs ${lacking.join(' and ')}`;
    throw new Failure('config', message, { hint: loadKey });
  }
  const outdated = survivors.find((member) => !mountsKeys(member, sealKey, ids));
  if (outdated === undefined) return;
  const hint = needed.length === 0 ? loadKey : howToRemount(outdated);
  throw new Failure('config', `${outdated.name} has other seal keys than ${secret}`, { hint });
}

/**
 * Whether a member's pod has the keys of the Secret, except retired keys that are not in `ids`. A container restarts
 * with the files of its pod, which do not follow an immutable Secret.
 */
function mountsKeys({ probe }: SurveyedMember, { data = {} }: Secret, ids: readonly string[]): boolean {
  return Object.entries(data)
    .map(([name, key]) => ({ name, id: digestOf(Buffer.from(key, 'base64')) }))
    .filter(({ name, id }) => !name.startsWith(RETIRED_PREFIX) || ids.includes(id))
    .every(({ name, id }) => probe.keys[name]?.startsWith(id));
}

function howToRemount({ name, claim }: SurveyedMember): Words {
  const restart = commandForUser('deletePods', { pods: [name] });
  return claim?.metadata.deletionTimestamp === undefined
    ? words`The Secret has all that the data needs. Run ${restart}, and then this command again.`
    : 'Do not delete the pod: its volume is being deleted, and would go with it.';
}
