import { expect, test } from '@jest/globals';
import { auditDevicesOf } from './configured-audit.ts';

const devicesOf = (audit: unknown) => auditDevicesOf({ configuration: { audit } });
const options = { file_path: '/tmp/audit.log', log_raw: 'false' };
const USUAL = [{ file: { main: { options } } }];

test.each<[string, unknown]>([
  ['without a list', USUAL[0]],
  ['with lists everywhere', [{ file: [{ main: [{ options: [options] }] }] }]],
  ['with type and path as fields', [{ type: 'file', path: 'main/', options }]],
  ['with defaults', [{ file: { main: { description: '', local: false, options } } }]],
  ['in another order', [{ file: { main: { options: { log_raw: false, file_path: '/tmp/audit.log' } } } }]],
])('a device is the same when it is written %s', (_how, audit) => {
  expect(devicesOf(audit)).toEqual(devicesOf(USUAL));
});

test.each<[string, unknown]>([
  ['description', [{ file: { main: { description: 'new', options } } }]],
  ['type', [{ socket: { main: { options } } }]],
  ['option', [{ file: { main: { options: { file_path: '/tmp/audit.log' } } } }]],
])('another %s changes its digest', (_what, audit) => {
  expect(devicesOf(audit)[0]?.digest).not.toBe(devicesOf(USUAL)[0]?.digest);
});

test.each([null, 'file', [1], [{ file: 'main' }]])('%j has no device', (audit) => {
  expect(devicesOf(audit)).toEqual([]);
});
