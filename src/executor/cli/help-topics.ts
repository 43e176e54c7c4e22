import { Option } from 'commander';
import { NOTIFY_VARIABLES } from '../../api/notify.ts';
import { RETENTION_SETTING_NAMES } from '../../api/retention-settings.ts';
import { type Setting, type SettingName, SETTINGS } from '../../api/settings.ts';
import { exitCodesTopic, type HelpTopic, itemsOf } from '../../base/help.ts';
import { PARTIAL_FLAGS } from '../../recovery/common/partial-flags.ts';
import { LOCATION_SETTINGS, OPEN_SETTINGS, SERVER_SETTINGS, STORE_SETTINGS } from './command.ts';

/** Settings that serve only the operator. They work, but no help shows them. */
export const HIDDEN_SETTINGS: readonly SettingName[] = ['jobName', 'retention', 'operatorRetention', 'verifiedLast'];

const SHORT_FLAGS: Partial<Record<SettingName, string>> = { output: '-o, ', quiet: '-q, ', verbose: '-v, ' };

/** The flag of a setting, as the help describes it. */
export function describedOption(name: SettingName): Option {
  const setting: Setting<unknown> = SETTINGS[name];
  const standard = setting.default === undefined ? '' : `; default: ${setting.default}`;
  const value = setting.value === undefined ? '' : ` <${setting.value}>`;
  const flags = `${SHORT_FLAGS[name] ?? ''}--${setting.flag}${value}`;
  return new Option(flags, `${setting.description} [${setting.env}${standard}]`);
}

/** A topic with settings that several commands share. */
export interface SettingsTopic extends HelpTopic {
  readonly settings: readonly SettingName[];
}

function topicOf(topic: Omit<SettingsTopic, 'items'>): SettingsTopic {
  const settings = topic.settings.filter((name) => !HIDDEN_SETTINGS.includes(name));
  return { ...topic, settings, items: () => itemsOf(settings.map(describedOption)) };
}

/** The settings that every provider takes. */
const OF_EVERY_STORE: readonly SettingName[] = [
  'provider',
  'endpoint',
  'bucket',
  'pathPrefix',
  ...LOCATION_SETTINGS,
  'origin',
  'credentialsDir',
  'proxy',
  'partSize',
  'concurrency',
  'storeTimeout',
  'listingWait',
];

const URLS = Object.entries(NOTIFY_VARIABLES).map(
  ([command, { success, failure }]) => `${success} and ${failure} for ${command}`,
);

/** The topics with settings, in the order of the help. */
export const SETTINGS_TOPICS: readonly SettingsTopic[] = [
  topicOf({
    name: 'stores',
    summary: 'where the backups are: --bucket, --cluster, credentials',
    details:
      'The backups of a cluster are below PREFIX/NAMESPACE/CLUSTER/ in a bucket or a folder. ' +
      'backup-executor help providers has ' +
      'the flags that only some stores take.',
    settings: OF_EVERY_STORE,
    examples: [
      {
        comment: 'A store with the API of S3, such as MinIO',
        command:
          'backup-executor list --endpoint=https://minio.example.com --use-path-style --bucket=openbao-backups ' +
          '--cluster=production --credentials-dir=/etc/openbao/s3',
      },
      {
        comment: 'A folder',
        command: 'backup-executor list --provider=file --bucket=/srv/backups --cluster=production',
      },
    ],
  }),
  topicOf({
    name: 'providers',
    summary: 'flags for S3, Google and Azure: region, roles, encryption',
    settings: STORE_SETTINGS.filter((name) => !OF_EVERY_STORE.includes(name)),
  }),
  topicOf({
    name: 'logins',
    summary: 'how to reach OpenBao and log in: --address, TLS, tokens',
    details:
      'Give one login: a token, a JWT role, an AppRole or a certificate role. ' +
      'Without any, the token that bao would use counts.',
    settings: SERVER_SETTINGS,
    examples: [
      {
        comment: 'Test a login with an AppRole',
        command: 'backup-executor check --config bao.yaml --role-id-file role-id --secret-id-file secret-id',
      },
    ],
  }),
  topicOf({
    name: 'retention',
    summary: 'which backups are kept: --max-count, --keep-daily, --pin',
    details:
      'Without a limit or a period, nothing is deleted. ' +
      'If a backup lacks data that an earlier one has, retention is held: the earlier ' +
      'one stays until you accept the later one with --accepted-backup, or for 30 days after you have restored it. ' +
      'With --keep-lost-for, it stays for that time, without an alarm.',
    settings: [...RETENTION_SETTING_NAMES, 'acceptedBackup', 'abandonedAfter'],
    examples: [
      {
        comment: 'Show what 24 backups, 14 days and 12 months would keep',
        command: 'backup-executor prune --config bao.yaml --max-count 24 --keep-daily 14 --keep-monthly 12 --dry-run',
      },
    ],
  }),
  topicOf({
    name: 'sandbox',
    summary: 'how a backup is opened: --seal-file, --unseal-keys-file',
    details:
      'A backup opens with the seal or the unseal keys of the cluster that made it. ' +
      'rehearse restores it into a sandbox: a temporary ' +
      'OpenBao without a network, which needs Linux and the program of the server. ' +
      'browse, changes, recover and compare decrypt it ' +
      'themselves. They need that program only for a seal other than static or Shamir, ' +
      'for data in an unknown layout, and with --sandbox.',
    settings: OPEN_SETTINGS,
  }),
  topicOf({
    name: 'monitoring',
    summary: 'metrics, reports, and URLs for success and failure',
    details:
      'A run with --kind=scheduled or --scheduled reports its success to a URL, and any run its failure. ' +
      'These URLs are secrets, so ' +
      `they have only variables: ${URLS.join(', ')}.`,
    settings: ['metricsFile', 'interval', 'reportFile'],
  }),
];

/** The topic `exit-codes`. */
export const EXIT_CODES = exitCodesTopic('backup-executor');

/** The flags of `restore` that have a page of their own. */
export const PARTIAL_TOPIC: HelpTopic = {
  name: 'partial',
  summary: 'experimental: restore only what was lost, with --only or --reset',
  details:
    'With these flags, restore brings back what was lost with its IDs, and keeps all other data. ' +
    'It needs the current seal or unseal keys, and bao or vault for a sandbox. ' +
    'It always backs up the current data first, and applies nothing while it sees clients writing. ' +
    'A request that begins in the milliseconds after its last check can lose its write: the result gives the times.',
  items: () => itemsOf(PARTIAL_FLAGS.map(({ flags, description }) => new Option(flags, description))),
  examples: [
    {
      comment: 'Bring back lost engines, logins and policies, and keep later writes',
      command: 'backup-executor restore kqzmtbxw --config bao.yaml --only-missing --seal-file=/etc/openbao/openbao.hcl',
    },
  ],
};
