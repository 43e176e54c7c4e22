import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, expect, test } from '@jest/globals';
import { tarBlock, tarFile } from '../../archive/tar-header.ts';
import { consulSnapshot } from '../../archive/testing/consul.ts';
import { noise, pack, snapshotFiles } from '../../archive/testing/generate.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { ReplayServer } from '../../openbao/testing/replay-server.ts';
import { execute } from '../testing/command-line.ts';

const folder = mkdtempSync(join(tmpdir(), 'foreign-'));
afterAll(() => rmSync(folder, { recursive: true }));

const SNAPSHOT = readFileSync(join(import.meta.dirname, '../../archive/testing/openbao-2.4.0.tar.gz'));
const KEY = noise(256).toString('base64', 128, 161);
const path = join(folder, 'any.snap');

/** An archive of files, and of folders where the content is undefined. */
function tar(files: Readonly<Record<string, Buffer | string | undefined>>): Buffer {
  const blocks = Object.entries(files).flatMap(([name, content]) =>
    content === undefined ? tarBlock(name, 0, '5') : tarFile(name, Buffer.from(content)),
  );
  return Buffer.concat([...blocks, Buffer.alloc(1_024)]);
}

const beginning = (hex: string): Buffer => Buffer.concat([Buffer.from(hex, 'hex'), noise(5_000)]);
const BOLT = beginning('00000000000000000400000000000000edda0ced02000000');
const HEADERS = 'HTTP/1.1 200 OK\r\nContent-Type: application/gzip\r\n\r\n';
const behind = (text: string): Buffer => Buffer.concat([Buffer.from(text), SNAPSHOT]);
const inUtf16 = (text: string): Buffer => Buffer.from(`\uFEFF${text}`, 'utf16le');

async function verify(content: Buffer | string): Promise<string> {
  writeFileSync(path, content);
  const { code, stderr } = await execute(['verify', path]);
  expect(code).toBe(17);
  return stderr;
}

test.each<[string, Buffer | string, RegExp]>([
  ['a snapshot of Consul', consulSnapshot(), /of Consul.*\n.*may be a good backup.*Restore it into a new Consul/],
  ['one that was gzipped again', gzipSync(consulSnapshot()), /a snapshot of Consul/],
  ['one that was unpacked', gunzipSync(consulSnapshot()), /a snapshot of Consul/],
  ['a Raft snapshot with other data', consulSnapshot('\x80'), /of another program/],
  ['an export of Consul', '[\n\t{\n\t\t"key": "vault/core/keyring",\n\t\t"flags": 0,', /Import it into a new Consul/],
  ['a dump of PostgreSQL', gzipSync('--\n-- PostgreSQL database dump\n--\n'), /dump of PostgreSQL/],
  ['a snapshot in a tar.gz', gzipSync(tar({ 'bao.snap': SNAPSHOT })), /such as "bao.snap".*\n.*tar -xf FILE/],
  ['one in a plain tar', tar({ 'bao.snap': SNAPSHOT }), /such as "bao.snap"/],
  [
    'one in a folder, after files with the names of its own',
    gzipSync(tar({ 'a/': undefined, 'a/._x': '', 'a/SHA256SUMS': '', 'a/meta.json': '', 'a/x': SNAPSHOT })),
    /such as "a\/x"/,
  ],
  ['a data folder', gzipSync(tar({ 'data/': undefined, 'data/vault.db': BOLT })), /copy of a server's data/],
  ['vault.db', BOLT, /Bolt database.*\n.*Keep it/],
  ['vault.db.gz', gzipSync(BOLT), /Bolt database/],
  ['a snapshot in three layers of gzip', gzipSync(gzipSync(SNAPSHOT)), /gunzip </],
  ['zstd', zstdCompressSync(SNAPSHOT), /zstd -d/],
  ['Base64', SNAPSHOT.toString('base64'), /base64 -d/],
  ['one behind HTTP headers', behind(HEADERS), /behind HTTP headers.*\n.*tail -c \+52 FILE > NEW/],
  ['one behind a line', behind('Größe: 9\n'), /behind 11 bytes of text.*\n.*tail -c \+12 FILE > NEW/],
  ['one behind a line, in gzip', gzipSync(behind(HEADERS)), /behind HTTP headers.*\n.*gunzip < FILE > NEW/],
  ['one from PowerShell', inUtf16(SNAPSHOT.toString('latin1')), /UTF-16.*PowerShell.*\n.*cannot be repaired/],
  ['one that was decoded as UTF-8 first', inUtf16(SNAPSHOT.toString()), /UTF-16.*PowerShell.*\n.*cannot be repaired/],
  ['one that was saved as UTF-8', SNAPSHOT.toString(), /UTF-8.*PowerShell.*\n.*cannot be repaired/],
  ['Base64 from PowerShell', inUtf16(SNAPSHOT.toString('base64')), /UTF-16.*PowerShell.*\n.*Base64/],
  ['zip', beginning('504b0304'), /unzip FILE/],
  ['7z', beginning('377abcaf271c'), /7-Zip/],
  ['xz', beginning('fd377a585a00'), /xz -d/],
  ['bzip2', beginning('425a6839'), /bzip2 -d/],
  ['age', 'age-encryption.org/v1\n-> X25519 ', /age -d/],
  ['GnuPG with a passphrase', beginning('8c0d0409'), /gpg -d/],
  ['GnuPG with a public key', beginning('85018c03'), /gpg -d/],
  ['OpenSSL', beginning('53616c7465645f5f'), /Decrypt it with OpenSSL/],
  ['a manifest', JSON.stringify(aManifest({ key: 'a' }), undefined, 2), /the manifest of a backup/],
])('%s is named for what it is', async (_what, content, named) => {
  const printed = await verify(content);
  expect(printed).toMatch(named);
  expect(printed).not.toMatch(/damaged|seal of the server|COPYFILE/);
});

test.each([`Unseal Key 1: ${KEY}\n`, `{\n  "unseal_keys_b64": [\n    "${KEY}"`, `${KEY}\n`, `s.${KEY}`])(
  'a file with a key is not quoted: %#',
  async (text) => {
    const printed = await verify(text);
    expect(printed).toContain('seems to have keys or a token');
    expect(printed).not.toContain(KEY.slice(0, 8));
  },
);

test('a snapshot of OpenBao with a fault keeps its own cause', async () => {
  const files = snapshotFiles({ stateBytes: 300 });
  expect(await verify(Buffer.concat([...pack(files.slice(0, 3), 6)]))).toContain('the seal of the server failed');
  const inFolder = Object.fromEntries(files.map(({ name, content }) => [`./${name}`, content]));
  expect(await verify(gzipSync(tar({ './': undefined, ...inFolder })))).toContain('COPYFILE_DISABLE');
  expect(await verify(gunzipSync(SNAPSHOT))).toContain('was unpacked');
  expect(await verify('<html>Sign in</html>')).toContain('a login page');
});

test('each command names a foreign file before it needs a key or a server, in a bucket too', async () => {
  const requests: string[] = [];
  await using server = await ReplayServer.start((_method, asked) => (requests.push(asked), {}));
  writeFileSync(path, consulSnapshot());
  const store = ['--provider=file', `--bucket=${folder}`, '--cluster=bao'];
  for (const args of [
    ['rehearse', path, '--server-binary=/none/bao'],
    ['browse', `--backup=${path}`],
    ['recover', 'secret/db', `--backup=${path}`],
    ['compare', path, path],
    ['restore', path, '--force', `--address=${server.address}`],
    ['restore', 'any.snap', '--force', `--address=${server.address}`, ...store],
  ]) {
    const { code, stderr } = await execute(args, { env: { BAO_TOKEN: 's.token' } });
    expect([args, code, stderr]).toEqual([args, 17, expect.stringContaining('any.snap: is a snapshot of Consul')]);
  }
  expect(requests).toEqual([]);
});
