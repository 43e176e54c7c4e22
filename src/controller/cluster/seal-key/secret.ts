import * as z from 'zod';
import { Failure } from '../../../base/failure.ts';
import { parseJson } from '../../../base/json.ts';
import { matches } from '../../../kube/apply.ts';
import { ConfigMap, type Pod, type Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { hasNeverUnsealed, isReady } from '../../../model/members.ts';
import { memberNames, selectorOf, volumeOf } from '../../../model/names.ts';
import { RESTART_ON, restartOnIn } from '../../../model/server-pod.ts';
import { availableKeys, digestOf, howToLoad, sealKeyIds, sealKeyIn } from '../../../seal-keys/keys.ts';
import { CONFIGURATION_FILE } from '../../manifests/configuration.ts';
import type { ReadContext } from '../../model/context.ts';
import { stateOfMember } from '../../model/openbao.ts';
import { isObserved } from '../../model/rollout.ts';
import { dataVolumes, readMarks, rootKeyEvidence } from '../../model/seal-marks.ts';

const GUIDE = 'The manual shows how under "The Secret holds another seal key"';

/** The Secret does not have a seal key that the data needs. */
export class SealKeyFailure extends Failure {
  constructor(message: string, details: { readonly hint: string }) {
    super('config', message, details);
  }
}

/**
 * Verifies that members which start from now on can open the data. It only reads.
 * @param id of the key in the Secret
 * @returns IDs of the keys that the data needs or may need, the last known one first; empty if that is unknown
 * @throws {Failure} `config` if members would lack one of them. Running members may have the only copy of it
 */
export async function requireSealKey(ctx: ReadContext, secret: Stored<Secret>, id: string): Promise<readonly string[]> {
  const ids = availableKeys(ctx.spec, secret, id);
  const known = knownKeys(ctx);
  const needed = known.length > 0 ? known : await keysOfMembers(ctx, secret, id);
  if (needed.every((key) => ids.includes(key))) return needed;
  throw missingKeyFailure(ctx, ids, needed);
}

/**
 * Runs {@link requireSealKey} on the Secret as it is now. Call it right before a member restarts: Secrets are not
 * watched.
 * @throws {Failure} `config` if the member could not unseal
 */
export async function requireSealKeyNow(ctx: ReadContext): Promise<void> {
  const { secrets, names, spec } = ctx;
  if (spec.unseal.type !== 'static') return;
  const secret = await secrets.reload(names.unsealKey);
  const key = secret && sealKeyIn(secret);
  if (secret === undefined || key === undefined) throw lostKeyFailure(ctx);
  if (hasData(ctx)) await requireSealKey(ctx, secret, digestOf(key));
}

/** Whether a cluster was initialized, by its status or its volumes. */
export function hasData(ctx: ReadContext): boolean {
  return ctx.cluster.status?.initialized === true || dataVolumes(ctx).length > 0;
}

/** The error for a cluster that has data and no seal key. */
export function lostKeyFailure({ names }: ReadContext): Failure {
  return new SealKeyFailure(
    `Secret ${names.unsealKey} with the seal key is missing, and members cannot unseal without it`,
    {
      hint:
        `Restart no member. Run ${howToLoad(names)}: it takes the key from a running member, ` +
        'or from your copy. The ' +
        'operator never creates a new seal key for a cluster that has data.',
    },
  );
}

function missingKeyFailure({ names }: ReadContext, ids: readonly string[], needed: readonly string[]): Failure {
  const missing = needed.filter((key) => !ids.includes(key)).join(' and ');
  const verb = needed.length === 1 ? 'needs' : 'may need';
  const message = `Secret ${names.unsealKey} holds the seal key ${ids.join(' and ')}, and the data ${verb} ${missing}`;
  return new SealKeyFailure(message, {
    hint:
      `Restore ${missing}, and restart no member before that: running members may have the only copy. ` +
      `Run ${howToLoad(names)}. If you are changing ` +
      `the key, keep ${missing} as previous_key in spec.unseal.config until a backup shows that the ` +
      'data does not need it: see ' +
      '"Change the seal key"',
  });
}

/** The keys that the last backup shows, or else those that the volumes name. */
export function knownKeys(ctx: ReadContext): readonly string[] {
  const marks = readMarks(ctx);
  const evidence = rootKeyEvidence(ctx, marks);
  // The volume of a member that is down may still have the root key under the previous key.
  if (evidence !== undefined && (!evidence.isCurrent || doAllVolumesServe(ctx))) return [evidence.key];
  return marks.keys;
}

function doAllVolumesServe(ctx: ReadContext): boolean {
  const serving = memberPodsOf(ctx)
    .filter(isReady)
    .map(({ metadata }) => volumeOf(metadata.name));
  return dataVolumes(ctx).every(({ metadata }) => serving.includes(metadata.name));
}

/** Why members cannot unseal kept disks, for which nothing has recorded the seal key. */
export async function keptKeyProblem(ctx: ReadContext): Promise<string | undefined> {
  const { names, spec } = ctx;
  const pods = memberPodsOf(ctx);
  if (spec.unseal.type !== 'static' || !hasData(ctx) || readMarks(ctx).keys.length > 0) return undefined;
  if (pods.some(isReady) || !pods.every((pod) => isConfigured(ctx, pod))) return undefined;
  const sealed = await sealedWithData(ctx, pods);
  if (sealed.length === 0) return undefined;
  return (
    `the disk of ${sealed.join(' and ')} has data that the seal key in Secret ` +
    `${names.unsealKey} does not open. ` +
    `Load the saved one with ${howToLoad(names, { fromFile: true })}. ` +
    'If the disk is of another cluster, see the manual under "Kept disks"'
  );
}

/** The members that have never unsealed although they have data. An empty one is sealed with any key. */
async function sealedWithData(ctx: ReadContext, pods: readonly Stored<Pod>[]): Promise<string[]> {
  const sealed = pods.filter((pod) => hasNeverUnsealed(pod, ctx.operator.now())).map(({ metadata }) => metadata.name);
  if (sealed.length === 0) return [];
  const states = await ctx.openbao.readStates();
  return sealed.filter((member) => stateOfMember(states, ctx.names, member)?.role === 'sealed');
}

/** The pods of the active set. */
export function memberPodsOf({ operator, names }: ReadContext): Stored<Pod>[] {
  return memberNames(names.members)
    .map((member) => operator.pods.get(`${names.namespace}/${member}`))
    .filter((pod) => pod !== undefined);
}

/**
 * The keys that ready members have, for volumes without a mark, as after a forced restore.
 * A member that has two may have unsealed with either.
 * @throws {Failure} `config` if members serve with an unknown key
 */
async function keysOfMembers(ctx: ReadContext, secret: Stored<Secret>, id: string): Promise<string[]> {
  const serving = memberPodsOf(ctx).filter(isReady);
  if (serving.length === 0) return [];
  const [current = id] = sealKeyIds(ctx.spec, id);
  const configured = await readConfiguredKeys(ctx);
  const withPrevious = (key: string): string[] => [...new Set([...configured.slice(1), key])];
  const written = current === id ? lastWritten(ctx, secret) : undefined;
  if (written !== undefined && serving.some(({ metadata }) => metadata.creationTimestamp >= written))
    return withPrevious(id);
  if (configured.length > 0 && serving.some((pod) => isConfigured(ctx, pod))) return configured.toReversed();
  if (current === id && (await ctx.openbao.knowsSealKey())) return withPrevious(id);
  throw new SealKeyFailure(
    `Secret ${ctx.names.unsealKey} has changed, and OpenBao cannot confirm that its key ${id} is the right one`,
    { hint: `Compare it with the key of the running members before you restart any. ${GUIDE}` },
  );
}

/** Whether a member started with the configuration that is in the ConfigMap now. */
function isConfigured(
  { sets: { active } }: ReadContext,
  { metadata: { labels = {}, annotations = {} } }: Stored<Pod>,
): boolean {
  const revision = active?.status?.updateRevision;
  const restartOn = restartOnIn(active);
  return (
    (revision !== undefined && isObserved(active) && labels['controller-revision-hash'] === revision) ||
    (restartOn !== undefined && annotations[RESTART_ON] === restartOn)
  );
}

/** When the data of a Secret was last written; undefined if Kubernetes has not recorded it. */
function lastWritten({ names }: ReadContext, { immutable, metadata }: Stored<Secret>): string | undefined {
  const { managedFields = [], labels } = metadata;
  const created = immutable ? metadata.creationTimestamp : undefined;
  // Only the operator's Secrets are immutable from the start. Applying a key file can overwrite any other Secret, and
  // make it immutable.
  if (immutable && matches(labels, selectorOf(names.cluster, 'server'))) return created;
  const written = managedFields
    .filter(({ fieldsV1 = {} }) => ['f:data', 'f:stringData'].some((field) => field in (fieldsV1 as object)))
    .map(({ time }) => time)
    .filter((time) => time !== undefined)
    .toSorted()
    .at(-1);
  return written ?? created;
}

const staticSealSchema = z.object({ current_key_id: z.string(), previous_key_id: z.string().optional() });
const configurationSchema = z.object({ seal: z.tuple([z.object({ static: staticSealSchema })]) });

/** IDs of the static keys in the members' ConfigMap: the current one, then the previous one. */
export async function readConfiguredKeys({ operator, names, signal }: ReadContext): Promise<string[]> {
  const ref = { namespace: names.namespace, name: names.config };
  const configuration = await operator.client.get(ConfigMap, ref, signal);
  const { data } = configurationSchema.safeParse(parseJson(configuration?.data?.[CONFIGURATION_FILE] ?? ''));
  const seal = data?.seal[0].static;
  return [seal?.current_key_id, seal?.previous_key_id].filter((key) => key !== undefined);
}
