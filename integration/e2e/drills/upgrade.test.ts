/** An upgrade that waits for its rehearsal, and the way back from it, as docs/run/upgrades.md has them. */
import { beforeAll, expect, test } from '@jest/globals';
import { laterVersion, missingImage, VERSIONS } from '../../../emulators/versions.ts';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { DEFAULT_OPENBAO_VERSION } from '../../../src/api/cluster/spec.ts';
import { shortId } from '../../../src/archive/short-id.ts';
import { isOlder } from '../../../src/base/version.ts';
import { shared } from '../../servers/shared.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { SYNC_FROM_GIT, writeManifests } from '../harness/git.ts';
import { untilCondition } from '../harness/managed.ts';
import { type Differences, typeExample } from '../harness/manual.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { shortcutsFor, typeAsReader } from '../kubectl/action-cases.ts';
import { setReclaimPolicy } from './disks.ts';
import { CONFIRMATIONS } from './drill.ts';

const TIMEOUT_MS = 600_000;
const { previousOpenbao: OLD, nextOpenbao: NEW } = VERSIONS;

const examples = examplesFor(import.meta.filename);
const space = shared(() => TestNamespace.create('drill-upgrade'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const { type, asAdmin, read } = shortcutsFor(space, terminal);
const made = { target: {}, disk: '' };

const typeFromManual = (section: string, differences?: Differences) =>
  typeExample(terminal(), space().name, examples.take('docs/run/upgrades.md', section), differences);
const untilWaits = (reason: 'AnswersDiffer' | 'NotRehearsed' | 'Downgrade') =>
  untilCondition(space(), 'bao', { type: 'Upgraded', status: 'False', reason });
const printed = (output: string, part: string): string =>
  output.match(/^ +kubectl (.*\\\n)*.*$/gm)?.find((line) => line.includes(part)) ?? part;
const member = () => read('pod/bao-0', '.metadata.uid');

const denying = (folder: string): string =>
  `echo 'path "secret/*" { capabilities = ["read"] } path "secret/${folder}/*" { capabilities = ["deny"] }' |
     bao policy write teams -`;
/** Versions on one side of 2.6 answer alike, so there a policy that neither of them parses stands in. */
const [CAUSE, FINDING] =
  isOlder(OLD, '2.6.0') && !isOlder(NEW, '2.6.0')
    ? [
        denying('{{identity.entity.metadata.team}}'),
        /access gained: .* now allows read; policy teams; affects entity web/,
      ]
    : [`bao write sys/raw/sys/policy/teams value='{"Version":2,"Raw":"path {"}'`, /policy teams: .*affects entity web/];
const CORRECTION = `bao delete sys/raw/sys/policy/teams; ${denying('shop/web')}`;

async function apply(spec: object): Promise<void> {
  const fixed = { replicas: 1, resources: CPU_SHARE, configuration: { raw_storage_endpoint: true } };
  const backup = { target: made.target, retention: { maxCount: 1 } };
  const all = { ...fixed, backup, deletionPolicy: 'Delete', ...spec };
  await writeManifests(terminal(), all as never, s3());
  await type(SYNC_FROM_GIT);
}

async function untilRuns(version: string): Promise<void> {
  await type(`kubectl wait --for=jsonpath={.status.version}=${version} openbaocluster/bao --timeout=5m`);
  for (const type of ['Upgraded', 'Ready', 'BackupReady'] as const)
    await untilCondition(space(), 'bao', { type, status: 'True' });
}

async function expectDenyHolds(): Promise<void> {
  const logIn = 'export BAO_TOKEN=$(bao write -field=token auth/apps/login/web password=pw)';
  expect(await asAdmin(`${logIn}; bao read secret/db; ! bao read secret/shop/web/db`)).toMatch(/before.*denied/s);
}

beforeAll(async () => {
  made.target = (await s3().backupFrom(space())).target;
  await apply({ version: OLD });
  await untilRuns(OLD);
  await markKeysSaved(space().client, space().name);
  await asAdmin(`bao secrets enable -path=secret kv
    for name in db shop/web/db; do bao write secret/$name value=before; done
    bao auth enable -path=apps userpass; bao write auth/apps/users/web password=pw token_policies=teams
    bao write identity/entity-alias name=web mount_accessor=$(bao read -field=accessor sys/auth/apps) \
      canonical_id=$(bao write -field=id identity/entity name=web metadata=team=shop/web)
    ${CAUSE}`);
  await type('kubectl openbao backup --wait');
}, TIMEOUT_MS);

test(
  'the plugin rehearses a version, and changes nothing',
  async () => {
    const replace = { [DEFAULT_OPENBAO_VERSION]: NEW };
    expect(await typeFromManual('Try a version first', { replace, code: 46 })).toMatch(FINDING);
    expect(await read('openbaocluster/bao', '.metadata.generation')).toBe('1');
  },
  TIMEOUT_MS,
);

test(
  'UPG-4, UPG-7: an upgrade waits for its image and for equal answers, and goes on once the policy is corrected',
  async () => {
    const before = await member();
    await apply({ version: OLD, image: missingImage(laterVersion(1)) });
    expect((await untilWaits('NotRehearsed')).message).toMatch(/cannot start: .*localhost:1/);
    await apply({ version: NEW });
    await untilWaits('AnswersDiffer');

    const status = await typeFromManual('If answers differ');

    expect(status.replace(/\s+/g, ' ')).toMatch(FINDING);
    expect(await type(printed(status, 'logs job/'))).toMatch(FINDING);
    expect(await member()).toBe(before);
    await asAdmin(CORRECTION);
    await type(printed(status, 'openbao backup'));
    await untilRuns(NEW);
    await expectDenyHolds();
  },
  TIMEOUT_MS,
);

test(
  'UPG-5: from a reverted manifest, the printed command goes back with the same address and CA',
  async () => {
    const identity = () => Promise.all([read('service/bao', '.spec.clusterIP'), read('secret/bao-ca', '.data')]);
    const before = await identity();
    const key = await read('openbaocluster/bao', '.status.upgrade.snapshot');
    const ofNew = /\S+\.snap/.exec(await type('kubectl openbao backup --wait'))?.[0];
    await asAdmin('bao write secret/later value=after');
    await apply({ version: OLD });
    expect((await untilWaits('Downgrade')).message).toContain(key);
    expect(await read('openbaocluster/bao', '.status.upgrade.snapshot')).toBe(key);
    const wrong = await typeAsReader(terminal(), `kubectl openbao roll-back --backup=${ofNew}`, { code: 2 });
    expect(wrong.replace(/\s+/g, ' ')).toContain(`was made by OpenBao ${NEW}`);
    made.disk = await read('pvc/data-bao-0', '.spec.volumeName');
    const command = printed(await typeFromManual('Roll back'), 'roll-back');
    expect(command).toContain(shortId(key));

    const replace = { 'kubectl openbao roll-back bao --backup=qgpwjvdk': command };
    const output = await typeFromManual('Roll back', { replace, replies: CONFIRMATIONS });

    await type(SYNC_FROM_GIT);
    await untilRuns(OLD);
    expect([await identity(), await read(`pv/${made.disk}`, '.status.phase')]).toEqual([before, 'Released']);
    const throughService = 'kubectl exec bao-0 -- bao status -tls-skip-verify -address=https://bao:8200';
    expect(await type(throughService)).toContain(OLD);
    await expectDenyHolds();
    await asAdmin('! bao read secret/later');
    await asAdmin(printed(await asAdmin(printed(output, 'compare')), 'recover'));
    expect(await asAdmin('bao read secret/later')).toContain('after');
    await type('kubectl openbao backup --wait');
    expect(await type('kubectl openbao status')).toContain(': healthy');
    // Git can still remove a field.
    await apply({ version: OLD, deletionPolicy: undefined });
    expect(await read('openbaocluster/bao', '.spec.deletionPolicy')).toBe('Retain');
  },
  TIMEOUT_MS,
);

test(
  'UPG-4: the printed command accepts the differences',
  async () => {
    await asAdmin(CAUSE);
    await apply({ version: NEW });
    await untilWaits('AnswersDiffer');
    await type(printed(await type('kubectl openbao status'), 'accepted-differences'));
    await untilRuns(NEW);
    expect(await read('openbaocluster/bao', '.status.upgrade.rehearsal.differences')).toMatch(FINDING);
    expect(examples.left()).toEqual([]);
    await setReclaimPolicy(space(), 'Delete', [made.disk]);
  },
  TIMEOUT_MS,
);
