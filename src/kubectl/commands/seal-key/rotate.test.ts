import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { ApiFixture } from '../../../../simulation/kubernetes/api-fixture.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import type { Words } from '../../../base/words.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { dataOfKeys, formatSealKeyFile } from '../../../seal-keys/key-file.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { ROTATION } from '../../../seal-keys/rotation.ts';
import { readRotationState } from './follow.ts';
import { readSealKeyFile } from './read.ts';
import { requestRotation } from './rotate.ts';

const OLD = Buffer.alloc(32, 1);
const OTHER = Buffer.alloc(32, 2);
const CURRENT = 'bao-unseal-key';
const NEXT = 'bao-unseal-key-next';

type Data = Secret['data'];

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'rotate-'))));
afterEach(() => rmSync(folder, { recursive: true }));

/** The objects of a cluster `bao`. Its operator ends a requested rotation when the plugin first reads its progress. */
class Session extends ApiFixture {
  readonly file = join(folder, 'new.yaml');
  readonly writes: string[] = [];
  readonly lines: string[] = [];
  spec = {};
  /** The request of another command, which is created just before this one's. */
  rival: ((own: Data) => Data) | undefined;
  status: object = { initialized: true };
  /**
   * How the operator ends; `deleted` if a user cancels the request. `gone` and `replaced` happen to the Secret of the
   * key.
   */
  end: 'Completed' | 'Failed' | 'deleted' | 'gone' | 'replaced' = 'Completed';

  constructor() {
    super();
    this.putSecret(CURRENT, dataOfKeys({ key: OLD }));
    const create = this.client.create.bind(this.client);
    this.client.create = (kind, secret) => {
      if (this.rival) this.putSecret(NEXT, this.rival((secret as Secret).data));
      return create(kind, secret);
    };
    this.beforeRequest = ({ verb, kind }) => {
      if (verb === 'get' && kind === OpenBaoClusters.kind) this.#reconcile();
    };
    this.afterWrite = ({ kind }) => this.writes.push(kind === Secret.kind ? 'request' : 'notify');
  }

  putSecret(name: string, data: Data, metadata: object = {}): void {
    this.put(Secret, { metadata: { name, ...metadata }, data });
  }

  /** @param options `file: undefined` leaves the flag out */
  rotate(options: { readonly file?: undefined; readonly ask?: () => Promise<void> } = {}) {
    const cluster = this.put(OpenBaoClusters, {
      metadata: { name: 'bao' },
      spec: this.spec,
      status: this.status,
    });
    const progress = {
      log: (line: Words) => void this.lines.push(String(line)),
      signal: new AbortController().signal,
    };
    return requestRotation({ client: this.client, typed: [] }, cluster, {
      file: this.file,
      ask: () => Promise.resolve(),
      ...progress,
      ...options,
    });
  }

  #reconcile(): void {
    const { data = {} } = this.get(Secret, NEXT) ?? {};
    const to = digestOf(Buffer.from(data.key ?? '', 'base64'));
    const time = '2026-12-18T10:00:00Z';
    const rotation = {
      phase: this.end,
      from: digestOf(OLD),
      to,
      started: time,
      since: time,
      message: 'the result',
    };
    const annotations = { [ROTATION]: JSON.stringify(rotation) };
    if (this.get(Secret, NEXT) && this.end !== 'deleted') this.putSecret(CURRENT, data, { annotations });
    this.delete(Secret, NEXT);
    if (this.end === 'gone') this.delete(Secret, CURRENT);
    if (this.end === 'replaced') this.putSecret(CURRENT, data);
  }
}

test('ROTATE-5: the operator gets the new key only after the file is written and the user has confirmed', async () => {
  const session = new Session();
  const ask = () => {
    expect([existsSync(session.file), session.writes]).toEqual([true, []]);
    return Promise.resolve();
  };
  const result = await session.rotate({ ask });
  const { name, keys } = readSealKeyFile(session.file);
  expect([name, keys[`retired-${digestOf(OLD)}`], statSync(session.file).mode & 0o777]).toEqual([
    'bao-unseal-key',
    OLD,
    0o600,
  ]);
  expect(session.get(Secret, CURRENT)?.data).toEqual(dataOfKeys(keys));
  expect(result).toEqual({ from: digestOf(OLD), to: digestOf(keys.key), unneeded: [] });
  expect(session.lines.join()).not.toContain(keys.key.toString('base64'));
});

test('after a terminal was closed at the question, the same command uses the saved key', async () => {
  const session = new Session();
  await expect(session.rotate({ ask: () => Promise.reject(new Error('closed')) })).rejects.toThrow('closed');
  expect(session.writes).toEqual([]);
  const saved = readFileSync(session.file);
  expect((await session.rotate()).to).toBe(digestOf(readSealKeyFile(session.file).keys.key));
  expect(readFileSync(session.file)).toEqual(saved);
  await expect(session.rotate()).rejects.toThrow(/exists, and has the current key/);
});

test.each([NEXT, 'bao-unseal-key'])('requests nothing if %s gets another key during the question', async (name) => {
  const session = new Session();
  const data = dataOfKeys({ key: OTHER, [`retired-${digestOf(OLD)}`]: OLD });
  const ask = () => Promise.resolve().then(() => session.putSecret(name, data));
  await expect(session.rotate({ ask })).rejects.toThrow(/the key of .*new\.yaml is not used/);
  expect(session.writes).toEqual([]);
});

test.each(['its file', 'no file', 'another file'])(
  'with %s it follows a rotation that is under way, and starts no second',
  async (which) => {
    const session = new Session();
    const keys = { key: OTHER, [`retired-${digestOf(OLD)}`]: OLD };
    session.putSecret(NEXT, dataOfKeys(keys));
    if (which === 'its file') writeFileSync(session.file, formatSealKeyFile('bao-unseal-key', keys));
    const result = session.rotate(which === 'no file' ? { file: undefined } : {});
    if (which === 'another file') await expect(result).rejects.toThrow('was not written');
    else expect((await result).to).toBe(digestOf(OTHER));
    expect([session.writes, existsSync(session.file)]).toEqual([['notify'], which === 'its file']);
  },
);

test('on a paused cluster it warns before it asks, and names the command that resumes', async () => {
  const session = new Session();
  session.spec = { paused: true };
  const ask = () => Promise.resolve(void session.lines.push('question'));
  await session.rotate({ ask });
  const before = session.lines.slice(0, session.lines.indexOf('question'));
  expect(before.join('\n')).toMatch(
    /^warning: spec.paused .* kubectl patch openbaocluster bao --type=merge --patch='{"spec":{"paused":false}}'$/m,
  );
  expect(session.lines.join()).not.toContain('The operator continues');
});

test.each([
  ['Settling', OLD, digestOf(OLD)],
  ['Completed', OLD, undefined],
  ['Pending', OTHER, undefined],
])(
  'a rotation that only the status shows, in %s, is under way if it has not ended and its key is current',
  async (phase, key, underWay) => {
    const status = { sealKeyRotation: { phase, to: digestOf(key) } };
    const cluster = {
      metadata: { name: 'bao', namespace: 'team' },
      spec: {},
      status,
    } as Stored<OpenBaoCluster>;
    const state = await readRotationState(new Session(), cluster, new AbortController().signal);
    expect(state.underWay).toBe(underWay);
  },
);

test('a second rotation keeps all earlier keys, and names those that no backup needs', async () => {
  const session = new Session();
  session.putSecret(CURRENT, dataOfKeys({ key: OLD, previous: OTHER }));
  session.status = { initialized: true, backup: { sealKeys: [{ id: digestOf(OLD) }] } };
  expect((await session.rotate()).unneeded).toEqual([digestOf(OTHER)]);
  expect(readSealKeyFile(session.file).keys).toMatchObject({
    [`retired-${digestOf(OLD)}`]: OLD,
    [`retired-${digestOf(OTHER)}`]: OTHER,
  });
});

test.each<[string, (session: Session) => unknown, string]>([
  ['another seal', (session) => (session.spec = { unseal: { type: 'transit' } }), 'in the seal transit'],
  [
    'external servers',
    (session) => (session.spec = { external: { addresses: ['https://localhost:8200'] } }),
    'external servers',
  ],
  [
    'keys in the spec',
    (session) => (session.spec = { unseal: { config: { previous_key: 'a' } } }),
    'spec.unseal.config.previous_key',
  ],
  ['a cluster without data', (session) => (session.status = {}), 'no data yet'],
  ['a missing Secret', (session) => session.delete(Secret, CURRENT), 'does not have the key'],
  [
    'a wrong key',
    (session) => (session.status = { initialized: true, unusableSecrets: [{ field: 'spec.unseal' }] }),
    'does not have the key',
  ],
  [
    'a file with other keys',
    ({ file }) => writeFileSync(file, formatSealKeyFile('other', { key: OTHER })),
    'has other keys',
  ],
  ['an empty file', ({ file }) => writeFileSync(file, ''), 'exists, and is empty'],
  ['a device', ({ file }) => symlinkSync('/dev/null', file), 'exists, and is not a regular file'],
  ['any other file', ({ file }) => writeFileSync(file, 'notes'), 'neither the manifest'],
])('it refuses %s, and writes nothing', async (_what, cause, message) => {
  const session = new Session();
  cause(session);
  const content = () => existsSync(session.file) && readFileSync(session.file, 'utf8');
  const before = content();
  await expect(session.rotate()).rejects.toThrow(message);
  expect([session.writes, content()]).toEqual([[], before]);
});

test('it needs --file to start a rotation', async () => {
  await expect(new Session().rotate({ file: undefined })).rejects.toThrow('--file: is needed');
});

test('for a Secret that another tool manages, it only writes the file', async () => {
  const session = new Session();
  const metadata = { ownerReferences: [{ kind: 'ExternalSecret', name: 'key' }] };
  session.putSecret(CURRENT, dataOfKeys({ key: OLD }), metadata);
  await expect(session.rotate()).rejects.toThrow('managed by ExternalSecret key');
  expect([session.writes, existsSync(session.file)]).toEqual([[], true]);
});

test.each([
  ['Failed', 'rehearsal-failed'],
  ['deleted', 'interrupted'],
] as const)('a rotation that ends as %s is an error', async (end, code) => {
  const session = new Session();
  session.end = end;
  await expect(session.rotate()).rejects.toMatchObject({ code });
});

test.each([
  ['gone', 'the data may already need the key'],
  ['replaced', 'has the new key'],
] as const)('a rotation whose Secret is %s is not reported as cancelled', async (end, message) => {
  const session = new Session();
  session.end = end;
  await expect(session.rotate()).rejects.toThrow(message);
});

test('of two requests at the same moment, the loser learns that its file is useless', async () => {
  const session = new Session();
  session.rival = () => dataOfKeys({ key: OTHER });
  await expect(session.rotate()).rejects.toThrow(`the key of ${session.file} is not used`);
});

test('a request for the same key at the same moment is followed', async () => {
  const session = new Session();
  session.rival = (own) => own;
  const { to } = await session.rotate();
  expect(to).toBe(digestOf(readSealKeyFile(session.file).keys.key));
});

test.each([
  [OLD, [expect.stringContaining('all earlier keys')]],
  [OTHER, [expect.stringContaining(`warning: backups also need the key ${digestOf(OTHER)}`)]],
])('the file is called complete only if it opens all backups (%#)', async (key, expected) => {
  const session = new Session();
  session.status = { initialized: true, backup: { sealKeys: [{ id: digestOf(key) }] } };
  await session.rotate();
  expect(session.lines.filter((line) => /all earlier|warning/.test(line))).toEqual(expected);
});
