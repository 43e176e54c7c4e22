import { describe, expect, test } from '@jest/globals';
import { REDACTED, Redactor } from './redact.ts';

const JWT = 'eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJiYW8ifQ.c2lnbmF0dXJl';
const TOKEN = 's.AbCdEfGhIjKlMnOpQrStUvWx';
const AZURE_KEY = `${'Ab1+'.repeat(21)}Ab==`;

/** Texts as they stand in logs and messages, with the secret in them. */
const FORMS: readonly (readonly [text: string, secret: string])[] = [
  ['put https://admin:hunter22@minio:9000/bucket failed', 'hunter22'],
  ['curl https://hc-ping.com/5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278/fail', '5bf66975'],
  ['curl https://checks.example.com/ping/5bf66975-d4c7-4bf5-bcc8-b8d8a82ea278', '5bf66975'],
  ['curl https://kuma.example.com/api/push/hunter22?status=up', 'hunter22'],
  ['posts to https://hooks.slack.com/services/T0/B0/hunter22', 'hunter22'],
  ['proxy http://:hunter22@proxy refused', 'hunter22'],
  ['GET https://blob/a?sv=2020&sig=aBc%2Fd3f&se=1', 'aBc%2Fd3f'],
  ['GET /x?X-Amz-Credential=AKXX/2026&X-Amz-Signature=0a1b2c3d', '0a1b2c3d'],
  ['AccountName=a;AccountKey=c2VjcmV0;EndpointSuffix=x', 'c2VjcmV0'],
  ['starts with --password=hunter22 and continues', 'hunter22'],
  [String.raw`sent {\"secret_token\": \"hunter22\"}`, 'hunter22'],
  ['AWS_SECRET_ACCESS_KEY=wJalrXUtnFEMI/bPxRfi', 'wJalrXUtnFEMI/bPxRfi'],
  ['seal "awskms" { secret_key = "hunter22" }', 'hunter22'],
  ['credentials {"secretKey": "hunter22"}', 'hunter22'],
  ['sent {"role_id":"a","secret_id":"hunter22"}', 'hunter22'],
  ['X-Vault-Token: hunter22', 'hunter22'],
  ['Authorization: Bearer abcdefgh12345678', 'abcdefgh12345678'],
  [`the token ${TOKEN} has expired`, TOKEN],
  [`the token hvs.${'x'.repeat(24)} has expired`, `hvs.${'x'.repeat(24)}`],
  [`login with ${JWT} refused`, JWT],
  ['the key AKIAIOSFODNN7EXAMPLE is unknown', 'AKIAIOSFODNN7EXAMPLE'],
  [`the key ${AZURE_KEY} is unknown`, AZURE_KEY],
  ['-----BEGIN EC PRIVATE KEY-----\nMHcCAQ\n-----END EC PRIVATE KEY-----', 'MHcCAQ'],
];

test.each(FORMS)('%s', (text, secret) => {
  const shown = new Redactor().text(text);
  expect(shown).not.toContain(secret);
  expect(shown).toContain(REDACTED);
});

test.each([
  'default/bao/20261218T030000.123Z-scheduled-1a2b3c4d.snap is proven (12.3 MB)',
  'https://bao-0.bao-internal.default.svc:8200: no response',
  'spec.backup.tokenSecretRef: the Secret token does not exist',
  'the token: it has expired',
  'sha256:4f7a1c0b9d8e7f6a5b4c3d2e1f0a9b8c7d6e5f4a3b2c1d0e9f8a7b6c5d4e3f2a',
])('leaves what is none: %s', (text) => {
  expect(new Redactor().text(text)).toBe(text);
});

describe('a manifest', () => {
  const manifest = {
    metadata: {
      annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{"password":"first-one"}' },
    },
    spec: {
      selfInit: {
        requests: [
          { path: 'sys/auth/userpass', data: { type: 'userpass' } },
          { path: 'auth/userpass/users/admin', data: { password: 'quoted"word' } },
          { path: 'secret/greeting', data: { value: 'hello from the backup' } },
        ],
      },
      configuration: { telemetry: { circonus_api_token: 'telemetry-one' } },
      backup: {
        env: [
          { name: 'PROXY_PASSWORD', value: 'variable-one' },
          { name: 'BACKUP_MIN_RATE', value: '10kB' },
        ],
        target: { bucket: 'backups', credentialsSecretRef: { name: 'bucket' } },
      },
    },
  };
  const volume = {
    name: 'ca',
    secret: { secretName: 'bao-tls', items: [{ key: 'ca.crt', path: 'ca.crt' }] },
  };
  const redactor = new Redactor();
  redactor.learn([manifest, volume]);
  const SECRETS = ['first-one', 'quoted', 'hello from', 'telemetry-one', 'variable-one'];

  test('loses only its secrets, and stays valid JSON', () => {
    const text = redactor.json(manifest);
    for (const secret of SECRETS) expect(text).not.toContain(secret);
    expect(JSON.parse(text)).toMatchObject({
      spec: {
        backup: {
          env: [{ value: REDACTED }, { value: '10kB' }],
          target: manifest.spec.backup.target,
        },
      },
    });
  });

  test('keeps what only names a Secret', () => {
    const spec = { automountServiceAccountToken: false, volumes: [volume] };
    expect(JSON.parse(redactor.json(spec))).toEqual(spec);
  });

  test('teaches the redactor its secrets, in all their encodings', () => {
    const log = [
      'refused quoted"word',
      String.raw`sent "quoted\"word"`,
      `data: ${Buffer.from('quoted"word').toString('base64')}`,
      '/login/quoted%22word',
      'wrote hello from the backup',
      'type userpass',
    ];
    const shown = redactor.text(log.join('\n')).split('\n');
    expect(shown.slice(0, 5).every((line) => line.includes(REDACTED) && !line.includes('word'))).toBe(true);
    expect(shown[5]).toBe('type userpass');
  });
});

describe('fields in which users write anything', () => {
  const config = {
    previous_key_id: '3d137fef',
    previous_key: 'planted-previous',
    pin: 'planted-pin',
    current_key: 'file:///seal/key',
    novel: 'planted-option',
  };
  const env = [
    { name: 'BAO_HSM_PIN', value: 'pin-1234' },
    { name: 'DB_PASS', value: 'pass-1234' },
    { name: 'WHATEVER', value: 'planted-variable' },
    { name: 'BAO_LOG_LEVEL', value: 'debug' },
    { name: 'FROM_SECRET', valueFrom: { secretKeyRef: { name: 'a', key: 'b' } } },
  ];
  const sidecar = {
    command: ['sh', '-c', 'login planted-script'],
    args: ['--password', 'planted-flag', '-pplanted', '--dsn=planted'],
  };
  const manifest = { spec: { unseal: { type: 'static', config }, env, sidecars: [sidecar] } };
  const redactor = new Redactor();
  redactor.learn(manifest);

  test('show only what is known to be harmless', () => {
    const text = redactor.json(manifest);
    expect(text).not.toMatch(/planted|1234/);
    expect(JSON.parse(text)).toMatchObject({
      spec: {
        unseal: { type: 'static', config: { previous_key_id: '3d137fef', current_key: 'file:///seal/key' } },
        env: [{}, {}, { name: 'WHATEVER' }, env[3], env[4]],
        sidecars: [{ args: ['--password', REDACTED, REDACTED, `--dsn=${REDACTED}`] }],
      },
    });
  });

  test('are hidden in logs too', () => {
    const log = 'planted-previous planted-pin planted-option pin-1234 pass-1234 planted-variable planted-flag';
    expect(redactor.text(`${log} debug 3d137fef`)).toBe(`${`${REDACTED} `.repeat(7)}debug 3d137fef`);
  });
});

test('a URL for notifications is hidden in variables and logs, and the name of the CronJob is not', () => {
  const url = 'https://receiver.example.com/hunter22';
  const env = [
    { name: 'BACKUP_FAILURE_URL', value: url },
    { name: 'BACKUP_CRON_JOB', value: 'production-backup' },
  ];
  const redactor = new Redactor();
  redactor.learn({ env });
  expect(redactor.json({ env })).not.toContain('hunter22');
  expect(redactor.text(`production-backup calls ${url}`)).toBe(`production-backup calls ${REDACTED}`);
});
