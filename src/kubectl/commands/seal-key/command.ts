import type { Command } from 'commander';
import type { HelpText } from '../../../base/help.ts';
import { type Context, newCommand } from '../context.ts';
import { sealKeyLoadCommand } from './load.ts';
import { sealKeyRotateCommand } from './rotate.ts';
import { sealKeySaveCommand } from './save.ts';

/** The subcommands, in the order of the help. */
const SUBCOMMANDS = [sealKeySaveCommand, sealKeyLoadCommand, sealKeyRotateCommand];

const HELP: HelpText = {
  details: 'Backups do not contain the seal key, and without it neither members nor backups can be decrypted.',
  examples: [{ comment: 'Save it', command: 'kubectl openbao seal-key save --file bao-seal-key.yaml' }],
};

/** `kubectl openbao seal-key`. */
export function sealKeyCommand(context: Context): Command {
  const group = newCommand('seal-key', 'save, load or rotate the static seal key', HELP);
  for (const command of SUBCOMMANDS) group.addCommand(command(context));
  return group;
}
