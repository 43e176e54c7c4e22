import { expect, test } from '@jest/globals';
import { readReport } from '../../api/report.ts';
import { describeCheck } from './check.ts';

test('doctor shows what was not checked as skipped', () => {
  const login = { side: 'server', check: 'login', what: 'OpenBao: login', ok: true, optional: false, says: 'works' };
  const findings = [
    login,
    { ...login, check: 'snapshot', what: 'OpenBao: snapshot', checked: false, says: 'not checked' },
  ];
  const report = readReport(JSON.stringify({ version: 1, command: 'check', ok: true, findings }));
  expect(
    describeCheck({ ...report })
      .slice(0, 2)
      .map(String),
  ).toEqual(['ok      OpenBao: login: works', 'skipped OpenBao: snapshot: not checked']);
});
