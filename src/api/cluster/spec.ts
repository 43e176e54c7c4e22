import * as z from 'zod';
import { foreign, nonEmptyText, resources, secretRef, shaped, textMap, withRules } from '../schema.ts';
import { backupSchema } from './backup.ts';
import { hardenedCopiesRule } from './copies.ts';
import { externalRules, externalSchema } from './external.ts';
import { initFromRules, initFromSchema } from './init-from.ts';
import { networkSchema } from './network.ts';
import { podFields, podRules } from './pod.ts';
import { rehearsalRule } from './rehearsal.ts';
import { backupLoginRule, selfInitSchema } from './self-init.ts';
import { volumeSchema } from './storage.ts';
import { unsealSchema } from './unseal.ts';
import { upgradeRules, upgradeSchema } from './upgrade.ts';

/**
 * Default OpenBao version of new clusters: the newest patch of the newest minor release that has passed all test
 * suites. `make docs` writes it into the chart, where an installation can override it.
 */
export const DEFAULT_OPENBAO_VERSION = '2.7.4';

const storage = volumeSchema('storage');
const auditStorage = volumeSchema('auditStorage');

const raft = z.object({
  performanceMultiplier: z
    .int()
    .min(1)
    .max(10)
    .optional()
    .describe(
      'Members elect another leader after about this many seconds without one. The default is 1. ' +
        'Raise it if they lose their leader on ' +
        "busy nodes or slow networks: OpenBao's own default is 5. Members restart when it changes.",
    ),
});

/**
 * A toleration of a pod. Its fields are declared for the API server, which refuses others. The operator passes on
 * whatever is stored.
 */
const toleration = z.record(z.string(), z.unknown()).meta({
  properties: {
    key: { type: 'string', description: 'Key of the taint. The default matches all keys.' },
    operator: {
      type: 'string',
      description: 'The default is Equal.',
      enum: ['Exists', 'Equal', 'Lt', 'Gt', ''],
    },
    value: { type: 'string', description: 'Value of the taint.' },
    effect: {
      type: 'string',
      description: 'Effect of the taint. The default matches all effects.',
      enum: ['NoSchedule', 'PreferNoSchedule', 'NoExecute', ''],
    },
    tolerationSeconds: {
      type: 'integer',
      description: 'How long the taint is tolerated, for effect NoExecute.',
    },
  },
});

/** A letter or digit of any script: the operator converts internationalized names to Punycode for the certificate. */
const LETTER = String.raw`\p{L}\p{M}\p{N}_`;
const LABEL = `[${LETTER}]([-${LETTER}]*[${LETTER}])?`;

/**
 * A name in a certificate. Only the API server validates it, so that a name stored earlier cannot block its cluster.
 */
const extraName = withRules(z.string().meta({ maxLength: 253 }), {
  rule:
    `self.matches(r"^(\\*\\.)?${LABEL}(\\.${LABEL})*$") || ` +
    'self.matches(r"^[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*$")',
  message: 'is neither a host name nor an IP address: write it like bao.example.com, without https:// and a port',
});

const tls = withRules(
  z.object({
    mode: z
      .enum(['OperatorManaged', 'External'])
      .default('OperatorManaged')
      .describe(
        'OperatorManaged: the operator issues certificates, with a CA for each cluster. External: you provide them.',
      ),
    secretRef: secretRef('External: Secret with tls.crt, tls.key and ca.crt.').optional(),
    extraNames: z
      .array(extraName)
      .max(32)
      .default([])
      .describe('Additional DNS names and IP addresses in the certificate.'),
  }),
  {
    rule: "self.mode != 'External' || has(self.secretRef)",
    message: 'secretRef is required for mode External',
  },
  {
    rule: "self.mode == 'External' || !has(self.secretRef)",
    message: 'secretRef is only for mode External: set that mode, or leave secretRef out',
  },
);

/** Server settings that the operator writes, each with its type and the field to use instead. */
const WRITTEN_BY_OPERATOR = {
  storage: ['object', 'set spec.storage'],
  listener: ['object', 'set spec.tls for certificates, and spec.network.listener for other settings'],
  seal: ['object', 'set spec.unseal'],
  initialize: ['object', 'set spec.selfInit'],
  api_addr: ['string', 'each member has its own'],
  cluster_addr: ['string', 'each member has its own'],
} as const;

/** Server settings, except those that the operator writes. */
function configuration(description: string): ReturnType<typeof foreign> {
  const written = Object.entries(WRITTEN_BY_OPERATOR);
  // A rule sees only fields that the schema declares with a type.
  const properties = written.map(([name, [type]]) => [
    name,
    { type, ...(type === 'object' && { 'x-kubernetes-preserve-unknown-fields': true }) },
  ]);
  return withRules(
    foreign(description).meta({ properties: Object.fromEntries(properties) }),
    ...written.map(([name, [, instead]]) => ({
      rule: `!has(self.${name})`,
      message: `leave ${name} out, the operator writes it: ${instead}`,
    })),
  );
}

/** `spec` of an OpenBaoCluster. */
export const clusterSpecSchema = withRules(
  z.object({
    external: externalSchema
      .optional()
      .describe(
        'An existing OpenBao to back up, such as one installed by the official Helm chart. ' +
          'The operator does not run or change ' +
          'its servers. Of the other fields, only backup, imagePullSecrets, podSecurityContext and paused apply.',
      ),
    profile: z
      .enum(['Development', 'Hardened'])
      .default('Development')
      .describe(
        'Hardened rejects unsafe settings and restricts network traffic to what network.allow lists. The condition ' +
          'ProductionReady shows what else is missing, with either profile.',
      ),
    version: shaped(
      /^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$/,
      `is not a version: write it like ${DEFAULT_OPENBAO_VERSION}`,
    )
      .default(DEFAULT_OPENBAO_VERSION)
      .describe('Version of OpenBao.'),
    image: nonEmptyText('Image of OpenBao. The default is openbao/openbao with the version as its tag.').optional(),
    replicas: z.literal([1, 3, 5]).default(3).meta({
      type: 'integer',
      description: 'Number of members: 1, 3 or 5. An even number would not tolerate more failures.',
    }),
    storage: storage.default({ size: '10Gi' }).describe('Volume of each member.'),
    auditStorage: auditStorage
      .optional()
      .describe(
        'A second volume of each member, for audit logs, at /openbao/audit. Sidecars mount it by the name audit. ' +
          'It outlives its ' +
          'member: only deletionPolicy Delete deletes it. Members restart when it is added or removed.',
      ),
    raft: raft.optional().describe('Timing of Raft.'),
    tls: tls.default({ mode: 'OperatorManaged', extraNames: [] }).describe('TLS certificates.'),
    network: networkSchema
      .default({ service: { type: 'ClusterIP' }, isolated: false })
      .describe('Network access to the cluster.'),
    unseal: unsealSchema.default({ type: 'static', acceptKeyInSecret: false }).describe('Seal of the members.'),
    selfInit: selfInitSchema
      .default({ requests: [] })
      .describe(
        'Initial configuration of OpenBao. ' +
          'Without it, and without a login in backup, the operator creates the login of backups and ' +
          'an administrator, whose password is in the Secret <cluster>-admin.',
      ),
    configuration: configuration(
      'Additional settings of the OpenBao server, as in its JSON configuration, ' +
        'except those that the operator writes: ' +
        `${Object.keys(WRITTEN_BY_OPERATOR).join(', ')}. ` +
        'They are stored in a ConfigMap, so write no secret here: give the headers of ' +
        'an audit device as env://NAME, with that variable from a Secret in env.',
    ),
    backup: backupSchema.optional().describe('Backups. Without it none are made.'),
    initFrom: initFromSchema.optional(),
    upgrade: upgradeSchema.prefault({}).describe('How the OpenBao version is upgraded.'),
    emergencyLogin: z
      .boolean()
      .optional()
      .describe(
        'Set to false to remove the login of kubectl openbao login --emergency from OpenBao. ' +
          'Switching it on again takes the token of ' +
          'an administrator.',
      ),
    paused: z.boolean().default(false).describe('Pause reconciliation of this cluster.'),
    deletionPolicy: z
      .enum(['Retain', 'Delete'])
      .default('Retain')
      .describe(
        'What happens to the volumes and the seal key when the OpenBaoCluster is deleted. ' +
          'The value at that moment counts.',
      ),
    resources: resources(
      'Resource requests and limits of each member. ' +
        'Without a request or limit for CPU, members of new clusters request 100m.',
    ),
    affinity: foreign(
      'Affinity of the members. By default they run on different nodes and in different zones where possible.',
    ),
    tolerations: z.array(toleration).optional().describe('Tolerations of the members.'),
    topologySpreadConstraints: z
      .array(z.record(z.string(), z.unknown()).meta({ 'x-kubernetes-preserve-unknown-fields': true }))
      .optional()
      .describe('Topology spread constraints of the members.'),
    nodeSelector: textMap('Node selector of the members.'),
    priorityClassName: nonEmptyText('Priority class of the members.').optional(),
    podLabels: textMap('Additional labels of the members.'),
    podAnnotations: textMap('Additional annotations of the members.'),
    ...podFields,
    imagePullSecrets: z
      .array(z.object({ name: z.string() }))
      .optional()
      .describe('Pull secrets for all images. By default those that the operator was installed with.'),
  }),
  ...upgradeRules,
  ...podRules,
  {
    rule: "!has(self.auditStorage) || !has(self.volumes) || self.volumes.all(volume, volume.name != 'audit')",
    message: 'auditStorage gives members the volume audit: remove the one of that name from volumes and volumeMounts',
    fieldPath: '.volumes',
  },
  {
    rule:
      '!has(self.auditStorage) || !has(self.volumeMounts) || ' +
      'self.volumeMounts.all(mount, !mount.mountPath.matches(r"^/*openbao/+audit(/.*)?$"))',
    message: 'auditStorage is mounted at /openbao/audit: remove this mount, or choose another folder',
    fieldPath: '.volumeMounts',
  },
  ...externalRules,
  ...initFromRules,
  rehearsalRule,
  backupLoginRule,
  {
    rule: "!self.network.isolated || self.unseal.type == 'static'",
    message: 'network.isolated needs unseal.type static: members could not reach another seal',
    fieldPath: '.network.isolated',
  },
  {
    rule: "self.profile != 'Hardened' || self.replicas >= 3",
    message: 'profile Hardened needs 3 or 5 replicas: a single member is lost with its node',
    fieldPath: '.replicas',
  },
  {
    rule: "self.profile != 'Hardened' || self.unseal.type != 'static' || self.unseal.acceptKeyInSecret",
    message:
      'profile Hardened does not allow unseal.type static, ' +
      'because its key is stored in a Secret next to the data: use a ' +
      'seal such as transit or awskms, or set unseal.acceptKeyInSecret: true',
    fieldPath: '.unseal',
  },
  {
    rule:
      "self.profile != 'Hardened' || !has(self.backup) || !has(self.backup.target.endpoint) || " +
      "self.backup.target.endpoint.startsWith('https://')",
    message: 'profile Hardened needs an endpoint with https: http does not encrypt the traffic with the store',
    fieldPath: '.backup.target.endpoint',
  },
  hardenedCopiesRule,
);

/** `spec` with all defaults filled in. */
export type ClusterSpec = z.output<typeof clusterSpecSchema>;
