import { describe, expect, test } from '@jest/globals';
import type { AuditDevice } from '../api/audit-device.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { auditDevicesOf } from '../api/configured-audit.ts';
import { auditMisfits, servedAuditDevices, setUpOfSpec } from './audit-fit.ts';
import { describeBackupMisfits } from './describe-audit-misfit.ts';

const device = (path: string, type: string, options: object = {}) => ({ type, path, options });
const inFile = (path: string, file: string) => device(path, 'file', { file_path: file });
const specOf = (audit: readonly object[], more: object = {}) =>
  ({ configuration: { audit }, ...more }) as unknown as ClusterSpec;
const stored = (...audit: object[]): AuditDevice[] => auditDevicesOf(specOf(audit));
const fromApi = (...audit: object[]): AuditDevice[] => stored(...audit).map((one) => ({ ...one, isFromApi: true }));

const FILE = inFile('file', '/openbao/audit/audit.log');
const STDOUT = inFile('stdout', 'stdout');
const SYSLOG = device('syslog', 'syslog');
const HTTP = device('http', 'http', { uri: 'env://URI' });
const VOLUME = { auditStorage: { size: '1Gi' } };

/** The misfits in a cluster whose leader has served with the spec `before`. */
function misfitsOf(devices: readonly AuditDevice[], spec: ClusterSpec, before = specOf([])) {
  return auditMisfits(devices, setUpOfSpec(spec, { fields: {}, auditDevices: servedAuditDevices(before) }));
}

describe('members can lead with', () => {
  test.each<[string, AuditDevice[], ClusterSpec]>([
    ['no stored device', [], specOf([FILE], VOLUME)],
    ['the devices of the spec', stored(FILE), specOf([FILE], VOLUME)],
    ['a removed device whose volume is still there', stored(FILE), specOf([STDOUT], VOLUME)],
    ['a removed device without its volume, beside one that opens', stored(FILE, STDOUT), specOf([])],
    ['a socket, which connects only to write', stored(device('s', 'socket', { address: 'a:1' })), specOf([])],
    ['a syslog whose socket is mounted', stored(SYSLOG), specOf([], { volumeMounts: [{ mountPath: '/dev/log' }] })],
    ['an HTTP device whose variable is set', stored(HTTP), specOf([], { env: [{ name: 'URI' }] })],
    ['a lost device from the API, beside a configured one', [...fromApi(FILE), ...stored(STDOUT)], specOf([STDOUT])],
  ])('%s', (_what, devices, spec) => {
    expect(misfitsOf(devices, spec)).toEqual([]);
  });

  test.each(['stdout', 'discard', '/dev/stdout', '/proc/1/fd/1'])('%s, which needs no volume', (file) => {
    expect(misfitsOf(stored(inFile('main', file)), specOf([]))).toEqual([]);
  });

  test('a device that has worked although the spec shows no volume for it', () => {
    expect(misfitsOf(stored(FILE), specOf([FILE]), specOf([FILE]))).toEqual([]);
    expect(misfitsOf([], specOf([FILE]), specOf([FILE]))).toEqual([]);
  });
});

describe('no member can lead with', () => {
  test.each<[string, AuditDevice[], ClusterSpec, string]>([
    ['a file without its volume', stored(FILE), specOf([STDOUT]), 'NoVolume file'],
    ['a configured file without its volume', stored(FILE, STDOUT), specOf([FILE, STDOUT]), 'NoVolume file'],
    ['a new file without a volume', [], specOf([FILE]), 'NewWithoutVolume file'],
    ['other settings under one name', stored(STDOUT), specOf([inFile('stdout', 'discard')]), 'OtherSettings stdout'],
    ['the name of a device from the API', fromApi(STDOUT), specOf([STDOUT]), 'EnabledByApi stdout'],
    ['a name below another', stored(STDOUT), specOf([inFile('stdout/2', 'stdout')]), 'NestedName stdout'],
    ['syslog alone', fromApi(SYSLOG), specOf([STDOUT]), 'NoSyslog syslog'],
    ['syslog and a file, of which the file is named', stored(SYSLOG, FILE), specOf([]), 'NoVolume file'],
    ['an HTTP device without its variable', stored(HTTP), specOf([]), 'NoVariable http'],
    [
      'a lost device from the API, once the other is removed',
      [...fromApi(FILE), ...stored(STDOUT)],
      specOf([]),
      'NoVolume file',
    ],
  ])('%s', (_what, devices, spec, expected) => {
    expect(misfitsOf(devices, spec).map(({ reason, device: { path } }) => `${reason} ${path}`)).toEqual([expected]);
  });

  test('the stored devices, if a change removes an HTTP device together with its variable', () => {
    const before = specOf([HTTP], { env: [{ name: 'URI' }] });
    expect(misfitsOf(servedAuditDevices(before), specOf([]), before)).toMatchObject([{ variable: 'URI' }]);
  });
});

test.each([
  ['/openbao/audit/audit.log', true],
  ['/openbao/data/audit.log', true],
  ['/openbao/audit-2/audit.log', false],
  ['/openbao/audit/../audit.log', false],
  ['/openbao/audit/keys/audit.log', false],
])('whether members can write %s: %s', (file, expected) => {
  const volumeMounts = [{ mountPath: '/openbao/audit/' }, { mountPath: '/openbao/audit/keys', readOnly: true }];
  expect(misfitsOf(stored(inFile('main', file)), specOf([], { volumeMounts })).length === 0).toBe(expected);
});

test('the message for a backup names every device, its file, and the fields to change', () => {
  const misfits = misfitsOf(fromApi(inFile('file', '/var/log/vault/audit.log')), specOf([FILE], VOLUME));
  expect(describeBackupMisfits(misfits)).toBe(
    'no member could lead with this backup: its audit device "file" was enabled through the API, ' +
      'and spec.configuration.audit has one ' +
      'with that name; its audit device "file" writes to /var/log/vault/audit.log, which is on no writable volume. ' +
      'Give the device "file" ' +
      'in spec.configuration.audit a new name, such as "file-2". ' +
      'Mount a writable volume at /var/log/vault with spec.volumes and spec.volumeMounts',
  );
});
