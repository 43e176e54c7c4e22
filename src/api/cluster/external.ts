import * as z from 'zod';
import { type CelRule, nonEmptyText, secretRef, shaped, withRules } from '../schema.ts';
import { isNotSet } from './upgrade.ts';

const address = shaped(
  /^https?:\/\/[^\s/\\?#@,]+\/?$/,
  'is not the address of a server: write it like https://openbao-internal:8200, without a path or password',
  300,
);

/** `spec.external` of an OpenBaoCluster. */
export const externalSchema = withRules(
  z.object({
    addresses: z
      .array(address)
      .min(1)
      .max(16)
      .describe(
        'URL of each server, or one URL whose name resolves to all of them, ' +
          'such as that of a headless Service. With a load ' +
          'balancer or a name that leads to standbys only, backups fail.',
      ),
    caSecretRef: secretRef(
      'Secret with the CA certificate of the servers under the key ca.crt. The default is to trust public CAs.',
    ).optional(),
    tlsServerName: nonEmptyText('Name to verify in the certificate, instead of the host of an address.').optional(),
    clientCertSecretRef: secretRef('Secret with a client certificate under the keys tls.crt and tls.key.').optional(),
    certAuthRole: nonEmptyText('Role of the cert auth method that backups log in with.').optional(),
  }),
  {
    rule:
      '!(has(self.caSecretRef) || has(self.tlsServerName) || has(self.clientCertSecretRef)) || ' +
      "self.addresses.exists(one, one.startsWith('https://'))",
    message: 'caSecretRef, tlsServerName and clientCertSecretRef are only for addresses with https',
  },
  {
    rule: '!has(self.certAuthRole) || has(self.clientCertSecretRef)',
    message: 'certAuthRole needs a certificate: set clientCertSecretRef',
  },
);

/** Optional fields that apply only to managed servers, with the alternative for external ones. */
const ONLY_OWN: Readonly<Record<string, string>> = {
  image: '',
  configuration: '',
  auditStorage: '',
  raft: '',
  resources: ': set backup.resources for backup pods',
  affinity: '',
  tolerations: ': set backup.tolerations for backup pods',
  topologySpreadConstraints: '',
  nodeSelector: ': set backup.nodeSelector for backup pods',
  priorityClassName: ': set backup.priorityClassName for backup pods',
  podLabels: ': set backup.podLabels for backup pods',
  podAnnotations: ': set backup.podAnnotations for backup pods',
  serviceAccountTemplate: ': set backup.serviceAccountAnnotations for backup pods',
  env: ': set backup.env for backup pods',
  volumes: '',
  volumeMounts: '',
  initContainers: '',
  sidecars: '',
  shareProcessNamespace: '',
};

/**
 * Fields with defaults that apply only to managed servers, each with CEL that checks whether it still has its default.
 * `version` is excluded, since its default differs between installations and a stored object must never be rejected
 * because of it.
 */
const UNSET: Readonly<Record<string, string>> = {
  profile: "self.profile == 'Development'",
  replicas: 'self.replicas == 3',
  storage: "self.storage.size == '10Gi' && !has(self.storage.storageClassName)",
  tls: "self.tls.mode == 'OperatorManaged' && size(self.tls.extraNames) == 0",
  network:
    "self.network.service.type == 'ClusterIP' && !has(self.network.service.annotations) && " +
    '!has(self.network.services) && ' +
    '!has(self.network.listener) && !has(self.network.allow)',
  unseal: "self.unseal.type == 'static' && !self.unseal.acceptKeyInSecret && !has(self.unseal.config)",
  selfInit: 'size(self.selfInit.requests) == 0',
  upgrade: `${isNotSet('preUpgradeSnapshot')} && ${isNotSet('rehearse')} && self.upgrade.strategy == 'RollingUpdate'`,
  deletionPolicy: "self.deletionPolicy == 'Retain'",
};

const refused = (field: string, isUnset: string, instead = ''): CelRule => ({
  rule: `!has(self.external) || ${isUnset}`,
  message: `${field} is only for servers that the operator runs: with external, leave it out${instead}`,
  fieldPath: `.${field}`,
});

/** Rules between `external` and the other fields of `spec`. */
export const externalRules: readonly CelRule[] = [
  {
    rule: 'has(self.external) == has(oldSelf.external)',
    message:
      'external cannot be added to or removed from an existing cluster, ' +
      'whose servers and data would be left behind: create ' +
      'another OpenBaoCluster',
    fieldPath: '.external',
  },
  {
    rule:
      '!has(self.external) || !has(self.external.certAuthRole) || !has(self.backup) || ' +
      '!(has(self.backup.jwtAuthRole) || has(self.backup.tokenSecretRef) || has(self.backup.appRoleSecretRef))',
    message: 'give external.certAuthRole or a login in backup, not both',
  },
  ...Object.entries(ONLY_OWN).map(([field, instead]) => refused(field, `!has(self.${field})`, instead)),
  ...Object.entries(UNSET).map(([field, isUnset]) => refused(field, `(${isUnset})`)),
];
