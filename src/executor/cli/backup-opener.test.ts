import { expect, test } from '@jest/globals';
import { readReport } from '../../api/report.ts';
import { Namespace } from '../../reader/testing/namespace.ts';
import { Storage } from '../../reader/testing/storage.ts';
import { execute } from '../testing/command-line.ts';
import { temporaryFiles } from '../testing/files.ts';

// No run has a PATH, so none can start a server.
const { folder, write } = temporaryFiles();

function cluster(seed: string, type: 'static' | 'shamir' = 'static') {
  const storage = Storage.create(seed, type);
  const root = Namespace.initialize(storage);
  const config = { type, secret_shares: 1, secret_threshold: 1 };
  storage.entries.set('core/seal-config', Buffer.from(JSON.stringify(config)));
  root.kv2('secret/').put('db', [{ data: { password: 'kept' } }]);
  return { storage, root, key: storage.sealKey.toString('hex'), save: () => write(storage.snapshot()) };
}

const stanza = (key: string, id = 'k1', more = ''): string =>
  `seal "static" { current_key_id = "${id}", current_key = "${key}" ${more} }\n`;
const sealFile = (...stanzas: string[]): string => `--seal-file=${write(stanzas.join(''))}`;
const recover = (file: string, ...flags: string[]) => execute(['recover', 'secret/db', `--backup=${file}`, ...flags]);
const FOUND = { code: 0, stdout: expect.stringContaining('password') };
const fails = (code: number, stderr: RegExp) => ({ code, stdout: '', stderr: expect.stringMatching(stderr) });

const own = cluster('own');
const shamir = cluster('shamir', 'shamir');
const WRONG = '7'.repeat(64);

test('a static or Shamir seal needs neither a program nor a work folder, unless --sandbox is given', async () => {
  const noFolder = `--work-dir=${folder}/none`;
  for (const flags of [
    [own.save(), sealFile(stanza(own.key)), noFolder],
    [shamir.save(), `--unseal-keys-file=${write(shamir.key)}`, noFolder],
  ] as [string, ...string[]][]) {
    expect(await recover(...flags)).toMatchObject(FOUND);
    expect(await recover(...flags, '--sandbox')).toEqual(fails(2, /--work-dir: ENOENT/));
  }
});

test.each([
  [
    'another ID',
    () => [own, sealFile(stanza(WRONG, 'k2'))],
    44,
    /no seal key in --seal-file .*\n.*needs seal key k1\./,
  ],
  ['the same ID', () => [own, sealFile(stanza(WRONG))], 44, /has the ID k1, but does not decrypt.*\nTwo seal keys/],
  [
    'a disabled seal',
    () => [own, sealFile(stanza(WRONG, 'k2'), stanza(WRONG, 'k1', ', disabled = true'))],
    44,
    /no seal key .* Nor did the disabled seal open it: .* has the ID k1/,
  ],
  ['a Shamir seal', () => [shamir, `--unseal-keys-file=${write(WRONG)}`], 2, /unseal keys do not open the backup/],
] as [string, () => [typeof own, string], number, RegExp][])(
  'a wrong key with %s is named as such, unless the backup is damaged too',
  async (_what, given, code, message) => {
    const [{ storage, save }, flag] = given();
    expect(await recover(save(), flag)).toEqual(fails(code, message));
    const cut = write(storage.snapshot().subarray(0, -40));
    expect(await recover(cut, flag)).toEqual(fails(17, /snapshot-unproven/));
  },
);

test('only a backup that needs the disabled seal gets the advice to keep it', async () => {
  const disabled = ', disabled = true';
  expect(await recover(own.save(), sealFile(stanza(WRONG), stanza(own.key, 'k1', disabled)))).toEqual({
    ...FOUND,
    stderr: expect.stringContaining('keep the disabled static seal'),
  });
  expect(await recover(own.save(), sealFile(stanza(own.key), stanza(WRONG, 'k1', disabled)))).toEqual({
    ...FOUND,
    stderr: expect.not.stringContaining('disabled'),
  });
});

test('compare names the backup that the seal does not open', async () => {
  const opens = own.save();
  const other = cluster('other').save();
  for (const pair of [
    [opens, other],
    [other, opens],
  ])
    expect(await execute(['compare', ...pair, sealFile(stanza(own.key))])).toEqual(
      fails(44, new RegExp(`${other}: the seal key`)),
    );
});

test('an unknown layout is never "not found": without a sandbox, the error has both causes', async () => {
  const { storage, root, key, save } = cluster('later');
  const before = save();
  storage.put(`${root.kv2('secret/').prefix}future/entry`, '{}');
  const after = save();
  const seal = sealFile(stanza(key));
  for (const run of [await recover(after, seal), await execute(['compare', before, after, seal])]) {
    expect(run).toEqual(fails(2, /unknown entries, so it needs a sandbox: --server-binary is missing/));
    expect(run.stderr.match(/^note: /gm)).toHaveLength(1);
  }
});

test('compare shows the UUID of each engine, and both of one that was enabled again', async () => {
  const { storage, root, key, save } = cluster('engines');
  const uuid = (digit: string): string => `${digit.repeat(8)}-0000-0000-0000-000000000000`;
  const enable = (path: string, digit: string) => root.mount('mounts', path, 'transit', { uuid: uuid(digit) });
  enable('again/', '1');
  enable('gone/', '2');
  enable('kept/', '3');
  const before = save();
  for (const digit of '12') storage.entries.delete(`core/mounts/${uuid(digit)}`);
  enable('again/', '4');
  enable('new/', '5');
  const args = ['compare', before, save(), sealFile(stanza(key))];
  expect((await execute(args)).stdout).toContain(
    [
      'secrets engines',
      '  + new/ (UUID 55555555)',
      '  - gone/ (UUID 22222222)',
      '  ~ again/ (UUID 11111111, now 44444444)',
      '',
      'secrets engines in both backups',
      '    kept/ (UUID 33333333)',
    ].join('\n'),
  );
  expect(readReport((await execute([...args, '--output=json'])).stdout)?.compared).toMatchObject({
    parts: { 'secrets engines': { added: ['new/'], removed: ['gone/'], changed: ['again/'] } },
    engineIds: { 'again/': { from: uuid('1'), to: uuid('4') }, 'new/': { to: uuid('5') } },
  });
});
