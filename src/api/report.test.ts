import { expect, test } from '@jest/globals';
import { isTruncatedReport, readReport } from './report.ts';

const DIGEST = 'ab'.repeat(32);

/** The backup in the reports below. */
const BACKUP =
  '"key":"team/bao/20261218T030000.000Z-scheduled-0a1b2c3d.snap","kind":"scheduled","bytes":20481,' +
  `"sha256":"${DIGEST}","started":"2026-12-18T03:00:00.000Z","finished":"2026-12-18T03:00:02.500Z",` +
  '"leaderSeconds":0.4,"provenBy":"crc32 of the whole object, checked by the store"';

const STORED = {
  backup:
    `{"version":1,"command":"backup","ok":true,"backup":{${BACKUP},"raftIndex":812,"parts":1,` +
    '"clusterId":"0a1b2c3d-0000-0000-0000-000000000000","openbaoVersion":"2.4.0","sealKeyId":"1f2e3d4c"},' +
    '"inventory":{"count":1,"bytes":20481,"newest":"a.snap","oldest":"a.snap"},' +
    `"recent":[{${BACKUP}}],"retention":{"deleted":0,"adopted":0,"swept":0},"notes":[]}`,
  failure:
    '{"version":1,"command":"backup","ok":false,"failure":{"code":"store-login","exitCode":21,' +
    '"message":"s3://backups: the store does not know this accessKeyId","hint":"Check it."}}',
  verified:
    '{"version":1,"command":"verify","ok":true,"verified":{"key":"a.snap","bytes":20481,' +
    `"sha256":"${DIGEST}","raftIndex":812,"sealKeyId":"1f2e3d4c"}}`,
  restored:
    '{"version":1,"command":"restore","ok":true,"restored":{"key":"a.snap","raftIndex":812,' +
    '"clusterId":"0a1b2c3d-0000-0000-0000-000000000000","servers":3,"proven":true}}',
};

test('the reports of a backup, a failure, a verification and a restore are read', () => {
  const backup = { ...(JSON.parse(`{${BACKUP}}`) as object) };
  const made = readReport(STORED.backup);
  expect(made).toMatchObject({ inventory: { count: 1, bytes: 20_481 }, recent: [backup] });
  expect(made?.backup).toMatchObject({ ...backup, sealKeyId: '1f2e3d4c', openbaoVersion: '2.4.0' });
  expect(readReport(STORED.failure)?.failure).toMatchObject({ code: 'store-login', hint: 'Check it.' });
  expect(readReport(STORED.verified)?.verified).toEqual({
    key: 'a.snap',
    bytes: 20_481,
    raftIndex: 812,
    sealKeyId: '1f2e3d4c',
  });
  expect(readReport(STORED.restored)?.restored).toEqual({ key: 'a.snap', proven: true });
});

test('an invalid part does not invalidate the rest', () => {
  const report = readReport(STORED.backup.replace('"count":1', '"count":"many"'));
  expect(report?.inventory).toBeUndefined();
  expect(report?.backup?.bytes).toBe(20_481);
});

test.each(['', 'no such file\n', '"text"', '[]'])('%j is no report', (text) => {
  expect(readReport(text)).toBeUndefined();
  expect(isTruncatedReport(text)).toBe(false);
});

test.each(Object.entries(STORED))('a %s report that the kubelet has cut is noticed at any length', (_name, text) => {
  const tails = Array.from({ length: text.length - 1 }, (_, at) => text.slice(at + 1));
  expect(tails.filter((tail) => !isTruncatedReport(tail) || readReport(tail) !== undefined)).toEqual([]);
  expect(isTruncatedReport(text.slice(0, 50))).toBe(true);
  expect(isTruncatedReport(text)).toBe(false);
});

test('a log that ends with a line of JSON is no cut report', () => {
  expect(isTruncatedReport('starting\n{"level":"error"}\n')).toBe(false);
});
