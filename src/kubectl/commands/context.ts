import { Argument, Command, Option } from 'commander';
import type { Words } from '../../base/words.ts';
import type { Access } from '../connection/access.ts';
import type { Progress } from '../jobs/wait-for-job.ts';

/** What a command gets from the program. `log` writes to stderr. */
export interface Context extends Progress {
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
  return new Argument('[CLUSTER]', 'name of the OpenBaoCluster');
}

/** A command whose only argument is the cluster. */
export function clusterCommand(name: string, description: string): Command {
  return new Command(name).description(description).addArgument(clusterArgument());
}

/** The value of {@link operatorNamespaceOption}. */
export interface OperatorFlags {
  readonly operatorNamespace: string;
}

/** `--operator-namespace`. */
export function operatorNamespaceOption(): Option {
  return new Option('--operator-namespace <name>', 'namespace of the operator').default('openbao-system');
}
