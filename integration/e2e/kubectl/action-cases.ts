/**
 * Runs the command of each action in advice/actions.ts. Two test files share all actions between them, so an action
 * without a case is an error of the type checker.
 */
import { expect } from '@jest/globals';
import { type Action, action, type ArgumentsOf, commandOf } from '../../../src/advice/actions.ts';
import { shellWord } from '../../../src/base/shell.ts';
import { type CommandRunner } from '../../printed/cases.ts';
import { CONFIRMATIONS } from '../drills/drill.ts';
import type { TestNamespace } from '../harness/namespace.ts';
import type { Terminal, Typing } from '../harness/terminal.ts';

/** The actions of disk-actions.test.ts, which need several members or a cluster that is lost. */
export type DiskAction =
  | 'replaceAuditVolume'
  | 'deleteVolume'
  | 'replaceVolumes'
  | 'rescue'
  | 'removeRescueCopy'
  | 'createClusterAgain'
  | 'chooseFirstBackup'
  | 'acceptDisks';

/** The actions that the files in drills/ type as `status` prints them. */
type DrilledAction = 'startFromDisks' | 'acceptDifferences' | 'rollBack' | 'initialize' | 'rehearse';

/** The actions of actions.test.ts. */
export type OtherAction = Exclude<Action['action'], DiskAction | DrilledAction>;

/** How a reader types a command. Without `replies`, the reader confirms what the plugin asks. */
interface Reader extends Typing {
  /** Types the command in the shell of an administrator. */
  readonly isInLogin?: boolean;
  /** The exit code, if the command must refuse. */
  readonly code?: number;
}

/** Types commands as a reader does, expects their exit code, and returns their output. */
export async function typeAsReader(terminal: Terminal, commands: string, reader: Reader = {}): Promise<string> {
  const { isInLogin = false, code = 0, ...typing } = reader;
  const script = isInLogin ? `kubectl openbao login --emergency --quiet -- bash -ec ${shellWord(commands)}` : commands;
  const typed = await terminal.type(script, { replies: CONFIRMATIONS, ...typing });
  expect({ ...typed, script }).toEqual({ code, output: typed.output, script });
  return typed.output.trim();
}

interface Shortcuts {
  readonly type: (commands: string) => Promise<string>;
  readonly asAdmin: (commands: string) => Promise<string>;
  readonly read: (object: string, path: string) => Promise<string>;
}

/** What cases use to prepare a cluster, and to read the effect of a command. */
export function shortcutsFor(space: () => TestNamespace, terminal: () => Terminal): Shortcuts {
  return {
    type: (commands) => typeAsReader(terminal(), commands),
    asAdmin: (commands) => typeAsReader(terminal(), commands, { isInLogin: true }),
    read: (object, path) => space().kubectl('get', object, `--output=jsonpath={${path}}`),
  };
}

/** The arguments of some actions, by their names. */
type ArgumentsOfEach<Names extends Action['action']> = { readonly [Name in Names]: ArgumentsOf<Name> };

/** Types the commands of some actions on a terminal. */
export function runnerOn<Names extends Action['action']>(
  terminal: () => Terminal,
): CommandRunner<ArgumentsOfEach<Names>, Reader> {
  return {
    print: (name, given) => commandOf(action(name, given)),
    type: (command, reader) => typeAsReader(terminal(), command, reader),
  };
}
