import { parseBytes, parseDuration, parseTimeout } from '../base/units.ts';
import { RETENTION_SETTINGS } from './retention-settings.ts';
import { RUN_SETTINGS } from './run-settings.ts';
import { OPENBAO_SETTINGS } from './server-settings.ts';
import type { Setting } from './setting.ts';
import { plainName, text, trueOrFalse } from './setting-parsers.ts';
import { TARGET_SETTINGS } from './target-settings.ts';

export type { Setting };

/** Every setting of the executor. */
export const SETTINGS = {
  ...OPENBAO_SETTINGS,
  ...TARGET_SETTINGS,
  credentialsDir: {
    flag: 'credentials-dir',
    value: 'DIR',
    env: 'BACKUP_CREDENTIALS_DIR',
    field: 'spec.backup.target.credentialsSecretRef',
    description: 'folder with a file for each credential: accessKeyId, secretAccessKey, credentials.json, …',
    default: 'the identity of the machine',
    parse: text,
  },
  storeTimeout: {
    flag: 'store-timeout',
    value: 'DURATION',
    env: 'BACKUP_STORE_TIMEOUT',
    description: 'time without a response from the store after which a request is retried; well below --stall',
    default: '15s',
    parse: parseTimeout,
  },
  listingWait: {
    flag: 'listing-wait',
    value: 'DURATION',
    env: 'BACKUP_LISTING_WAIT',
    description: 'time that the store may take to list a new object, before backup, copy and check fail',
    default: '1m',
    parse: parseDuration,
  },

  namespace: {
    flag: 'namespace',
    value: 'NAME',
    env: 'BACKUP_NAMESPACE',
    description: 'namespace of the cluster, part of the name of each backup',
    default: 'default',
    parse: plainName,
  },
  cluster: {
    flag: 'cluster',
    value: 'NAME',
    env: 'BACKUP_CLUSTER',
    description: 'name of the cluster, part of the name of each backup',
    parse: plainName,
  },
  origin: {
    flag: 'origin',
    value: 'ID',
    env: 'BACKUP_ORIGIN',
    description:
      'id of the source of backups: retention deletes only those of the same origin, and latest prefers them',
    parse: plainName,
  },
  kind: {
    flag: 'kind',
    value: 'KIND',
    env: 'BACKUP_KIND',
    description: 'scheduled, manual, pre-upgrade or pre-restore',
    default: 'manual, or scheduled for a Job of the CronJob',
    parse: text,
  },
  test: {
    flag: 'test',
    env: 'BACKUP_RESTORE_TEST',
    description: 'restore into test servers, and leave no record; this is no dry run',
    parse: trueOrFalse,
  },
  isolated: {
    flag: 'isolated',
    env: 'BACKUP_RESTORE_ISOLATED',
    description: 'the test servers reach no database or cloud',
    parse: trueOrFalse,
  },
  takeOver: {
    flag: 'take-over',
    env: 'BACKUP_TAKE_OVER',
    description:
      "the servers are the cluster's own from now on, so their next backup is compared with the restored one",
    parse: trueOrFalse,
  },
  jobName: {
    flag: 'job-name',
    value: 'NAME',
    env: 'BACKUP_JOB_NAME',
    description: 'name of the Kubernetes Job; shows whether the run is a scheduled one',
    parse: text,
  },

  ...RETENTION_SETTINGS,
  acceptedBackup: {
    flag: 'accepted-backup',
    value: 'BACKUP',
    env: 'BACKUP_ACCEPTED',
    description:
      "declare this backup's data correct, which ends the alarm about lost data or another cluster; " +
      'give its full name, since its ID works only until it is deleted',
    parse: text,
  },
  abandonedAfter: {
    flag: 'abandoned-after',
    value: 'DURATION',
    env: 'BACKUP_ABANDONED_AFTER',
    description:
      'age at which unfinished uploads and manifests without a snapshot are removed; longer than any run takes',
    default: '24h',
    parse: parseDuration,
  },

  timeBudget: {
    flag: 'time-budget',
    value: 'DURATION',
    env: 'BACKUP_TIME_BUDGET',
    description: 'how long reading the snapshot may take at most; the default grows by 10m for each GB',
    default: '1h',
    parse: parseDuration,
  },
  healthSilence: {
    flag: 'health-silence',
    value: 'DURATION',
    env: 'BACKUP_HEALTH_SILENCE',
    description:
      'how long the server that sends the snapshot may not respond before reading is aborted; ' +
      'a new leader is then tried',
    default: '3s',
    parse: parseTimeout,
  },
  stall: {
    flag: 'stall',
    value: 'DURATION',
    env: 'BACKUP_STALL',
    description: 'how long the snapshot may make no progress before the run is aborted',
    default: '30s',
    parse: parseTimeout,
  },
  minRate: {
    flag: 'min-rate',
    value: 'SIZE',
    env: 'BACKUP_MIN_RATE',
    description: 'bytes per second below which the run is aborted; 0 for no limit',
    default: '100kB',
    parse: parseBytes,
  },

  sandbox: {
    flag: 'sandbox',
    env: 'BACKUP_OPEN_IN_SANDBOX',
    description: 'restore the backup into a sandbox and read it there, instead of decrypting it directly',
    parse: trueOrFalse,
  },
  serverBinary: {
    flag: 'server-binary',
    value: 'FILE',
    env: 'REHEARSAL_SERVER',
    description:
      'program of OpenBao or Vault that runs the sandbox; ' +
      'variables that begin with REHEARSAL_ENV_ are passed to it without that prefix',
    default: 'bao or vault on the PATH',
    parse: text,
  },
  sealFile: {
    flag: 'seal-file',
    value: 'FILE',
    env: 'REHEARSAL_SEAL_FILE',
    field: 'spec.backup.rehearsal.sealSecretRef',
    description:
      'configuration of the servers, as their -config takes it (HCL or JSON, a file or a folder), ' +
      'of which only the seal and its plugin are used, or the key file of kubectl openbao seal-key save; ' +
      'without it only a backup with a Shamir seal opens',
    parse: text,
  },
  unsealKeysFile: {
    flag: 'unseal-keys-file',
    value: 'FILE',
    env: 'REHEARSAL_UNSEAL_KEYS_FILE',
    description:
      'unseal keys of a Shamir seal, or recovery keys for generate-root: one to a line, ' +
      'or the output of bao operator init as text or JSON; - is standard input',
    default: 'asked for on a terminal',
    parse: text,
  },
  pluginDir: {
    flag: 'plugin-dir',
    value: 'DIR',
    env: 'REHEARSAL_PLUGIN_DIR',
    description: 'folder with the plugin of the seal',
    default: 'plugin_directory in --seal-file',
    parse: text,
  },
  knownSecret: {
    flag: 'secret',
    value: 'PATH',
    env: 'REHEARSAL_SECRET',
    field: 'spec.backup.rehearsal.secretPath',
    description:
      'path of a secret that has to have a value in the backup, such as secret/canary or secret/data/canary; ' +
      'needs --seal-file or unseal keys',
    parse: text,
  },
  verifiedLast: {
    flag: 'verified-last',
    value: 'KEY',
    env: 'REHEARSAL_VERIFIED_LAST',
    description: 'the older backup that the last rehearsal verified; this one verifies the backup before it',
    default: 'chosen by the date',
    parse: text,
  },
  workDir: {
    flag: 'work-dir',
    value: 'DIR',
    env: 'REHEARSAL_DIR',
    description: 'folder for the data of the sandbox, with room for five times the size of the backup',
    default: 'the folder for temporary files',
    parse: text,
  },

  ...RUN_SETTINGS,
} as const satisfies Record<string, Setting<unknown>>;

/** The name of a setting in the table. */
export type SettingName = keyof typeof SETTINGS;

/** Values of settings; one that was not given is absent. */
export type Settings = { readonly [K in SettingName]?: ReturnType<(typeof SETTINGS)[K]['parse']> };
