import type { BackupSpec } from '../../api/cluster/backup.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { SettingName } from '../../api/settings.ts';

/** Where executor pods have the Secret of `spec.external.clientCertSecretRef`. */
export const CLIENT_FOLDER = '/var/run/openbao/client';

/** The executor's settings for the TLS of external servers. A Job with another login, such as a restore, keeps that. */
export function externalTlsSettings(
  { external }: Pick<ClusterSpec, 'external'>,
  backup: BackupSpec,
): Partial<Record<SettingName, string | undefined>> {
  const { tlsServerName, clientCertSecretRef, certAuthRole } = external ?? {};
  const otherLogin = backup.jwtAuthRole ?? backup.tokenSecretRef ?? backup.appRoleSecretRef;
  const logsIn = certAuthRole !== undefined && otherLogin === undefined;
  return {
    tlsServerName,
    ...(clientCertSecretRef && {
      clientCert: `${CLIENT_FOLDER}/tls.crt`,
      clientKey: `${CLIENT_FOLDER}/tls.key`,
    }),
    ...(logsIn && { certRole: certAuthRole, certMount: backup.authPath }),
  };
}
