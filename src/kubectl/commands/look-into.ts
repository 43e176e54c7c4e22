/**
 * What `browse`, `changes` and `recover` share: they let the executor read a path, and ask the live server who may see
 * the result.
 */
import type { Command } from 'commander';
import * as z from 'zod';
import type { Candidate } from '../../api/candidates.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { unsealKeySource } from '../../api/unseal-keys.ts';
import { warning } from '../../base/words.ts';
import type { Stored } from '../../kube/object.ts';
import type { Access } from '../connection/access.ts';
import { execInSandboxPod, type ExecOptions } from '../jobs/exec-executor.ts';
import { type CopyFlag, keyWith } from '../jobs/use-copy.ts';
import type { CommandProgress } from '../jobs/wait-for-job.ts';
import { type PluginSession, withLiveServer } from '../live/session.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import type { Context } from './context.ts';
import type { AsOfFlag, BackupFlags, OpenFlags } from './flags.ts';
import { administratorLogin } from './recover-login.ts';
import { repeatCommand } from './repeat.ts';

/** The flags that choose and open backups. */
export interface LookFlags extends AsOfFlag, BackupFlags, CopyFlag, OpenFlags {}

/** The executor of a cluster. */
export interface Executor extends Pick<CommandProgress, 'log'> {
  /** Runs it, and returns its report. */
  readonly runExecutor: (args: readonly [string, ...string[]]) => Promise<Readonly<Record<string, unknown>>>;
}

/** What such a command works with. */
export interface LookIntoContext extends Executor {
  readonly live: PluginSession;
  readonly access: Access;
  readonly cluster: Stored<OpenBaoCluster>;
  /** The value of `--backup`, as the selected store has it. */
  readonly backup: string | undefined;
}

/**
 * Connects to the cluster of a command line, and to its live server.
 * @param command has the arguments PATH and CLUSTER, and {@link LookFlags}
 */
export async function lookInto<T>(
  { connect, process, log, signal }: Context,
  command: Command,
  work: (look: LookIntoContext) => Promise<T>,
  progress: Pick<ExecOptions, 'takeProgress'> = {},
): Promise<T> {
  const [path, name] = command.processedArgs as [string, string | undefined];
  const options = command.opts<LookFlags>();
  const unsealKeys = unsealKeySource(options.unsealKeysFile, process, { log, signal });
  const access = await connect('change');
  const cluster = await findAppliedCluster(access, name, { log, signal });
  const commandFor = ({ key, id = key }: Candidate): string =>
    repeatCommand('readCandidate', command, access, {
      operands: [path, cluster.metadata.name],
      changes: { backup: id, before: undefined },
    });
  const { copy, sandbox } = options;
  const runExecutor: Executor['runExecutor'] = (args) =>
    execInSandboxPod(access, cluster, args, {
      log,
      signal,
      copy,
      sandbox,
      unsealKeys,
      commandFor,
      ...progress,
    });
  const findLogin = () => administratorLogin(access, cluster, { log, signal });
  const backup = options.backup && keyWith(cluster, options, options.backup);
  return withLiveServer(access, cluster, { env: process.env, log, signal, findLogin }, (live) =>
    work({ live, access, cluster, backup, runExecutor, log }),
  );
}

const notesSchema = z.array(z.string()).catch([]);

/** Runs the executor, and shows its warnings about the choice of backups. */
export async function fetchReport(
  { runExecutor, log }: Executor,
  args: readonly [string, ...string[]],
): ReturnType<Executor['runExecutor']> {
  const report = await runExecutor(args);
  for (const note of notesSchema.parse(report.notes)) log(warning(note));
  return report;
}
