import { Argument, Command } from 'commander';
import { addHelp, type HelpText } from '../../base/help.ts';
import type { Words } from '../../base/words.ts';
import type { Access } from '../connection/access.ts';
import type { CommandProgress } from '../jobs/wait-for-job.ts';
import { TOPICS } from './flags.ts';

/** What a command gets from the program. `log` writes to stderr. */
export interface Context extends CommandProgress {
  readonly process: NodeJS.Process;
  readonly version: string;
  /** Connects to Kubernetes. For a command that changes something, it first logs the context and namespace. */
  readonly connect: (purpose: 'read' | 'change') => Promise<Access>;
  /** Writes a line to stdout. */
  readonly print: (text: string) => void;
  /** Prints a result: as JSON with `--output json`, else its text, if it has one. */
  readonly output: (result: unknown, text?: () => Words) => void;
}

/** The optional name of the cluster. */
export function clusterArgument(): Argument {
  return new Argument('[CLUSTER]', 'name of the OpenBaoCluster; default: the only one');
}

/** A command with its help. */
export function newCommand(name: string, summary: string, help: HelpText): Command {
  return addHelp(new Command(name).description(summary), { ...help, topics: TOPICS });
}

/** A command whose only argument is the cluster. */
export function clusterCommand(name: string, summary: string, help: HelpText): Command {
  return newCommand(name, summary, help).addArgument(clusterArgument());
}
