/**
 * Runs the command of each action in advice/actions.ts. Two test files share all actions between them, so an action
 * without a case is an error of the type checker.
 */
import { expect, test } from '@jest/globals';
import { type Action, action, type ArgumentsOf, commandOf } from '../../../src/advice/actions.ts';
import { shellWord } from '../../../src/base/shell.ts';
import { CONFIRMATIONS } from '../drills/drill.ts';
import type { TestNamespace } from '../harness/namespace.ts';
import type { Terminal, Typing } from '../harness/terminal.ts';

/** The actions of disk-actions.test.ts, which need several members or a cluster that is lost. */
export type DiskAction =
  | 'replaceAuditVolume'
  | 'deleteVolume'
  | 'deleteMembers'
  | 'replaceVolumes'
  | 'rescue'
  | 'createClusterAgain'
  | 'chooseFirstBackup'
  | 'acceptDisks';

/** The actions of actions.test.ts. */
export type OtherAction = Exclude<Action['action'], DiskAction>;

/** What a reader adds to a printed command. Without `replies`, the reader confirms what the plugin asks. */
interface Reader extends Typing {
  /** The values for placeholders such as `FILE`. Each must occur in the command. */
  readonly fill?: Readonly<Record<string, string>>;
  /** Types the command in the shell of an administrator. */
  readonly isInLogin?: boolean;
  /** The exit code, if the command must refuse. */
  readonly code?: number;
}

/** Types the command of one action, expects its exit code, and returns its output. */
type RunAction<Name extends Action['action']> = (given: ArgumentsOf<Name>, reader?: Reader) => Promise<string>;

/** For each action, a test that runs it and then reads its effect. They run in their order. */
export type ActionCases<Names extends Action['action']> = {
  readonly [Name in Names]: (run: RunAction<Name>) => Promise<void>;
};

/** Types commands as a reader does, expects their exit code, and returns their output. */
export async function typeAsReader(terminal: Terminal, commands: string, reader: Reader = {}): Promise<string> {
  const { fill = {}, isInLogin = false, code = 0, ...typing } = reader;
  const filled = Object.entries(fill).reduce((text, [placeholder, value]) => {
    expect(text).toContain(placeholder);
    return text.replaceAll(placeholder, () => value);
  }, commands);
  const script = isInLogin ? `kubectl openbao login --emergency --quiet -- bash -ec ${shellWord(filled)}` : filled;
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

/** Declares the tests. One that has not run its command fails. */
export function testActions<Names extends Action['action']>(terminal: () => Terminal, cases: ActionCases<Names>): void {
  test.each(Object.keys(cases) as Names[])(
    'the printed command of %s does what it says',
    async (name) => {
      let runs = 0;
      await cases[name]((given, reader) => {
        runs += 1;
        return typeAsReader(terminal(), commandOf(action(name, given)), reader);
      });
      expect(runs).toBeGreaterThan(0);
    },
    600_000,
  );
}
