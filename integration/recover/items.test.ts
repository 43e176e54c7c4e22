/**
 * What all kinds of item share, shown with policies: the search, the plugin's check of the token, and the moment of the
 * write.
 */
import { truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { Failure } from '../../src/base/failure.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { backUp, ends, helpersFor } from './programs.ts';

const folder = shared(() => Folder.start());
const server = shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' }));
const { read, remove, tokenWith } = helpersFor(server);

const ACL = 'sys/policies/acl/';
const textOf = (comment: string): string => `# ${comment}\npath "a" { capabilities = ["read"] }`;
const put = (path: string, comment: string) => server().write(path, { policy: textOf(comment) });
const commentAt = async (path: string) => (await read(path))?.policy?.toString().split('\n')[0]?.slice(2);

test('ITEM-1: a token sees and recovers only what it may, whether or not a backup has the rest', async () => {
  for (const name of ['mine', 'read-only', 'layoffs']) await put(`${ACL}one/${name}`, `planted ${name}`);
  const { plugin } = await backUp(server(), folder());
  for (const name of ['mine', 'read-only']) await remove(`${ACL}one/${name}`);
  await put(`${ACL}one/layoffs`, 'later');
  const token = await tokenWith('limited', {
    [`${ACL}one/mine*`]: ['read', 'create', 'update'],
    [`${ACL}one/read-only`]: ['read'],
  });

  const some = await plugin(`${ACL}one/`, { token, recursive: true, overwrite: true });
  expect(some).toMatchObject(ends(14, /2 policies not permitted for your token: one\/read-only and 1 more/));
  expect(JSON.stringify(some)).not.toContain('layoffs');
  expect(await commentAt(`${ACL}one/mine`)).toBe('planted mine');
  expect(await commentAt(`${ACL}one/layoffs`)).toBe('later');

  const there = await plugin(`${ACL}one/layoffs`, { token });
  const notThere = await plugin(`${ACL}one/none`, { token });
  expect(there).toMatchObject(ends(14, /your token may not read it/));
  expect(notThere).toEqual({ ...there, output: there.output.replaceAll('layoffs', 'none') });
  expect(await plugin(`${ACL}one/layoffs`, { token, to: `${ACL}one/mine-copy` })).toEqual(there);
});

test('ITEM-2: a policy that changes at the prompt, or right before the write, stays', async () => {
  await put(`${ACL}raced`, 'first');
  const { plugin } = await backUp(server(), folder());
  await put(`${ACL}raced`, 'second');

  const atPrompt = () => put(`${ACL}raced`, 'third').then(() => 'yes');
  expect(await plugin(`${ACL}raced`, { overwrite: true, atPrompt })).toMatchObject(
    ends(2, /was changed in the meantime/),
  );
  expect(await commentAt(`${ACL}raced`)).toBe('third');

  const beforeRequest = (method: string, path: string) =>
    method === 'POST' && path === `${ACL}raced` && put(path, 'fourth');
  expect(await plugin(`${ACL}raced`, { overwrite: true, beforeRequest })).toMatchObject(ends(15, /check-and-set/));
  await remove(`${ACL}raced`);
  expect(await plugin(`${ACL}raced`, { beforeRequest })).toMatchObject(ends(15, /check-and-set/));
  expect(await commentAt(`${ACL}raced`)).toBe('fourth');
});

test('a run that is interrupted says what is left, and the same command writes that', async () => {
  for (const name of ['a', 'b', 'c']) await put(`${ACL}cut/${name}`, name);
  const { plugin } = await backUp(server(), folder());
  for (const name of ['a', 'b', 'c']) await remove(`${ACL}cut/${name}`);
  const beforeRequest = (method: string, path: string): void => {
    if (method === 'POST' && path.endsWith('cut/b')) throw new Failure('interrupted', 'stopped');
  };

  expect(await plugin(`${ACL}cut/`, { recursive: true, beforeRequest })).toMatchObject({
    ...ends(3, /2 policies not written: cut\/b, cut\/c[^]*The same command writes what is left/),
    report: { written: 1, left: 2 },
  });
  expect(await plugin(`${ACL}cut/`, { recursive: true })).toMatchObject({
    exit: 0,
    report: { written: 2, left: 0 },
  });
});

test('a policy is found in an older backup, which a folder names, and a damaged newer one is a doubt', async () => {
  for (const name of ['kept', 'lost']) await put(`${ACL}old/${name}`, name);
  const { executor, bucket } = await backUp(server(), folder());
  await remove(`${ACL}old/lost`);
  const { report } = await executor('backup');

  expect(await executor(`recover ${ACL}old/ --recursive --yes`)).toMatchObject(
    ends(25, /an older backup has 1 more: policies\/acl\/old\/lost[^]*--backup=/),
  );
  expect(await executor(`recover ${ACL}old/lost --yes`)).toMatchObject({ exit: 0 });
  expect(await commentAt(`${ACL}old/lost`)).toBe('lost');

  await remove(`${ACL}old/lost`);
  await truncate(join(bucket, report?.backup?.key ?? ''), 100);
  const refused = await executor(`recover ${ACL}old/lost --yes`);
  expect(refused).toMatchObject(ends(25, /a newer backup is damaged/));
  expect(await read(`${ACL}old/lost`)).toBeUndefined();
  const [, offered = ''] = /^ +backup-executor (recover .*)$/m.exec(refused.output) ?? [];
  expect(await executor(offered)).toMatchObject({ exit: 0 });
  expect(await commentAt(`${ACL}old/lost`)).toBe('lost');
});

test('the policies of a namespace that is gone go nowhere else, unless --to says so', async () => {
  await server().write('sys/namespaces/gone');
  await put(`gone/${ACL}web`, 'of the team');
  const { plugin } = await backUp(server(), folder());
  await remove('sys/namespaces/gone');
  await until('the namespace is gone', async () => (await read('sys/namespaces/gone')) === undefined);

  expect(await plugin(`gone/${ACL}web`, {})).toMatchObject(ends(2, /the namespace is gone/));
  expect(await plugin(`gone/${ACL}web`, { to: 'secret/web' })).toMatchObject(ends(2, /is not a path of the same kind/));
  expect(await read(`${ACL}web`)).toBeUndefined();
  expect(await plugin(`gone/${ACL}web`, { to: `${ACL}web` })).toMatchObject({
    exit: 0,
    report: { to: `${ACL}web` },
  });
  expect(await commentAt(`${ACL}web`)).toBe('of the team');
});

test('a policy that grants access for a time does not come back for longer', async () => {
  const policy = textOf('for a time');
  await server().write(`${ACL}timed/long`, { policy, ttl: '1h', cas_required: true, cas: -1 });
  await server().write(`${ACL}timed/short`, { policy, ttl: '6s' });
  const { expiration } = (await read(`${ACL}timed/long`)) ?? {};
  const { plugin } = await backUp(server(), folder());
  await remove(`${ACL}timed/long`);
  await until('a policy has expired', async () => (await read(`${ACL}timed/short`)) === undefined);

  expect(await plugin(`${ACL}timed/`, { recursive: true })).toMatchObject({
    exit: 0,
    report: { written: 1 },
  });
  const back = await read(`${ACL}timed/long`);
  expect(back).toMatchObject({ policy, cas_required: true });
  expect(Date.parse(String(back?.expiration))).toBe(Date.parse(String(expiration)));
  expect(await read(`${ACL}timed/short`)).toBeUndefined();
});
