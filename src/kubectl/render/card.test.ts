import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { WIDTH } from '../../base/layout.ts';
import { CronJob, Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { dataOfKeys, formatSealKeyFile } from '../../seal-keys/key-file.ts';
import type { Access, ReadOnlyClient } from '../connection/access.ts';
import { type Card, readCard } from '../state/card.ts';
import { apiWith, stateOf } from '../testing/states.ts';
import { describeCard } from './card.ts';
import { stepsOf } from './card-steps.ts';

const { cluster: recorded, pods } = stateOf('prod');

/** The ID of the key in SECRETS. */
const KEY_ID = '4bb06f8e';
const cluster = structuredClone(recorded);
Object.assign(cluster.status?.backup?.lastSuccess ?? {}, { sealKeyId: KEY_ID });
const NOW = new Date('2026-12-21T09:00:00Z');
/** Lines that a sheet of paper has. */
const PAGE = 66;

const SECRETS: Record<string, Record<string, string>> = {
  'prod-unseal-key': { key: Buffer.alloc(32, 7).toString('base64') },
  s3: {
    accessKeyId: btoa('planted-id'),
    secretAccessKey: btoa('planted-secret'),
    caCert: btoa('planted-ca'),
  },
};

/** A client for this cluster. */
function accessTo(secrets: typeof SECRETS = SECRETS): Access<ReadOnlyClient> {
  const containers = [{ name: 'backup', image: 'ghcr.io/example/backup-executor:0.2.0' }];
  const cronJob = { spec: { jobTemplate: { spec: { template: { spec: { containers } } } } } };
  const kube = apiWith(pods);
  kube.put(CronJob, { metadata: { name: 'prod-backup' }, ...cronJob });
  for (const [name, data] of Object.entries(secrets)) kube.put(Secret, { metadata: { name }, data });
  return { client: kube.client, namespace: 'prod', flags: [], typed: [] };
}

/** The same cluster, changed. */
function changed(spec: object, backup: object = {}): Stored<OpenBaoCluster> {
  const { status = {} } = cluster;
  return {
    ...cluster,
    spec: { ...(cluster.spec as object), ...spec },
    status: { ...status, backup: { ...status.backup, ...backup } },
  };
}

/** The card of a cluster as text, and its commands alone. */
async function cardOf(
  one: Stored<OpenBaoCluster>,
  secrets?: typeof SECRETS,
): Promise<{ readonly card: Card; readonly text: string; readonly commands: string }> {
  const card = await readCard(accessTo(secrets), one);
  const commands = stepsOf(card).flatMap((step) => step.commands);
  return { card, text: describeCard(card, NOW), commands: commands.join('\n') };
}

function expectOnePage(text: string): void {
  const lines = text.split('\n');
  expect(lines.length).toBeLessThanOrEqual(PAGE);
  expect(lines.filter((line) => line.length > WIDTH)).toEqual([]);
}

test('a card is one page, and has no secret', async () => {
  const { card, text } = await cardOf(cluster);
  expectOnePage(text);
  for (const secret of Object.values(SECRETS).flatMap((data) => Object.values(data))) {
    expect(JSON.stringify(card) + text).not.toContain(secret);
    expect(JSON.stringify(card) + text).not.toContain(atob(secret));
  }
});

test('the settings are those that reading the bucket takes, and the key is named by its SHA-256', async () => {
  const { card, text } = await cardOf(cluster);
  expect(card.settings).toEqual({
    endpoint: 'https://stores.svc',
    bucket: 'openbao-backups',
    namespace: 'prod',
    cluster: 'prod',
  });
  expect(card.seal).toMatchObject({ type: 'static', keyId: KEY_ID, secret: 'prod-unseal-key' });
  expect(text).toContain('4bb06f8e4e3a7715d201d573d0aa423762e55dabd61a2c02278fa56cc6d294e0');
  expect(text).toContain('WARNING: this store seems to run in the same Kubernetes cluster');
  const outside = {
    backup: { target: { bucket: 'b', endpoint: 'https://s3.example.com' }, jwtAuthRole: 'b' },
  };
  expect((await cardOf(changed(outside))).text).not.toContain('WARNING');
});

test.each([
  ['http://store:8333', true],
  ['http://3store:8333', true],
  ['http://store.prod:8333', true],
  ['https://store.prod.example', false],
  ['https://example.com', false],
  ['https://[::1]', false],
])('a store at %s is inside Kubernetes: %s', async (endpoint, isInside) => {
  const { text } = await cardOf(changed({ backup: { target: { bucket: 'b', endpoint }, jwtAuthRole: 'b' } }));
  expect(text.includes('WARNING')).toBe(isInside);
});

test('without the right to read Secrets the usual keys are named', async () => {
  const { card, text } = await cardOf(cluster, {});
  expect(card.credentials).toEqual({ secret: 's3', keys: ['accessKeyId', 'secretAccessKey'] });
  expect(text).toContain(`key ID ${KEY_ID}`);
});

test('the configuration of another seal is on the card, without its token', async () => {
  const config = { address: 'https://kms.example.com:8200', key_name: 'unseal', token: 's.planted-token' };
  const unseal = { type: 'transit', config, credentialsSecretRef: { name: 'kms-login' } };
  const { card, commands, text } = await cardOf(changed({ unseal }));
  expect(card.seal.configuration).toEqual({
    seal: [{ transit: { ...config, token: '[redacted]' } }],
  });
  expect(commands).toContain('--env-file seal.env');
  expect(text).toContain('Keep the Secret kms-login');
  const json = /^\{ "storage"[^]*? \}$/m.exec(commands)?.[0] ?? '';
  expect(JSON.parse(json)).toMatchObject({ seal: [{ transit: { key_name: 'unseal' } }] });
});

test('external servers with a Shamir seal get the steps to unseal', async () => {
  const { lastSuccess } = cluster.status?.backup ?? {};
  const external = { external: { addresses: ['http://openbao-internal:8200'] } };
  const shamir = changed(external, { lastSuccess: { ...lastSuccess, sealKeyId: undefined } });
  const { card, commands, text } = await cardOf(shamir);
  expect(card.seal.type).toBe('shamir');
  expect(commands).toContain('--force');
  expect(commands).toContain('docker exec -it bao bao operator unseal');
  expect(commands).not.toContain('seal.key');
  expectOnePage(text);
  const { text: other } = await cardOf(changed(external));
  expect(other).toContain('stanza "seal"');
});

test('there is no card without a backup, and what was saved before a restore is none', async () => {
  const { lastSuccess } = cluster.status?.backup ?? {};
  const saved = { ...lastSuccess, kind: 'pre-restore' };
  await expect(cardOf(changed({}, { lastSuccess: saved, recent: [saved] }))).rejects.toMatchObject({
    code: 'config',
    hint: 'Back up first: kubectl openbao backup prod --wait',
  });
});

test('the card warns if its backup may be of a cluster that was recreated empty', async () => {
  const { key } = cluster.status?.backup?.lastSuccess ?? {};
  const earlier = {
    count: 8,
    backup: 'prod/prod/20261210T030000.000Z-manual-aaaaaaaa.snap',
    time: '2026-12-10T03:00:00Z',
  };
  const warns = async (predecessor: object | undefined): Promise<boolean> => {
    const { text } = await cardOf(changed({}, { predecessor }));
    expectOnePage(text);
    return text.includes('WARNING: this may be of a cluster');
  };
  expect(await warns(earlier)).toBe(true);
  expect(await warns({ ...earlier, backup: key, clusters: 2 })).toBe(true);
  expect(await warns({ ...earlier, backup: key })).toBe(false);
  expect(await warns(undefined)).toBe(false);
});

test('after a change of the key, both keys are on the card and in the configuration', async () => {
  const lastSuccess = { ...cluster.status?.backup?.lastSuccess, rootSealKeyId: '3d137fef' };
  const unseal = { config: { previous_key_id: '3d137fef', previous_key: 'planted-key' } };
  // The second is the status of an executor that does not read the root key.
  for (const one of [changed({}, { lastSuccess }), changed({ unseal })]) {
    const { card, text, commands } = await cardOf(one);
    expect(text).toContain('Keep the earlier key 3d137fef too');
    expect(card.seal.configuration).toMatchObject({
      seal: [
        {
          static: {
            current_key_id: KEY_ID,
            previous_key_id: '3d137fef',
            previous_key: 'file://previous.key',
          },
        },
      ],
    });
    expect(commands).toContain('> previous.key');
    expect(text).not.toContain('planted-key');
  }
});

test('warns if the Secret is gone or has another key than the backup needs', async () => {
  for (const { card, text } of [await cardOf(recorded), await cardOf(cluster, {})]) {
    expect(text.replace(/\s+/g, ' ')).toContain('the Secret prod-unseal-key does not have this key');
    expect(text.replace(/\s+/g, ' ')).toContain('Restart no member');
    expect(card.seal.sha256).toBeUndefined();
  }
});

test('shows no option of a seal that is not known to be harmless', async () => {
  const config = { lib: '/lib/p11.so', token_label: 'bao', pin: 'planted-pin' };
  const { card } = await cardOf(changed({ unseal: { type: 'pkcs11', config } }));
  expect(card.seal.configuration).toMatchObject({ seal: [{ pkcs11: { ...config, pin: '[redacted]' } }] });
});

test('quotes the images in its commands', async () => {
  const { card } = await cardOf(cluster);
  const steps = stepsOf({ ...card, images: { openbao: 'a:1;echo', executor: '$(echo)' } });
  const commands = steps.flatMap((step) => step.commands).join('\n');
  expect(commands).toContain("'a:1;echo'");
  expect(commands).toContain("'$(echo)'");
});

test('keeps the backup that was accepted, which decides what latest means', async () => {
  const metadata = {
    ...cluster.metadata,
    annotations: { 'openbao.org/accepted-backup': 'prod/prod/a.snap' },
  };
  expect((await cardOf({ ...cluster, metadata })).commands).toContain('accepted-backup: prod/prod/a.snap');
});

test('OLD-3: the card names the other seal keys that older backups need', async () => {
  const sealKeys = ['0ddba115', KEY_ID].map((id) => ({ id, count: 12, until: '2026-03-01T03:00:00Z' }));
  const { text } = await cardOf(changed({}, { sealKeys }));
  expect(text.replace(/\s+/g, ' ')).toContain('Keep these too: 0ddba115 (12 backups, latest 2026-03-01) Images');
  expectOnePage(text);
  expect((await cardOf(changed({}, { sealKeys: sealKeys.slice(1) }))).text).not.toContain('Older backups');
});

test('a card names the copies, and each has a card of its own once it has a recent backup', async () => {
  const { backup } = cluster.spec as { readonly backup: object };
  const spec = {
    backup: {
      ...backup,
      copies: [{ name: 'offsite', target: { provider: 'gcs', bucket: 'far', pathPrefix: 'p' } }],
    },
  };
  expect((await cardOf(changed(spec))).text).toMatch(/Copies +gcs:\/\/far\/p\. Its card: --copy offsite/);
  await expect(readCard(accessTo(), changed(spec), 'offsite')).rejects.toThrow('none of the recent backups');
  const key = `p/${cluster.status?.backup?.lastSuccess?.key ?? ''}`;
  const card = await readCard(accessTo(), changed(spec, { copies: [{ name: 'offsite', latest: { key } }] }), 'offsite');
  expect(card).toMatchObject({
    settings: { provider: 'gcs', bucket: 'far' },
    backup: { key },
    seal: { keyId: KEY_ID },
  });
  expectOnePage(describeCard(card, NOW));
});

test('KEYFILE-6: the card has the way back into Kubernetes, and the choice of a backup', async () => {
  const { text, commands } = await cardOf(cluster);
  expect(text).toMatch(
    /spec\.initFrom: \{ source: \{\} \}[^]*before: TIME[^]*\nhelm install .*\nkubectl apply --namespace=prod .*\nkubectl openbao seal-key load … --namespace=prod --for=prod\n/,
  );
  expect(commands).toContain('executor list\nexecutor restore …');
  expect((await cardOf(changed({ unseal: { type: 'transit' } }))).text).not.toContain('seal-key');
  const external = changed({ external: { addresses: ['http://openbao-internal:8200'] } });
  expect((await cardOf(external)).text).not.toContain('initFrom');
});

test('KEYFILE-6: the card takes its key from the key file, also from one that was saved after a rotation', async () => {
  const key = Buffer.alloc(32, 7);
  const rotated = { [`retired-${KEY_ID}`]: key, key: Buffer.alloc(32, 8) };
  const { commands } = await cardOf(cluster);
  const [extract = ''] = /^awk .*base64 -d/m.exec(commands) ?? [];
  for (const keys of [{ key }, rotated]) {
    const input = formatSealKeyFile('prod-unseal-key', keys);
    expect(execFileSync('sh', ['-c', extract.replace('…', '-')], { input })).toEqual(key);
  }
  const { card } = await cardOf(cluster, { 'prod-unseal-key': dataOfKeys(rotated) });
  expect([card.seal.keyMissing, card.seal.sha256]).toEqual([undefined, expect.stringMatching(KEY_ID)]);
});

test.each([
  ['localhost/openbao/backup-executor:v0.7.0', true],
  ['openbao/backup-executor:v0.2.0', true],
  ['docker.io/openbao/backup-executor:v0.2.0', true],
  ['registry.example.com/openbao/backup-executor:v0.2.0', false],
])('Docker is kept from pulling %s, as the name of a local build: %s', async (executor, isLocal) => {
  const { card } = await cardOf(cluster);
  const text = describeCard({ ...card, images: { ...card.images, executor } }, NOW);
  expectOnePage(text);
  expect(text.includes('executor() { run --rm --pull=never ')).toBe(isLocal);
  expect(text.includes('built by make app-images')).toBe(isLocal);
});
