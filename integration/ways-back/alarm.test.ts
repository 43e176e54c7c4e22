/** The way from the alarm through `compare` to the data, for each kind of loss. */
import { test } from '@jest/globals';
import { sites } from '../partial/site.ts';
import { SEAL } from '../printed/shell.ts';
import { FROM_ALARM, play } from './situations.ts';

const start = sites();

test.concurrent(
  'WAYS-1: on OpenBao, the commands of the alarm and of compare bring back what is lost',
  async () => {
    await using site = await start({ port: 8200, seal: SEAL });
    for (const situation of FROM_ALARM) await play(site, situation);
  },
  900_000,
);

test.concurrent(
  'WAYS-1: on Vault with a Shamir seal, the commands of the alarm and of compare do too',
  async () => {
    await using site = await start({ port: 8300, program: 'vault', shares: [2, 3] });
    for (const situation of FROM_ALARM.filter(({ hasNamespaces }) => !hasNamespaces)) await play(site, situation);
  },
  900_000,
);
