import { Writable } from 'node:stream';
import type { SimulatedProcess } from '../machine/process.ts';

/** Thrown by `process.exit`, so that no code runs after it. */
export class Exit extends Error {}

/** What a program sees as `process`. */
export function nodeProcess(simulated: SimulatedProcess): NodeJS.Process {
  const { args, env, answers } = simulated.launch;
  const output = (name: 'stdout' | 'stderr'): Writable =>
    new Writable({
      decodeStrings: false,
      write(text: string | Buffer, _encoding, done) {
        if (!simulated.hasEnded) simulated[name] += text.toString();
        done();
      },
    });
  const { platform, arch, version, versions } = process;
  const fields = {
    platform,
    arch,
    version,
    versions,
    pid: 1,
    execPath: '/app/node',
    execArgv: [],
    argv: ['/app/node', '/app/program.mjs', ...args],
    env: { HOME: '/home', PATH: '/bin', ...env },
    stdin: { isTTY: answers !== undefined },
    stdout: output('stdout'),
    stderr: output('stderr'),
    cwd: () => '/',
    uptime: () => 0,
    exit(code = 0): never {
      simulated.end(code);
      throw new Exit();
    },
  };
  return Object.assign(simulated.signals, fields) as unknown as NodeJS.Process;
}
