import { type Chapter, SECRET } from '../demo/story.ts';
import type { ServerName } from './find-server.ts';
import { UNSEAL_KEYS } from './server.ts';

const STORE = '--provider=file --bucket="$PWD/backups" --cluster=quickstart';
const KEYS = `--unseal-keys-file=${UNSEAL_KEYS}`;

/** From an empty server to the recovered secret, which the last command prints. */
export function storyFor(server: ServerName, platform: NodeJS.Platform): Chapter[] {
  const check: Chapter =
    platform === 'linux'
      ? [
          'Rehearse a restore: a second server without a network opens the backup, and reads the secret',
          `backup-executor rehearse ${STORE} ${KEYS} --secret=secret/greeting`,
        ]
      : ['Verify the stored backup (a rehearsal needs Linux)', `backup-executor verify ${STORE}`];
  return [
    [
      'Write a secret',
      `${server} secrets enable -path=secret kv`,
      `${server} kv put secret/greeting value='${SECRET}'`,
    ],
    ['Back up into a folder', 'mkdir backups', `backup-executor backup ${STORE}`],
    check,
    ['Delete the secret', `${server} kv delete secret/greeting`, `! ${server} kv get secret/greeting`],
    ['Recover what is missing', `backup-executor recover secret/ --recursive --yes ${STORE} ${KEYS}`],
    ['Read the secret', `${server} kv get -field=value secret/greeting`],
  ];
}
