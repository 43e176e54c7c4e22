import { describe, expect, test } from '@jest/globals';
import { readReport, type ReportedResult } from '../../api/report.ts';
import { OWN_VERSION } from '../../api/same-version.ts';
import { Failure } from '../../base/failure.ts';
import { fitReport, MAX_REPORT, reportOf } from './report.ts';

describe('fitReport', () => {
  test('leaves a short report as it is, with the failure before the rest', () => {
    const failure = new Failure('no-leader', 'no leader', { hint: 'Wait.' });
    const text = fitReport(reportOf('backup', { data: { notes: ['a'] }, text: '' }, failure));
    expect(text).toBe(
      `{"version":1,"command":"backup","ok":false,"executorVersion":"${OWN_VERSION}",` +
        '"failure":{"code":"no-leader","exitCode":12,' +
        '"message":"no leader","hint":"Wait."},"notes":["a"]}',
    );
  });

  test('drops fields for people until it fits a termination message, and sets cut', () => {
    const data = {
      verified: { key: 'k' },
      notes: Array.from({ length: 500 }, (_none, index) => `note ${index}`),
    };
    const text = fitReport(reportOf('backup', { data, text: '' }, undefined));
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(MAX_REPORT);
    expect(JSON.parse(text)).toEqual({
      version: 1,
      command: 'backup',
      ok: true,
      executorVersion: OWN_VERSION,
      verified: { key: 'k' },
      cut: true,
    });
  });

  test('truncates the message of a failure that would fill it alone', () => {
    const failure = new Failure('store-failed', 'ä'.repeat(9_000));
    const text = fitReport(reportOf('backup', { data: { notes: ['a'] }, text: '' }, failure));
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(MAX_REPORT);
    expect(JSON.parse(text)).toMatchObject({ ok: false, failure: { code: 'store-failed' } });
  });
});

describe('a report that is too long', () => {
  /** The reports of a backup and of a rehearsal, with everything that a condition depends on. */
  function reports(name: string, text: string): ReportedResult[] {
    const key = `clusters/${name}/${name}/20261218T030000.123Z-scheduled-1a2b3c4d.snap`;
    const time = '2026-12-18T03:00:00.123Z';
    const older = {
      key,
      kind: 'scheduled',
      bytes: 123_456_789,
      sha256: 'a'.repeat(64),
      started: time,
      finished: time,
      provenBy: 'crc32 of the whole object, checked by the store',
    };
    const source = { role: 'standby', address: `https://${name}-1.${name}-internal.${name}.svc:8200` };
    const made = {
      ...older,
      source,
      origin: 'o'.repeat(36),
      sealKeyId: '1215f4fd',
      rootSealKeyId: '3d137fef',
    };
    const predecessor = { count: 8, newest: key, finished: time };
    const inventory = { count: 30, bytes: 1e10, newest: key, oldest: key, unusable: key, predecessor };
    const held = { reason: 'EntriesLost' as const, message: text, key, lastGood: key };
    const rehearsal = { key, made: time, finished: time, level: 4, seconds: 9, why: text } as const;
    return [
      { backup: made, held, inventory, recent: [made, older, older, older, older], notes: [text] },
      {
        rehearsal: { ...rehearsal, damaged: Array<string>(50).fill(key), notTried: [text, text] },
        inventory,
      },
    ];
  }
  const factsOf = ({ backup, inventory, held, rehearsal }: ReportedResult): unknown[] => [
    backup,
    inventory,
    held?.lastGood,
    rehearsal?.damaged?.[0],
  ];
  const fit = (data: ReportedResult, failure?: Failure): string =>
    fitReport(reportOf('backup', { data, text: '' }, failure));

  test('loses older entries of recent, details that it has twice, and nothing else', () => {
    const data: ReportedResult = { ...reports('production', 'a note')[0], held: undefined };
    const { recent = [], ...rest } = readReport(fit(data)) ?? {};
    expect({ held: undefined, ...rest, recent: data.recent }).toMatchObject(data);
    expect(recent).toEqual([{ ...data.backup, source: undefined }, ...(data.recent ?? []).slice(1, recent.length)]);
    expect(recent.length).toBeGreaterThan(1);
    expect(recent.length).toBeLessThan(5);
  });

  test.each(['a', 'ä', '鍵', '🔑', '\u0001', '"'])(
    'keeps what conditions depend on beside long texts of %j',
    (letter) => {
      const text = letter.repeat(3_000);
      for (const data of [1, 18, 45].flatMap((length) => reports('n'.repeat(length), text))) {
        const json = fit(data, new Failure('retention-failed', text, { hint: text }));
        expect(Buffer.byteLength(json)).toBeLessThanOrEqual(2_400);
        const report = readReport(json) ?? {};
        expect(report.failure).toMatchObject({ code: 'retention-failed', exitCode: 30 });
        expect(report.failure?.message.replaceAll(letter, '')).toBe('…');
        expect(factsOf(report)).toEqual(factsOf(data));
      }
    },
  );

  test('fits a pod with six containers in the worst case, with names of up to 30 characters', () => {
    const text = '🔑'.repeat(3_000);
    for (const data of reports('n'.repeat(30), text)) {
      const json = fit(data, new Failure('retention-failed', text, { hint: text }));
      expect(Buffer.byteLength(json)).toBeLessThanOrEqual(12_288 / 6);
      const report = readReport(json) ?? {};
      expect([report.cut, ...factsOf(report)]).toEqual([true, ...factsOf(data)]);
    }
  });

  test('fits with keys of any length', () => {
    for (const data of reports('n'.repeat(500), 'text')) {
      const json = fit(data, new Failure('store-failed', 'no'));
      expect(Buffer.byteLength(json)).toBeLessThanOrEqual(2_400);
      expect(readReport(json)?.failure?.code).toBe('store-failed');
    }
  });
});

test('a termination message keeps the count and the digest of any number of differences, and the first ones', () => {
  const many = (text: string) => Array.from({ length: 500 }, (_none, at) => `${at} ${text.repeat(400)}`);
  const differences = many('ü').map((subject) => ({
    kind: 'AccessGained' as const,
    subject,
    after: subject,
    policies: [subject],
    who: many('e'),
  }));
  const known = { key: 'k'.repeat(200), from: 'old', to: 'new', count: 500, digest: 'ab' };
  const data = { upgradeRehearsal: { ...known, differences, leftOut: many('l') } };
  const text = fitReport(reportOf('rehearse', { data, text: '' }, new Failure('answers-differ', 'they differ')));
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(MAX_REPORT);
  expect(readReport(text)?.upgradeRehearsal).toMatchObject({
    ...known,
    differences: [{ subject: expect.stringMatching(/^0 ü/) }],
  });
});
