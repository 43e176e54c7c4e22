import * as z from 'zod';
import { auditDeviceSchema } from '../audit-device.ts';
import { commonStatus, type Finding } from '../condition.ts';
import { productSchema } from '../product.ts';
import { OWN_VERSION, seriesOf } from '../same-version.ts';
import { backupStatusSchema, count, time } from './backup-status.ts';
import { diskCheckSchema } from './disk-check.ts';
import { initFromStatusSchema } from './init-from.ts';
import { pinnedImageSchema } from './pinned-images.ts';
import { storageClassesSchema } from './storage.ts';
import { rotationStatusSchema } from './unseal-rotation.ts';
import { upgradeRehearsalStatusSchema } from './upgrade.ts';

const upgrade = z.object({
  phase: z
    .enum(['Waiting', 'Snapshot', 'Members', 'Complete', 'RolledBack'])
    .describe('Waiting: not started. Snapshot: backing up. Members: replacing members.'),
  from: z.string().optional().describe('Previous version.'),
  to: z.string().describe('New version, or the image if its tag is not a version.'),
  snapshot: z.string().optional().describe('Object key of the pre-upgrade backup.'),
  rehearsal: upgradeRehearsalStatusSchema.optional().describe('Its rehearsal, unless that is switched off.'),
  started: time.describe('When the upgrade was requested.'),
  finished: time.optional().describe('When all members ran the new version.'),
  failure: z
    .object({
      message: z.string().describe('Why the new members were removed.'),
      generation: z.int().describe('Generation of the spec that failed. Changing the spec starts another attempt.'),
    })
    .optional()
    .describe('Why the upgrade was rolled back.'),
  members: z
    .array(z.object({ name: z.string(), version: z.string().optional(), ready: z.boolean() }))
    .optional()
    .describe('Members during the upgrade, with their versions.'),
});

const unusableSecret = z.object({
  field: z.string().describe('Field of the spec that needs it; spec.unseal for the seal key.'),
  name: z.string().describe('Name of the Secret.'),
  exists: z.boolean().describe('Whether the Secret exists.'),
  missingKeys: z.array(z.string()).optional().describe('Keys that it lacks.'),
});

/** A Secret that is missing or has the wrong content. */
export type UnusableSecret = z.output<typeof unusableSecret>;

const oldVolume = z.object({
  member: z.string().describe('Name of the member.'),
  volume: z.string().optional().describe('Name of its PersistentVolume, once it is bound.'),
});

/** A member whose volume has other data than the cluster, or may be from before a rescue. */
export type OldVolume = z.output<typeof oldVolume>;

const servedSpec = z.object({
  fields: z.record(z.string(), z.string()).describe('Digests of the fields that shape the members.'),
  auditDevices: z
    .array(
      auditDeviceSchema.pick({ path: true, digest: true }).extend({
        file: z.string().optional().describe('Its file, if that is on a volume of the spec.'),
        variables: z.array(z.string()).optional().describe('The variables of spec.env that it reads.'),
      }),
    )
    .optional()
    .describe('Audit devices that the data has. Left out while no member can become the leader.'),
});

/** The spec with which a leader has last served a request. */
export type ServedSpec = z.output<typeof servedSpec>;

/** `status` of an OpenBaoCluster. */
export const clusterStatusSchema = z.object({
  ...commonStatus<Finding>(),
  product: productSchema.optional().describe('external: what the servers run.'),
  external: z
    .object({
      sealType: z.string().optional().describe('Type of their seal, such as shamir, when it was last read.'),
      isEmpty: z.boolean().optional().describe('True if none of them is initialized.'),
      pod: z.string().optional().describe('Pod of the leader or, while all are empty, of the first server.'),
      sealedPods: z.array(z.string()).optional().describe('Pods of the sealed servers, while none leads.'),
    })
    .optional()
    .describe('external: what a restore into the servers depends on.'),
  version: z.string().optional().describe('Version that all ready members run, or last ran.'),
  versionBesideImage: z
    .string()
    .optional()
    .describe('With spec.image: the last spec.version that raised no VersionMismatch.'),
  members: z.string().optional().describe('Ready and desired members, such as 3/3.'),
  replicas: count.optional().describe('Number of members that have a pod, ready or not.'),
  readyReplicas: count.optional().describe('Number of members that are ready.'),
  leader: z.string().optional().describe('Pod of the leader. Absent while no leader serves.'),
  sealed: z.boolean().optional().describe('Whether any member is sealed.'),
  initialized: z.boolean().optional().describe('Whether OpenBao has been initialized.'),
  served: servedSpec.optional().describe('The spec with which a leader has last served a request.'),
  initFrom: initFromStatusSchema.optional(),
  diskCheck: diskCheckSchema.optional(),
  selfInitDigests: z
    .array(z.string())
    .optional()
    .describe('Digests of the requests of selfInit that OpenBao was initialized with.'),
  awaitsFirstLogin: z
    .boolean()
    .optional()
    .describe('Whether the administrator that the operator created has never logged in.'),
  assignedIds: z.boolean().optional().describe('Whether the platform assigns the user and groups of pods.'),
  clusterId: z.string().optional().describe('Cluster ID of OpenBao.'),
  // The pattern makes these CRDs refuse an operator of another minor version.
  operatorVersion: z
    .string()
    .regex(new RegExp(`^${seriesOf(OWN_VERSION).replace('.', '[.]')}[.]`))
    .optional()
    .describe('Version of the operator. Executor, plugin and CRDs need the same minor version.'),
  certificate: z
    .object({
      secretName: z.string().describe('Its Secret, which has the CA for clients as ca.crt.'),
      problem: z.string().optional().describe('What is wrong with it, as a reason of CertificatesValid.'),
    })
    .optional()
    .describe('The certificate that members were given. They keep it while that of the spec is refused.'),
  storageClasses: storageClassesSchema.optional(),
  certificateExpiry: time.optional().describe('When the server certificate or its CA expires, whichever is first.'),
  tokenKeys: z
    .array(z.string())
    .optional()
    .describe('Fingerprints of the keys with which Kubernetes signs ServiceAccount tokens.'),
  unusableSecrets: z
    .array(unusableSecret)
    .optional()
    .describe('Secrets of backups or of the seal key that are missing or have the wrong content.'),
  pinnedImages: z
    .array(pinnedImageSchema)
    .optional()
    .describe('Images that the spec names in place of a default, and that a node has tried to pull.'),
  oldVolumes: z.array(oldVolume).optional().describe('Members that are stopped for the data on their volumes.'),
  outsiders: z
    .array(z.string())
    .optional()
    .describe('Members that run, but are not in the Raft cluster of the leader.'),
  backup: backupStatusSchema.optional().describe('State of the backups.'),
  sealKeyRotation: rotationStatusSchema.optional().describe('Current or last rotation of the static seal key.'),
  upgrade: upgrade.optional().describe('Current or last upgrade.'),
});

/** What the operator has seen of a cluster. */
export type ClusterStatus = z.output<typeof clusterStatusSchema>;
