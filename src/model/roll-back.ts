/**
 * The record of a roll-back: a ConfigMap that the plugin writes before its first change. It has all that is needed to
 * finish, also while there is no OpenBaoCluster.
 */
import * as z from 'zod';
import { parseJson } from '../base/json.ts';
import type { ConfigMap } from '../kube/kinds.ts';
import type { KubeManifest, Ref, Stored } from '../kube/object.ts';
import { KEPT, labelsOf } from './names.ts';

const FIELD = 'roll-back.json';
const COMPONENT = 'app.kubernetes.io/component';

const strings = z.record(z.string(), z.string());
const objects = z.array(z.looseObject({}));

const rollBackSchema = z.object({
  /** The version to go back to. */
  version: z.string(),
  /** The backup to start with. */
  key: z.string(),
  /** The last backup of the upgraded data. */
  upgraded: z.string().optional(),
  /** Size of the latest backup, for timeouts. */
  bytes: z.number().optional(),
  keepsDisks: z.boolean(),
  /** The claims with the upgraded data. */
  claims: z.array(z.object({ name: z.string(), uid: z.string(), volume: z.string().optional() })),
  /** The OpenBaoCluster as it was when the user confirmed. */
  cluster: z.object({
    uid: z.string(),
    generation: z.number(),
    labels: strings.optional(),
    annotations: strings.optional(),
    ownerReferences: objects.optional(),
    managedFields: objects.optional(),
    spec: z.looseObject({}),
  }),
  /** UID of the OpenBaoCluster that starts with the backup. Until it is set, the operator starts no member. */
  successor: z.string().optional(),
});

/** What a roll-back does, and how far it is. */
export type RollBack = z.output<typeof rollBackSchema>;

/** Selects the records of all clusters. */
export const ROLL_BACK_RECORDS = `${COMPONENT}=roll-back`;

/** Where the record for a cluster is. */
export function rollBackRef({ namespace, name }: Ref): Ref {
  return { namespace, name: `${name}-roll-back` };
}

/** The ConfigMap that records a roll-back of a cluster. */
export function rollBackRecord(cluster: Ref, rollBack: RollBack): KubeManifest<ConfigMap> {
  const labels = { ...labelsOf(cluster.name, 'server'), [COMPONENT]: 'roll-back' };
  return {
    metadata: { ...rollBackRef(cluster), labels, annotations: KEPT },
    data: { [FIELD]: JSON.stringify(rollBack) },
  };
}

/** The roll-back that a ConfigMap records; undefined for any other ConfigMap. */
export function rollBackIn(record: Stored<ConfigMap> | undefined): RollBack | undefined {
  const text = record?.data?.[FIELD];
  return text === undefined ? undefined : rollBackSchema.safeParse(parseJson(text)).data;
}
