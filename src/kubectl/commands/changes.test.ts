import { expect, test } from '@jest/globals';
import { shortId } from '../../archive/short-id.ts';
import { addCommands, rootCommand } from '../program.ts';
import { commandToRecover } from './changes.ts';
import type { Context } from './context.ts';

const KEY = 'default/bao/20261218T030000.123Z-scheduled-84fa2b11.snap';

/** The command that a line of `changes` prints for version 2 of `team/secret/a b`. */
function printedFor(line: string): string {
  const program = rootCommand('1.0.0');
  addCommands(program, {} as Context);
  const command = program.commands.find((each) => each.name() === 'changes') ?? program;
  command.action(() => undefined);
  program.parse(line.split(' '), { from: 'user' });
  return commandToRecover(
    { path: 'team/secret/a b', backup: KEY, secretVersion: '2', recursive: undefined },
    { command, access: { typed: ['--namespace=vault'] }, cluster: 'bao', namespace: 'team/' },
  );
}

test('the command to recover keeps the flags that reach and open the backup, and drops those of the period and the output', () => {
  const kept = '--as-of=2026-12-19 --copy=far --unseal-keys-file=keys --sandbox';

  expect(printedFor(`changes path --since=3d --before=2026-12-20 -o json ${kept}`)).toBe(
    `kubectl openbao recover 'secret/a b' bao --backup=${shortId(KEY)} --secret-version=2 ${kept} --namespace=vault`,
  );
});

test('after a backup was named in full, so is the one to recover from', () => {
  expect(printedFor('changes path --backup=default/bao/other.snap')).toContain(` --backup=${KEY} `);
});
