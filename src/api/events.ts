import type { Reasons } from './condition.ts';

/** Events that the operator records on a cluster or a restore, beside those that have the reason of `Upgraded`. */
export const EVENTS: Reasons = {
  AdminSecretRecreated:
    'The Secret of the administrator was missing before the first login. It has a new password.',
  BackupSucceeded: 'A run made a verified backup.',
  BackupFailed: 'A run failed, or could not delete old backups.',
  BackupsOverwritten: 'Backups in the bucket got other content.',
  BackupsVanished: 'Backups are gone from the bucket, and retention did not delete them.',
  CopyFailed: 'A run of a copy failed, or skipped a backup.',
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
};
