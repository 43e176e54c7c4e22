import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readReport } from '../../src/api/report.ts';
import { shortId } from '../../src/archive/short-id.ts';
import { Folder } from '../servers/folder.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorContainer } from './executor-container.ts';
import { OwnServer } from './own-servers.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
const at = (name: string): string => join(folder().address, name);

/** Far below the five minutes for which a sandbox may load large data. */
const AT_ONCE_MS = 90_000;
const OTHER_UUID = '00000000-0000-0000-0000-000000000000';

/** Stores the engine `secret/` a second time. The running server does not notice. */
async function mountTwice(server: OwnServer, program: ServerProgram): Promise<void> {
  const read = async (path: string): Promise<unknown> =>
    JSON.parse(await server.shell(`bao read -field=value sys/raw/core/${path}`));
  const write = async (path: string, value: unknown): Promise<void> => {
    await writeFile(at(`${program}.json`), JSON.stringify(value));
    await server.shell(`bao write sys/raw/core/${path} value=@${at(`${program}.json`)}`);
  };
  if (program === 'bao') {
    const uuid = await server.shell('bao read -field=uuid sys/mounts/secret');
    await write(`mounts/${OTHER_UUID}`, { ...((await read(`mounts/${uuid}`)) as object), uuid: OTHER_UUID });
  } else {
    const table = (await read('mounts')) as { entries: { path: string }[] };
    const again = { ...table.entries.find(({ path }) => path === 'secret/'), uuid: OTHER_UUID };
    await write('mounts', { ...table, entries: [...table.entries, again] });
  }
}

test.concurrent.each([
  ['bao', 8200],
  ['vault', 8300],
] as const)(
  'LOAD-1: a backup that %s cannot load fails at once with its error and the backup to try, and is not marked',
  async (program, port) => {
    const options = { port, program, config: 'raw_storage_endpoint = true' };
    await using server = await OwnServer.start(machine(), folder().address, options);
    await writeFile(at(`${program}.keys`), server.keys.join('\n'));
    const store = ['--provider=file', `--bucket=${folder().address}`, `--cluster=${program}`];
    const opening = [...store, `--unseal-keys-file=${at(`${program}.keys`)}`, `--server-binary=/openbao/${program}`];
    await server.shell('bao write secret/db value=kept');
    expect(await server.execute('backup', ...store)).toMatchObject({ exitCode: 0 });
    await mountTwice(server, program);
    expect(await server.execute('backup', ...store)).toMatchObject({ exitCode: 0 });
    const stored = async (): Promise<string[]> =>
      (await server.shell(`cd ${folder().address}; find default/${program} -name '*.snap*' | sort`)).split('\n');
    const before = await stored();
    const [good = '', bad = ''] = before.filter((key) => key.endsWith('.snap'));

    const fails = async (offer: string, ...args: string[]): Promise<void> => {
      const began = performance.now();
      const { exitCode, output } = await server.execute(...args, ...opening);
      expect({ exitCode, output }).toEqual({
        exitCode: 44,
        output: expect.stringMatching(`${bad}: the sandbox cannot load the data: .*mount.*secret/`),
      });
      expect(output).toMatch(new RegExp(`the data is the likely cause.* ${offer} ${shortId(good)}`));
      expect(performance.now() - began).toBeLessThan(AT_ONCE_MS);
    };
    const report = `/tmp/${program}.report`;
    await fails('The newest backup that opens is', 'rehearse', `--report-file=${report}`);
    const { rehearsal } = readReport(await server.shell(`cat ${report}`)) ?? {};
    expect([rehearsal?.key, rehearsal?.level, rehearsal?.damaged]).toEqual([bad, 2, undefined]);
    for (const args of [
      ['rehearse', bad],
      ['recover', 'secret/db'],
      ['compare', good, bad],
    ])
      await fails('The next older backup is', ...args);

    expect(await stored()).toEqual(before);
    const named = ['recover', 'secret/db', `--backup=${shortId(good)}`, ...opening];
    expect(await server.execute(...named)).toMatchObject({ exitCode: 0 });
  },
);
