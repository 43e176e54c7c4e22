/** Types each example in the help of the plugin, with the names that it makes up replaced by real ones. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { bundlePrograms } from '../../../scripts/bundle.ts';
import { shortId } from '../../../src/archive/short-id.ts';
import { examplesInHelp } from '../../help-pages.ts';
import { type Effect, shows } from '../../printed/cases.ts';
import { shared } from '../../servers/shared.ts';
import { CONFIRMATIONS } from '../drills/drill.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { shortcutsFor, typeAsReader } from './action-cases.ts';

async function readExamples(): Promise<string[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'examples-'));
  await bundlePrograms(folder.path, 'kubectl-openbao');
  return await examplesInHelp(join(folder.path, 'kubectl-openbao.mjs'));
}

const EXAMPLES = await readExamples();

const space = shared(() => TestNamespace.create('examples'));
const store = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));

const { type, asAdmin, read } = shortcutsFor(space, terminal);
const made = { bucket: '', key: '', time: '', context: '' };

const untilReady = () => untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
const expectSecret = async (path: string) => expect(await asAdmin(`bao read -field=value ${path}`)).toContain('kept');

beforeAll(async () => {
  const { target } = await store().backupFrom(space());
  made.bucket = target.bucket;
  await applyCluster(space(), 'bao', { replicas: 1, backup: { target } });
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await asAdmin(`bao secrets enable -path=secret kv; bao write secret/app/db value=kept
    for name in a b c; do bao write secret/$name value=other; done
    echo 'path "secret/*" { capabilities = ["read"] }' | bao policy write app -`);
  made.key = /\S+\.snap/.exec(await type('kubectl openbao backup --wait'))?.[0] ?? '';
  made.time = new Date().toISOString();
  made.context = await type('kubectl config current-context');
  await asAdmin('bao write secret/later value=new');
});

/** What each command has to achieve. An example of another command fails. */
const EFFECTS: Readonly<Record<string, Effect>> = {
  status: shows('bao'),
  doctor: shows(/ok +store: write/),
  list: (screen) => shows(new RegExp(`${made.key}|${shortId(made.key)}`))(screen),
  logs: shows('Backed up and verified'),
  login: shows(/secret\/ +kv|Sealed +false/),
  browse: shows(/secret\/|\bdb\b/),
  changes: shows('kubectl openbao recover'),
  compare: shows('secret/'),
  // The cases of `rescue` in disk-actions.test.ts have a cluster that needs one.
  rescue: shows('the cluster has a quorum'),
  // So has drills/upgrade.test.ts.
  'roll-back': shows(/nothing\s+to\s+roll\s+back/),
  rehearse: (screen, example) => shows(example.includes('--upgrade-to') ? 'no answer differs' : 'level 4 of 4')(screen),
  card: async () => expect(await type('cat openbao-card.txt')).toContain(made.bucket),
  report: async () => expect(await type('tar -tzf report.tar.gz')).toContain('openbaocluster.json'),
  async backup(screen) {
    const key = /\S+\.snap/.exec(screen)?.[0];
    expect(await store().objects(made.bucket)).toContainEqual(expect.objectContaining({ key }));
  },
  async restore(screen, example) {
    if (example.includes('--help')) {
      shows('Examples:')(screen);
      return;
    }
    await untilReady();
    await expectSecret('secret/app/db');
    await type('kubectl openbao backup --wait');
  },
  async recover(_screen, example) {
    if (example.includes('sys/policies')) expect(await asAdmin('bao policy read app')).toContain('secret/*');
    else await expectSecret(example.includes('--to') ? 'secret/app-before/db' : 'secret/app/db');
  },
  async 'seal-key'(_screen, example) {
    const key = await read(`secret/${example.includes('--for copy') ? 'copy' : 'bao'}-unseal-key`, '.data.key');
    expect(await type(`cat ${example.includes('rotate') ? 'new' : 'bao'}-seal-key.yaml`)).toContain(key);
  },
};

/** What is lost before a command that brings it back. */
function lossBefore(example: string): string | undefined {
  if (example.includes('recover sys/policies')) return 'bao policy delete app';
  if (example.includes('--only-missing')) return 'bao secrets disable secret';
  return / (recover|restore) (?!--help)/.test(example) ? 'bao delete secret/app/db' : undefined;
}

test('the help has examples', () => expect(EXAMPLES.length).toBeGreaterThan(30));

test.each(EXAMPLES)(
  '%s does what it says',
  async (example) => {
    const [, , command = ''] = example.split(' ');
    const loss = lossBefore(example);
    if (loss !== undefined) await asAdmin(loss);
    const typed = example
      .replace('kqzmtbxw', shortId(made.key))
      .replace('2026-12-18T09:30:00Z', made.time)
      .replace(/(?<=--upgrade-to )\S+/, VERSIONS.nextOpenbao)
      .replace('-n vault', `-n ${space().name}`)
      .replace('--context east', `--context ${made.context}`);
    const replies = [...CONFIRMATIONS, [/[#$] $/, 'bao status; exit'] as const];

    const screen = await typeAsReader(terminal(), typed, {
      replies,
      code: ['rescue', 'roll-back'].includes(command) ? 2 : 0,
    });

    expect(Object.keys(EFFECTS)).toContain(command);
    await EFFECTS[command]?.(screen, example);
  },
  600_000,
);
