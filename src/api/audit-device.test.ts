import { expect, test } from '@jest/globals';
import { type AuditSettings, describeAuditDevice, summarizeAuditDevice } from './audit-device.ts';

const summary = (type: string, options: AuditSettings['options'], more: Partial<AuditSettings> = {}) =>
  summarizeAuditDevice({ path: 'main/', type, description: '', local: false, options, ...more });

test('the credentials of an HTTP device stay out of its summary, which names the variables that it reads', () => {
  const headers = JSON.stringify({ Authorization: ['env://TOKEN'], Key: ['s3cret', 'see env://OTHER'] });
  expect(summary('http', { uri: 'https://user:s3cret@localhost/', headers })).toEqual({
    path: 'main',
    type: 'http',
    digest: expect.stringMatching(/^[0-9a-f]{8}$/),
    variables: ['TOKEN'],
  });
  expect(summary('http', { uri: 'env://URI' }).variables).toEqual(['URI']);
});

test.each([
  ['audit-config', undefined],
  ['audit', true],
  ['', true],
])('a stored device of the table "%s" is from the API: %s', (table, expected) => {
  expect(summary('syslog', null, { table })).toEqual({ ...summary('syslog', {}), isFromApi: expected });
});

test.each<[string, AuditSettings['options'], string]>([
  ['file', { file_path: '/var/log/a.log', path: '/other' }, 'main/ (/var/log/a.log)'],
  ['file', { path: '/a\u001b[2J.log' }, 'main/ (/a?[2J.log)'],
  ['socket', { address: 'localhost:9090' }, 'main/ (localhost:9090)'],
  ['syslog', null, 'main/ (syslog)'],
])('a %s device with %j is shown as %s', (type, options, text) => {
  expect(describeAuditDevice(summary(type, options))).toBe(text);
});
