import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { retentionSchema } from '../../api/retention.ts';
import { retentionSettings } from '../../api/retention-settings.ts';
import { parseLimits } from '../../history/retention-limits.ts';
import { policyOf } from './retention.ts';
import { type GivenFlags, readSettings } from './settings.ts';

const HOUR = 3_600_000;
const PIN = 'a,$(HOME)/ns/bao/20261218T030000.123Z-manual-1a2b3c4d.snap';

async function policy(flags: GivenFlags, env: NodeJS.ProcessEnv = {}): Promise<object> {
  const { settings, failure } = await readSettings(flags, env);
  if (failure !== undefined) throw failure;
  return policyOf(settings);
}

test('the block of a resource reaches the executor, and single settings add to it', async () => {
  const block = { maxCount: 24, minAge: '72h', keep: { daily: 14, yearly: 3 }, pinned: [PIN] };
  const env = { BACKUP_OPERATOR_RETENTION: String(retentionSettings(block).operatorRetention) };
  expect(env.BACKUP_OPERATOR_RETENTION).not.toContain('$');
  expect(await policy({}, env)).toEqual({ ...block, minAge: 72 * HOUR, abandonedAfter: 24 * HOUR });
  expect(await policy({ maxCount: '2', keepDaily: '0', pinned: 'kqzmtbxw' }, env)).toMatchObject({
    maxCount: 2,
    keep: { daily: 0, yearly: 3 },
    pinned: [PIN, 'kqzmtbxw'],
  });
});

test.each<[GivenFlags, RegExp]>([
  [{ keepDaily: '0', keepYearly: '0' }, /^--keep-daily: is 0, and no other period/],
  [{ pinned: 'yesterday' }, /^--pin: "yesterday" is not the key or ID/],
  [{ retention: '{"keep":{"daily":0}}' }, /^--retention: keep: keeps no backup/],
  [{ retention: '{"maxCount":1,"keep":{"daily":1,"quarterly":4}}' }, /^--retention: keep: .*quarterly/],
  [{ retention: '{"maxCount":1,"pins":[]}' }, /^--retention: .*pins/],
  [{ retention: '24' }, /^--retention: /],
])('%j is refused', async (flags, message) => {
  await expect(policy(flags)).rejects.toThrow(message);
});

test.each([{}, { daily: 0, weekly: 0 }])('a resource with keep: %j is refused', (keep) => {
  expect(retentionSchema.safeParse({ keep }).error?.issues[0]?.message).toMatch(/^keeps no backup/);
});

test.each([
  ['kqzmtbxw', ['bbbbbbbb', 'cccccccc', 'kqzmtbxw']],
  ['[kqzmtbxw, dddddddd]', ['bbbbbbbb', 'cccccccc', 'kqzmtbxw', 'dddddddd']],
  ['[]', ['bbbbbbbb', 'cccccccc']],
])('the pins of a flag and a variable add to those of the file: %s', async (inFile, pinned) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'pins-'));
  const config = join(folder.path, 'bao.yaml');
  writeFileSync(config, `pin: ${inFile}`);
  const env = { BACKUP_RETENTION_PINNED: 'cccccccc' };
  expect(await policy({ config, pinned: 'bbbbbbbb' }, env)).toMatchObject({ pinned });
});

test('an empty pin is refused', async () => {
  await expect(policy({ pinned: '' })).rejects.toThrow('--pin: "" is not the key or ID of a backup');
});

test.each(['BACKUP_RETENTION_PIN', 'BACKUP_RETENTION_KEEP_MONTLY', 'BACKUP_RETENTION_MINAGE'])(
  'the misspelled rule %s is refused',
  async (name) => {
    await expect(policy({}, { [name]: '3' })).rejects.toThrow(`${name}: is not a retention rule`);
    expect(await policy({}, { [name]: '', BACKUP_RETENTION_DAYS: '3' })).toEqual(await policy({}));
  },
);

test('the pins of a block count although another block overrides it', async () => {
  const env = { BACKUP_RETENTION: '{"maxCount":9,"pinned":["cccccccc"]}' };
  expect(await policy({ retention: '{"maxCount":1}', pinned: 'bbbbbbbb' }, env)).toMatchObject({
    maxCount: 1,
    pinned: ['bbbbbbbb', 'cccccccc'],
  });
});

test('a variable that only begins like a rule is ignored', async () => {
  expect(await policy({}, { BACKUP_RETENTION_MINUTES: '60' })).toEqual(await policy({}));
});

test.each(['BACKUP_MIN_AGE', 'BACKUP_KEEP_DAILY', 'BACKUP_PIN', 'BACKUP_PINNED', 'BACKUP_RETENTION_MONTHLY'])(
  '%s is an invalid rule, which stops no backup',
  async (name) => {
    expect(await readSettings({ maxCount: '1' }, { [name]: '3' })).toMatchObject({
      failure: { message: `${name}: is not a retention rule` },
      onlyRules: true,
    });
  },
);

test('the variables of other programs are ignored', async () => {
  expect(await policy({}, { BACKUP_PING_URL: 'x', BACKUP_KEEP_DAYS: '3' })).toEqual(await policy({}));
});

test.each(['BACKUP_MAX_COUNT', 'BACKUP_MAX_AGE', 'BACKUP_RETENTION_MAXCOUNT'])('%s is no limit', async (name) => {
  const env = { [name]: '24' };
  expect(await policy({ keepDaily: '7' }, env)).toEqual(await policy({ keepDaily: '7' }));
  expect(await policy({}, env)).toEqual(await policy({}));
  expect(await policy({ keepDaily: '7', maxCount: '2' }, env)).toMatchObject({ maxCount: 2 });
});

const MONTHS = ['1m', '6m', '06m', '18m', '1.5m', '6.0m', '36m', '84m', '108m', '6m15d', '1m2w', '6m12h'];

test.each(MONTHS)('the age %s is refused as months wherever it is given, and stops no backup', async (age) => {
  for (const [flags, env] of [
    [{ maxAge: age }, {}],
    [{ minAge: age }, {}],
    [{}, { BACKUP_RETENTION_MAX_AGE: age }],
    [{}, { BACKUP_RETENTION: JSON.stringify({ maxCount: 1, minAge: age }) }],
  ] as const) {
    expect(await readSettings(flags, env)).toMatchObject({
      failure: { message: expect.stringContaining('minutes, not months') },
      onlyRules: true,
    });
  }
});

test.each(MONTHS)('a stored resource with the age %s gives no limit to a Job', (age) => {
  const block = retentionSchema.parse({ maxCount: 3, maxAge: age });
  expect(retentionSettings(block)).toEqual({});
  expect(retentionSettings({ maxCount: 3, minAge: age })).toEqual({});
  expect(parseLimits(block)).toEqual({});
});

test.each([
  ['360s', 0.1],
  ['0h6m', 0.1],
  ['6m0s', 0.1],
  ['90m', 1.5],
  ['1440m', 24],
  ['1d6m', 24.1],
  ['0m', 0],
])('the age %s is %d hours', async (maxAge, hours) => {
  expect(await policy({ maxAge })).toMatchObject({ maxAge: Math.round(hours * HOUR) });
});

test('a misnamed limit that is ignored is named in a warning', async () => {
  expect((await readSettings({}, { BACKUP_MAX_COUNT: '1' })).warnings).toEqual([
    expect.stringMatching(/^BACKUP_MAX_COUNT: .* ignored\. Use BACKUP_RETENTION_MAX_COUNT/),
  ]);
});

test.each([30, 45, 60, 120])('the age %dm is minutes wherever it is given, with a warning', async (minutes) => {
  const age = `${minutes}m`;
  const ofMax = { maxAge: minutes * 60_000, ambiguousMaxAge: age };
  for (const [flags, env, limits] of [
    [{ maxAge: age }, {}, ofMax],
    [{ minAge: age }, {}, { minAge: minutes * 60_000 }],
    [{}, { BACKUP_RETENTION_MAX_AGE: age }, ofMax],
    [
      {},
      { BACKUP_OPERATOR_RETENTION: String(retentionSettings({ maxAge: age, minAge: '1s' }).operatorRetention) },
      ofMax,
    ],
  ] as const) {
    expect(await policy(flags, env)).toMatchObject(limits);
    expect((await readSettings(flags, env)).warnings?.map(String)).toEqual([
      expect.stringContaining(`${minutes} months as ${minutes * 30}d, and ${minutes} minutes as 0h${age}`),
    ]);
  }
});

test.each(['1h', '0h60m'])('the age %s has one meaning, also if it overrides one that has two', async (maxAge) => {
  const { settings, warnings } = await readSettings({ maxAge }, { BACKUP_RETENTION: '{"maxAge":"60m"}' });
  expect([policyOf(settings).ambiguousMaxAge, warnings]).toEqual([undefined, undefined]);
});

test.each([
  ['18m', '18 months as 540d, and 18 minutes as 0h18m'],
  ['1.5m', '1.5 months as 45d'],
  ['3m15d', '3 months as 90d'],
])('the refusal of %s has the number that was typed', async (maxAge, hint) => {
  await expect(policy({ maxAge })).rejects.toThrow(hint);
});

test('the limits of an operator of another minor version delete nothing', async () => {
  const env = { BACKUP_OPERATOR_RETENTION: '{"0.1":{"maxCount":1}}' };
  expect(await policy({}, env)).toEqual(await policy({}));
});
