import type { ReasonTexts } from './condition-text.ts';
import type { Reason } from './reasons.ts';

/**
 * Events that the operator records on a cluster or a restore, beside those that have a reason of `Initialized` or
 * `Upgraded`.
 */
export const EVENTS = {
  AdminSecretRecreated: 'The Secret of the administrator was missing before the first login. It has a new password.',
  BackupSucceeded: 'A run made a verified backup.',
  BackupFailed: 'A run failed, or could not delete old backups.',
  BackupsOverwritten: 'Backups in the bucket got other content.',
  BackupsVanished: 'Backups are gone from the bucket, and retention did not delete them.',
  CopyFailed: 'A run of a copy failed, or skipped a backup.',
  EmergencyLogin:
    "The [emergency login](../run/clusters.md#locked-out) gives an administrator's token to the user in the message.",
  EmergencyLoginRefused: 'A request for the emergency login got no token. The message has the user and the cause.',
  PredecessorFound: 'The bucket has backups of an earlier cluster with this name and other data.',
  RehearsalSucceeded: 'A rehearsal of a restore was successful.',
  RehearsalFailed: 'A rehearsal of a restore failed.',
  AgeAmbiguous: 'An age such as `60m` in a `retention` counts as minutes, and may be meant as months.',
  RetentionHeld: 'Old backups are not deleted until the latest one is accepted.',
  RestoreCompleted: 'The cluster has the data of the backup.',
  RestoreFailed: 'A restore ended, and the data is unchanged.',
  RestoreUnknown: 'A restore ended, and the message names what to check.',
  SelfInitCompleted: 'The operator corrected something in `selfInit`.',
  SelfInitIgnored: '`selfInit` was changed after the initialization.',
  ServersLeftOut: 'A restore does not wait for external servers that are no members of their cluster.',
  SetUpFailed: 'OpenBao rejected a request of `selfInit`.',
  TokenIssuerKept: 'After a restore, the operator could not check or change the JWT logins.',
  TokenIssuerUpdated: 'After a restore, a JWT login trusts this Kubernetes cluster instead of the old one.',
  TokenKeysUpdated: 'The operator added signing keys of Kubernetes to a JWT auth method.',
  UpgradeWithoutBackup: 'An upgrade has begun, and there is no backup from the last 15 minutes.',
} as const satisfies ReasonTexts;

/** The reason of an event. The operator can record only those that the reference explains. */
export type EventReason = keyof typeof EVENTS | Reason<'Initialized' | 'Upgraded'>;
