import { expect, test } from '@jest/globals';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import type { Permissions } from '../live/permissions.ts';
import type { LiveServer } from '../live/server.ts';
import { planEngine } from './engine.ts';

const FOLDER = { namespace: '', mount: 'kv/', name: 'app', engine: 1, mountId: 'own' } as RecoveredFolder;
const kv = (uuid: string, version: string): object => ({ type: 'kv', uuid, options: { version } });

test.each([
  ['was moved', { 'new/': kv('own', '1') }, 'bao secrets move new/ kv/', 'new/app/'],
  ['was replaced by version 2', { 'kv/': kv('other', '2') }, 'bao secrets move kv/ NEW-PATH', 'kv/app/'],
  ['was upgraded', { 'kv/': kv('own', '2') }, undefined, 'kv/app/'],
  ['was upgraded and moved', { 'new/': kv('own', '2') }, undefined, 'new/app/'],
  ['was moved for another', { 'new/': kv('own', '1'), 'kv/': kv('other', '1') }, undefined, 'new/app/'],
])('RECOVER-2: a move is advised only if it helps: the engine %s', async (_what, mounts, command, to) => {
  const responses: Record<string, unknown> = {
    'sys/internal/ui/mounts': { data: { secret: mounts } },
    'sys/internal/ui/mounts/kv/app': 'kv/' in mounts && { data: { ...mounts['kv/'], path: 'kv/' } },
  };
  const node = { request: (_method: string, path: string) => Promise.resolve(responses[path]) };
  const hint = await planEngine({ node, namespace: '' } as LiveServer, {} as Permissions, FOLDER).catch(
    (error: unknown) => (error as { hint: string }).hint,
  );
  expect(/bao secrets move \S+ [^\s.]+/.exec(hint)?.[0]).toBe(command);
  expect(hint).toContain(`--to=${to}`);
});
