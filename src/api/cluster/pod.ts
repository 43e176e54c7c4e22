import * as z from 'zod';
import { type CelRule, nonEmptyText, textMap, withRules } from '../schema.ts';
import { variables } from './variables.ts';

/** Marks an object whose undeclared fields are passed on to Kubernetes, which validates them. */
const OPEN = { 'x-kubernetes-preserve-unknown-fields': true } as const;

/** Marks a list whose items have a unique key. */
const byName = (key = 'name') => ({
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': [key],
});

const name = (of: string) => nonEmptyText(`Name of the ${of}.`).max(63);

/** Variables of OpenBao in a pod. */
export const serverVariables = variables({
  rule:
    '!self.matches(r"^(POD_NAME|DOCKER_CONFIG|(BAO|VAULT)_(API_ADDR|CLUSTER_ADDR|REDIRECT_ADDR|ADVERTISE_ADDR|' +
    'RAFT_NODE_ID|RAFT_PATH|RAFT_RETRY_JOIN_AS_NON_VOTER|K8S_POD_NAME|K8S_NAMESPACE|SEAL_TYPE|STATIC_SEAL_.*))$")',
  message: 'the operator sets this variable itself: leave it out. Each member has its own name, addresses and seal',
});

/** Names of the built-in volumes of members. */
const VOLUMES = ['config', 'bootstrap', 'tls', 'unseal', 'registry', 'tmp', 'data'];

const volumes = z
  .array(
    z
      .looseObject({
        name: withRules(name('volume'), {
          rule: `!(self in [${VOLUMES.map((one) => `'${one}'`).join(', ')}])`,
          message: `members already have a volume with this name: choose a name other than ${VOLUMES.join(', ')}`,
        }),
      })
      .meta(OPEN),
  )
  .max(32)
  .optional()
  .meta({
    description:
      'Additional volumes of the members, as in a pod: a Secret with a key file, or an emptyDir that containers share.',
    ...byName(),
  });

const volumeMounts = z
  .array(
    z
      .looseObject({
        name: name('volume'),
        mountPath: withRules(nonEmptyText('Path in the container.').max(1_024), {
          rule:
            '!self.matches(r"^/*(openbao/*((config|bootstrap|data|tls|unseal|registry)(/.*)?)?|' +
            '(tmp|bin|lib|usr|etc|var|run|dev|proc|sys)/*|var/run/secrets/kubernetes.io(/.*)?)?$")',
          message: 'OpenBao itself needs this folder: choose another, such as /openbao/keys',
        }),
      })
      .meta(OPEN),
  )
  .max(32)
  .optional()
  .meta({
    description: 'Mounts of these volumes in the OpenBao container, as in a pod.',
    ...byName('mountPath'),
  });

const port = withRules(z.looseObject({ containerPort: z.int(), name: z.string().max(15).optional() }).meta(OPEN), {
  rule: "!(self.containerPort in [8200, 8201]) && !(has(self.name) && self.name in ['api', 'raft'])",
  message: 'OpenBao uses the ports 8200 (api) and 8201 (raft): choose others',
});

/** Additional containers of a member. */
const containers = (description: string) =>
  z
    .array(
      z
        .looseObject({
          name: withRules(name('container'), {
            rule: "self != 'openbao'",
            message: 'OpenBao runs in the container openbao: choose another name',
          }),
          image: nonEmptyText('Container image.').max(1_024),
          ports: z.array(port).max(16).optional().describe('Container ports.'),
        })
        .meta(OPEN),
    )
    .max(8)
    .optional()
    .meta({ description, ...byName() });

const accountTemplate = z.object({
  metadata: z
    .object({
      annotations: textMap('Annotations of the ServiceAccount, such as eks.amazonaws.com/role-arn.'),
      labels: textMap('Labels of the ServiceAccount.'),
    })
    .describe('Metadata of the ServiceAccount.'),
});

/** A field that describes a ServiceAccount which the operator creates. */
export function serviceAccountTemplate(description: string): z.ZodOptional<typeof accountTemplate> {
  return accountTemplate.optional().describe(description);
}

const id = (min: number, description: string) =>
  z
    .int()
    .min(min)
    .max(2 ** 31 - 1)
    .optional()
    .describe(description);

const podSecurityContext = withRules(
  z.object({
    runAsUser: id(1, 'User ID. No pod runs as root.'),
    runAsGroup: id(0, 'Primary group ID.'),
    fsGroup: id(0, 'Group that owns the volumes and may read the Secrets.'),
  }),
  {
    rule: '!has(self.runAsUser) || has(self.fsGroup)',
    message: 'runAsUser needs fsGroup, or pods cannot read their volumes and Secrets: set it, such as to the same ID',
  },
);

/** Additions to the pods of members, named as in Kubernetes and other operators. */
export const podFields = {
  podSecurityContext: podSecurityContext
    .optional()
    .describe(
      'User and groups of the members and of all Jobs. Those that are left out are assigned by the platform. ' +
        'By default OpenShift ' +
        'assigns all; elsewhere members run as 100:1000, and Jobs as 65532:65532. Members restart when it changes.',
    ),
  serviceAccountTemplate: serviceAccountTemplate(
    'ServiceAccount of the members, for a seal that uses workload identity. ' +
      'Members restart when its annotations change.',
  ),
  env: serverVariables
    .optional()
    .describe(
      'Additional environment variables of OpenBao, such as HTTPS_PROXY or GOMEMLIMIT. ' +
        'With a proxy, the operator adds its own addresses to NO_PROXY.',
    ),
  volumes,
  volumeMounts,
  initContainers: containers(
    'Containers that finish before OpenBao starts, as in a pod, such as one that downloads a plugin.',
  ),
  sidecars: containers(
    'Containers that run next to OpenBao, as in a pod, such as one that ships an audit log. ' +
      'A member is ready when all of ' +
      'them are.',
  ),
  shareProcessNamespace: z
    .boolean()
    .optional()
    .describe(
      'Lets sidecars send signals to OpenBao, such as SIGHUP after they have rotated an audit log. ' +
        'They can then read its files too, ' +
        'including the seal key.',
    ),
};

/** Rules between the fields of {@link podFields}. */
export const podRules: readonly CelRule[] = [
  {
    rule:
      '!has(self.volumeMounts) || self.volumeMounts.all(mount, has(self.volumes) && ' +
      'self.volumes.exists(volume, volume.name == mount.name))',
    message: 'each of volumeMounts must have the name of one of volumes',
    fieldPath: '.volumeMounts',
  },
  {
    rule:
      '!has(self.sidecars) || !has(self.initContainers) || ' +
      '!self.sidecars.exists(one, self.initContainers.exists(other, other.name == one.name))',
    message: 'sidecars and initContainers must have different names',
    fieldPath: '.sidecars',
  },
];
