import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { type Launcher, launchers } from '../../src/sandbox/launchers.ts';
import { confineNetwork } from '../../src/sandbox/no-network.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';

const folder = shared(() => Folder.start());
const confineWith = (candidates: readonly Launcher[]) =>
  confineNetwork(
    { folder: folder().address, containerCommand: () => 'docker run', signal: AbortSignal.timeout(60_000) },
    candidates,
  );

/** Runs longer than a test may, so its output ends in time only if it is killed. */
const ENDLESS = 'echo started; exec sleep 900';

// rehearse.test.ts loads the filter with setpriv, which this machine may have only in an older version.
test.each(['perl', 'python3'])('%s passes the probe, and becomes the program with its arguments', async (name) => {
  const { withoutNetwork } = await confineWith(launchers().filter((each) => each.name === name));
  const script = 'echo "$$ $0"; grep -E "^(NoNewPrivs|Seccomp):" /proc/$$/status';
  const child = spawn(...withoutNetwork('sh', '-c', script, '-e "$a" b'));
  expect(await text(child.stdout)).toBe(`${child.pid} -e "$a" b\nNoNewPrivs:\t1\nSeccomp:\t2\n`);
  const { stderr } = spawn(...withoutNetwork('/etc/passwd'));
  expect(await text(stderr)).toBe(`${name}: failed to execute /etc/passwd: Permission denied\n`);
});

test.each(launchers())('with $name a program ends with its parent', async ({ confine }) => {
  const [program, args] = confine()('sh', '-c', ENDLESS);
  const parent = spawn('sh', ['-c', '"$@" & wait', 'sh', program, ...args]);
  expect(String(await once(parent.stdout, 'data'))).toBe('started\n');
  parent.kill('SIGKILL');
  await once(parent, 'close');
});

test('a watched group ends with its parent, also where the kernel does not end it', async () => {
  const script = `import { spawn } from 'node:child_process';
    const { watchGroup } = await import(process.argv[1]);
    watchGroup(spawn('sh', ['-c', '${ENDLESS}'], { detached: true, stdio: 'inherit' }).pid);
    process.kill(process.pid, 'SIGKILL');`;
  const module = join(import.meta.dirname, '../../src/sandbox/process-group.ts');
  const parent = spawn(process.execPath, ['--input-type=module', '-e', script, module]);
  expect(await once(parent, 'close')).toEqual([null, 'SIGKILL']);
});

test('a launcher that leaves the network open ends the search', async () => {
  const open: Launcher = {
    name: 'env',
    confine:
      () =>
      (...command) => ['env', command],
  };
  await expect(confineWith([open, ...launchers()])).rejects.toMatchObject({ code: 'network-open' });
});
