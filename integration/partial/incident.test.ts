import { expect, test } from '@jest/globals';
import { examplesFor, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { SEAL } from '../printed/shell.ts';
import { until } from '../servers/until.ts';
import { Incident } from './incident.ts';
import { ended, type Site, sites } from './site.ts';

const start = sites();
const COMMAND = 'backup-executor restore zxjtkmdg';

async function undo(
  site: Site,
  { hasNamespaces = true, isShamir = false, typed = `${COMMAND} --only-missing` } = {},
): Promise<string> {
  const incident = new Incident(site.shell, { hasNamespaces });
  await incident.setUp();
  const backup = await site.backUp();
  await incident.destroy();
  await site.backUp();
  expect(await site.execute('restore', '--dry-run')).toEqual(ended(2, /nothing was restored/));

  const run = await site.execute(
    ...typed
      .replace(COMMAND, `restore ${shortId(backup)}`)
      .trim()
      .split(' '),
  );

  expect(run).toEqual(ended(0, /Restored: .*6 secrets engines|Restored: 1 namespace, 7 secrets engines/));
  expect(run.output).toMatch(/retired \(stays disabled[^]*auth\/approle\/: 1 secret ID works again[^]*-pre-restore-/);
  await incident.expectUndone();
  for (const server of site.servers.toReversed()) {
    await server.restart();
    if (isShamir) await server.enter('bao operator unseal', server.keys);
    await until('it serves', () => server.shell('bao write elsewhere/probe a=b', site.servers[0].token));
  }
  await incident.expectUndone();
  expect(await site.execute('restore', backup, '--only-missing')).toEqual(ended(0, /Nothing to restore/));
  // The breaks have ended, so `latest` is no longer refused.
  const next = await site.backUp();
  expect(await site.execute('restore', '--dry-run')).toEqual(ended(0, new RegExp(`Backup +${next}`)));
  return run.output;
}

test.concurrent('PARTIAL-1: one command undoes the whole incident on three members', async () => {
  await using site = await start({ port: 8200, seal: SEAL, members: 3 });
  const example = examplesFor(import.meta.filename).take('docs/outage/partial-restore.md', 'On servers');
  const typed = example.script.replace('/etc/openbao/openbao.hcl', site.servers[0].file);
  expect(linesNotPrinted(example, await undo(site, { typed }))).toEqual([]);
});

test.concurrent('PARTIAL-1: one command undoes the whole incident on Vault with a Shamir seal', async () => {
  await using site = await start({ port: 8300, program: 'vault', shares: [2, 3] });
  await undo(site, { hasNamespaces: false, isShamir: true });
});

test.concurrent('PARTIAL-1: one command undoes the whole incident under a transit seal', async () => {
  await using kms = await start({ port: 8400 });
  await kms.shell('bao secrets enable transit; bao write -f transit/keys/seal');
  const [{ address, token }] = kms.servers;
  const seal =
    `seal "transit" { address = "${address}", token = "${token}", ` + 'key_name = "seal", mount_path = "transit/" }';
  await using site = await start({ port: 8410, seal });
  await undo(site);
});
