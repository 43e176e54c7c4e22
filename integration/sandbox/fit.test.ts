import { beforeAll, expect, test } from '@jest/globals';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorContainer } from './executor-container.ts';
import { OwnServer, type OwnServerOptions } from './own-servers.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));

const staticSeal = (digit: string): string =>
  `seal "static" { current_key_id = "k${digit}", current_key = "${digit.repeat(64)}" }`;
const start = (options: OwnServerOptions) => OwnServer.start(machine(), folder().address, options);
const storeOf = (cluster: string) => ['--provider=file', `--bucket=${folder().address}`, `--cluster=${cluster}`];

/** A server with a secret, and a backup of it. */
async function source(cluster: string, options: OwnServerOptions): Promise<OwnServer> {
  const server = await start(options);
  await server.shell(`bao write secret/db value=${cluster}`);
  expect(await server.execute('backup', ...storeOf(cluster))).toMatchObject({ exitCode: 0 });
  return server;
}

/** They end with the machine. */
let sources: Record<'shamir' | 'static', OwnServer>;
beforeAll(async () => {
  const shamir = await source('shamir', { port: 8200, shares: [3, 5] });
  sources = { shamir, static: await source('static', { port: 8210, seal: staticSeal('1') }) };
});

test("OpenBao's backup goes into no Vault, by any way", async () => {
  await using vault = await start({ port: 8300, program: 'vault' });
  await vault.shell('bao write secret/db value=own');
  const file = `${folder().address}/saved.snap`;
  await sources.static.shell(`bao operator raft snapshot save ${file}`);
  for (const args of [
    storeOf('shamir'),
    [...storeOf('shamir'), '--force', '--dry-run'],
    [...storeOf('shamir'), '--force'],
    [file, '--force'],
  ]) {
    expect(await vault.execute('restore', ...args)).toMatchObject({
      exitCode: 41,
      output: expect.stringMatching(/was made by OpenBao .* runs Vault/),
    });
  }
  expect(await vault.shell('bao read -field=value secret/db')).toBe('own');
  expect(await vault.execute('rehearse', ...storeOf('shamir'), '--server-binary=/openbao/vault')).toMatchObject({
    exitCode: 44,
    output: expect.stringMatching(/whose secrets engines Vault .* does not see/),
  });
});

/**
 * Does what the numbered lines of an output say about the servers, and nothing else. Returns the first word of each.
 */
async function follow(output: string, target: OwnServer, from: OwnServer, ownSeal = ''): Promise<string[]> {
  const steps = [...output.slice(output.lastIndexOf('need these steps')).matchAll(/^ +\d\. (.*)$/gm)]
    .map(([, step = '']) => step)
    .filter((step) => !step.startsWith('Keep'));
  let seal = ownSeal;
  for (const step of steps) {
    if (step.startsWith('Add the stanza seal'))
      seal += `\n${staticSeal('1').replace('}', step.includes('disabled') ? ', disabled = "true" }' : '}')}`;
    else if (step.startsWith('Restart')) await target.restart(seal);
    else await target.enter(step.split(': ').at(-1) ?? '', from.keys);
  }
  return steps.map((step) => /^(Add|Restart)|unseal( -migrate)?$/.exec(step)?.[0] ?? step);
}

async function transitSeal(): Promise<string> {
  const { address, token } = sources.shamir;
  await sources.shamir.shell('bao secrets enable transit; bao write -f transit/keys/seal');
  return `seal "transit" { address = "${address}", token = "${token}", key_name = "seal", mount_path = "transit/" }`;
}

test.each<
  [keyof typeof sources, string, () => Partial<OwnServerOptions> | Promise<Partial<OwnServerOptions>>, string[], number]
>([
  ['shamir', 'other shares', () => ({ shares: [1, 1] }), ['Restart', 'unseal'], 8400],
  ['shamir', 'as many shares', () => ({ shares: [3, 5] }), ['Restart', 'unseal'], 8410],
  ['shamir', 'a static seal', () => ({ seal: staticSeal('2') }), ['Restart', 'unseal -migrate'], 8420],
  ['static', 'a Shamir seal', () => ({}), ['Add', 'Restart'], 8430],
  [
    'static',
    'a transit seal',
    async () => ({ seal: await transitSeal() }),
    ['Add', 'Restart', 'unseal -migrate'],
    8440,
  ],
])(
  'a backup with a %s seal goes into a server with %s by the printed steps',
  async (...[cluster, , optionsOf, steps, port]) => {
    const from = sources[cluster];
    const options = await optionsOf();
    await using target = await start({ port, ...options });
    const restore = (...flags: string[]) => target.execute('restore', ...storeOf(cluster), ...flags);
    expect(await restore('--dry-run')).toMatchObject({
      exitCode: 41,
      output: expect.stringContaining('--force'),
    });
    expect(await restore('--dry-run', '--force')).toMatchObject({
      exitCode: 0,
      output: expect.stringMatching(/^Then +1\. /m),
    });

    const { exitCode, output } = await restore('--force', '--wait=12s');
    expect(exitCode).toBe(42);
    expect(output).not.toMatch(/To undo: restore \S+\.snap|initialize empty servers/);
    expect(await follow(output, target, from, options.seal)).toEqual(steps);
    expect(await until('the secret is read', () => target.shell('bao read -field=value secret/db', from.token))).toBe(
      cluster,
    );
    if (!steps.includes('Add') || options.seal === undefined) return;
    const rehearsed = await target.execute('rehearse', ...storeOf(cluster), `--seal-file=${target.file}`);
    expect(rehearsed).toMatchObject({
      exitCode: 0,
      output: expect.stringContaining('keep the disabled static seal'),
    });
  },
);
