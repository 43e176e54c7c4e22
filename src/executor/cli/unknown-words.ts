/** The hints for commands and flags that other programs have, and the executor lacks. */
import { withoutWeakeningGuess } from '../../base/likeness.ts';
import { ofPeers } from '../config/misspelt-settings.ts';

/** What to do instead, each with the commands of restic, kopia and the plugin that lead to it. */
const INSTEAD = [
  [['status', 'doctor'], 'The command list shows the backups and any alarm, and check tests the server and the store.'],
  [['snapshots', 'ls'], 'The command list shows the backups.'],
  [['delete', 'rm', 'remove', 'forget'], 'The command prune deletes the backups that you name, or applies retention.'],
  [['init'], 'A store needs no preparation. The command check tests it.'],
  [['diff'], 'The command compare shows how two backups differ.'],
] as const;

/** An error of commander, with our hint in place of a guess that would mislead. */
export function explainUnknownWord(error: string): string {
  const [line = '', kind, word = ''] = /^error: unknown (command|option) '(?:--)?([\w-]+).*/.exec(error) ?? [];
  const hint = kind === 'command' ? hintOnCommand(word) : hintOnFlag(word);
  return hint === undefined ? withoutWeakeningGuess(error) : `${line}\n${hint}\n`;
}

function hintOnCommand(word: string): string | undefined {
  return INSTEAD.find(([names]) => names.some((name) => name === word))?.[1];
}

function hintOnFlag(word: string): string | undefined {
  const ours = ofPeers(word);
  return ours && `Here that is --${ours}.`;
}
