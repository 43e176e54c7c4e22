import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { expect, test } from '@jest/globals';
import { cacheFolder } from '../../scripts/cache.ts';
import { run } from '../../scripts/run.ts';
import { ensureTool, type ToolName, toolPath } from '../../scripts/tools.ts';
import { Folder } from '../servers/folder.ts';

const SCRIPT = join(import.meta.dirname, '../../scripts/requirements.ts');

test('the check names each fetched program that does not run, and no other', async () => {
  await using cache = await Folder.start();
  const cached = (name: ToolName) => join(cache.address, relative(cacheFolder(), toolPath(name)));
  for (const folder of [dirname(cached('crane')), dirname(cached('helm'))]) await mkdir(folder, { recursive: true });
  await writeFile(cached('crane'), '#!/bin/sh\necho wrong processor; exit 1', { mode: 0o755 });
  await symlink(await ensureTool('helm'), cached('helm'));
  // Packages without the programs, and none on the PATH that works.
  for (const name of ['prometheus', 'promtool']) await mkdir(join(cache.address, name));
  await symlink(cached('crane'), join(cache.address, 'bin/prometheus'));
  const env = { OPENBAO_OPERATOR_CACHE: cache.address, PATH: `${cache.address}/bin:${process.env.PATH}` };
  const output = await run(process.execPath, [SCRIPT, 'test'], { env }).catch(String);
  expect(output.match(/\w+(?= was fetched, and does not run)/g)).toEqual(['crane', 'prometheus', 'promtool']);
  expect(output).toContain('wrong processor');
});
