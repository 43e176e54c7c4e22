/**
 * A first look without a cluster, `make quickstart`: a secret of a temporary server is backed up to a folder, deleted,
 * and recovered. It shows each command with its output.
 */
import { formatDuration } from '../src/base/units.ts';
import { SECRET } from './demo/story.ts';
import { interruptible } from './interruption.ts';
import { findServer } from './quickstart/find-server.ts';
import { startServer } from './quickstart/server.ts';
import { storyFor } from './quickstart/story.ts';
import { Workspace } from './quickstart/workspace.ts';
import { script } from './script.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** @returns what the last command has printed */
async function play(signal: AbortSignal): Promise<string> {
  await using workspace = await Workspace.create(signal);
  const { name, version, origin } = await findServer(workspace);
  print(`Using ${version} ${origin}.`);
  await using server = await startServer(workspace, name);
  print(`A temporary server listens on ${server.address}. Its data and its backups are in ${workspace.folder}.`);
  let last = '';
  for (const [what, ...commands] of storyFor(name, process.platform)) {
    print(`\n# ${what}`);
    for (const command of commands) {
      print(`$ ${command}`);
      last = await workspace.type(command, { env: server.access, onLine: print });
    }
  }
  return last;
}

// A reader that has left, such as `head`, must not prevent the clean-up.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);

await script(async () => {
  const secret = await interruptible(play);
  if (secret !== SECRET) throw new Error(`The secret is "${secret}", and was "${SECRET}" before the loss.`);
  print('\nThe server has stopped, and its folder is deleted. For your own servers, see docs/servers/set-up.md.');
  print(`The secret is back, after ${formatDuration(performance.now())}: ${secret}`);
});
