import process from 'node:process';
import tab from '@bomb.sh/tab/commander';
import { Argument, Command, CommanderError, Option } from 'commander';
import { describeCompared } from '../recovery/describe-compared.ts';
import { asFailure, Failure, FAILURES, sentence } from '../base/failure.ts';
import { confirm } from '../base/prompt.ts';
import {
  describeTarget,
  findCluster,
  listClusters,
  openAccess,
  OTHER_NAMESPACES_HINT,
  type OpenAccess,
} from '../kubectl/connection/access.ts';
import { backUpNow } from '../kubectl/commands/backup.ts';
import { describeCard, stepsOf } from '../kubectl/render/card.ts';
import { readCard } from '../kubectl/state/card.ts';
import { chooseBackup, type BackupSelector } from '../kubectl/state/choose-backup.ts';
import { compare } from '../kubectl/commands/compare.ts';
import { describeDoctorResult, runDoctor } from '../kubectl/commands/doctor.ts';
import { globalFlagsIn, globalOptions, normalizeArguments } from '../kubectl/connection/global-flags.ts';
import { passToKubectl, readKubectl } from '../kubectl/connection/kubectl.ts';
import { logCommand, LOG_SOURCES, sourcesOf, type LogSource } from '../kubectl/state/log-selection.ts';
import { overviewOf } from '../kubectl/diagnosis/overview.ts';
import { recover, type RecoverOptions } from '../kubectl/commands/recover.ts';
import { collectReport, writeArchive } from '../kubectl/commands/report.ts';
import {
  createRestore,
  describeRestore,
  requireLogin,
  restoreQuestion,
  untilRestored,
  type Login,
} from '../kubectl/commands/restore.ts';
import { readClusterStates } from '../kubectl/state/cluster-state.ts';
import { describeCluster, describeClusters } from '../kubectl/render/status.ts';
import packageJson from '../../package.json' with { type: 'json' };

const stop = new AbortController();
const { signal } = stop;
const interrupt = (name: string): void => stop.abort(new Failure('interrupted', `stopped by ${name}`));
// A second Ctrl-C skips the cleanup. A closing terminal sends SIGHUP twice, and writing to it fails.
process.once('SIGTERM', interrupt).once('SIGINT', interrupt).on('SIGHUP', interrupt);
process.stderr.on('error', () => undefined);

const print = (text: string): void => void process.stdout.write(`${text}\n`);
const printJson = (value: unknown): void => print(JSON.stringify(value, undefined, 2));
/** For people who wait: never part of the output. */
const tell = (line: string): void => void process.stderr.write(`${line}\n`);

const program = new Command('kubectl openbao')
  .description('Shows, backs up and restores the OpenBao clusters that openbao-operator runs.')
  .version(packageJson.version)
  .addOption(
    new Option('-o, --output <format>', 'format of the output').choices(['text', 'json']).default('text'),
  )
  .configureHelp({ showGlobalOptions: true })
  .exitOverride()
  .addHelpText(
    'after',
    `
CLUSTER is the name of an OpenBaoCluster. Leave it out where the namespace has only one.
All global flags of kubectl apply, such as --as and --request-timeout: see kubectl options.

Begin with:
  kubectl openbao status          what runs, and what needs attention
  kubectl openbao backup --wait   back up now
  kubectl openbao doctor          why backups fail`,
  );

for (const option of globalOptions()) program.addOption(option);

let opened: OpenAccess | undefined;

/** Opens the access to Kubernetes. A command that changes something first names where. */
async function begin(purpose: 'read' | 'change'): Promise<{ access: OpenAccess; output: unknown }> {
  opened = await openAccess(globalFlagsIn(program.opts()), process.env, signal);
  if (purpose === 'change') tell(describeTarget(opened));
  return { access: opened, output: program.opts().output };
}

/** A command on one cluster. */
function add(name: string, description: string): Command {
  return program
    .command(name)
    .description(description)
    .addArgument(new Argument('[CLUSTER]', 'OpenBaoCluster'));
}

const operatorNamespace = (): Option =>
  new Option('--operator-namespace <name>', 'namespace of the operator').default('openbao-system');

add('status', 'show members, seal, backups, and what needs attention')
  .option('-A, --all-namespaces', 'clusters of all namespaces')
  .addHelpText('after', '\nOnly reads. With --output json and without CLUSTER it prints a list.')
  .action(
    async (name: string | undefined, { allNamespaces = false }: { readonly allNamespaces?: boolean }) => {
      const { access, output } = await begin('read');
      const namespace = allNamespaces ? undefined : access.namespace;
      const clusters =
        name === undefined ? await listClusters(access, namespace) : [await findCluster(access, name)];
      const now = new Date();
      const overviews = (await readClusterStates(access, clusters, { namespace, now })).map(overviewOf);
      const [first] = overviews;
      if (output === 'json') printJson(name === undefined ? overviews : first);
      else if (first === undefined)
        print(
          `There is no OpenBaoCluster${allNamespaces ? '.' : ` in the namespace ${access.namespace}. ${OTHER_NAMESPACES_HINT}`}`,
        );
      else
        print(
          overviews.length === 1
            ? describeCluster(first, now)
            : describeClusters(overviews, now, access.typed),
        );
    },
  );

add('backup', 'back up now')
  .option('--wait', 'wait until the backup is verified, and fail if it is not')
  .addHelpText('after', '\nCreates a Job from the CronJob of the cluster. It continues if you stop waiting.')
  .action(async (name: string | undefined, { wait = false }: { readonly wait?: boolean }) => {
    const { access, output } = await begin('change');
    const result = await backUpNow(access, await findCluster(access, name), { wait, log: tell, signal });
    if (output === 'json') printJson(result);
  });

add('restore', 'replace all data of a cluster by a backup')
  .option('--backup <key>', 'key of the backup; default: the latest')
  .option('--before <time>', 'the latest backup before a time, such as 2026-12-18T09:30:00Z')
  .option(
    '--token-secret <name>',
    'Secret with an OpenBao token that may restore; needed for external servers',
  )
  .option('--yes', 'do not ask')
  .option('--wait', 'wait until the cluster serves the data of the backup')
  .addHelpText('after', '\nShows what will be replaced and asks first. Then it creates an OpenBaoRestore.')
  .action(async (name: string | undefined, options: BackupSelector & Login & RestoreFlags) => {
    const { access, output } = await begin('change');
    const cluster = await findCluster(access, name);
    requireLogin(cluster, options);
    const choice = chooseBackup(cluster, options);
    tell(describeRestore(cluster, choice, new Date()));
    if (options.yes !== true) await confirm(restoreQuestion(cluster), process, signal);
    const restore = await createRestore(access, cluster, choice, { ...options, signal });
    tell(`\nOpenBaoRestore ${restore.metadata.name}: created`);
    const seen = options.wait === true ? await untilRestored(access, restore, { tell, signal }) : restore;
    if (output === 'json') printJson({ restore: seen.metadata.name, ...seen.status });
  });

interface RestoreFlags {
  readonly yes?: boolean;
  readonly wait?: boolean;
}

add('logs', 'print logs of members, backups, rehearsals and the operator')
  .addOption(new Option('--from <source>', 'only these').choices(Object.keys(LOG_SOURCES)))
  .option('-f, --follow', 'keep printing new lines')
  .option('--tail <lines>', 'last lines of each container', '100')
  .option('--since <duration>', 'only lines of the last 5s, 2m or 3h')
  .option('--timestamps', 'print the time of each line')
  .addOption(operatorNamespace())
  .action(async (name: string | undefined, options: LogFlags) => {
    const { access } = await begin('read');
    const cluster = options.from === 'operator' ? undefined : await findCluster(access, name);
    const sources = options.from === undefined ? sourcesOf(cluster) : [options.from];
    const commands = sources.map((source) =>
      logCommand(access, cluster?.metadata.name ?? '', source, options),
    );
    // Those that follow never end: all at once. Otherwise one after the other, so that each log stays in one piece.
    const codes: number[] = [];
    if (options.follow === true) {
      codes.push(...(await Promise.all(commands.map((args) => passToKubectl(args, signal)))));
    } else {
      for (const args of commands) codes.push(await passToKubectl(args, signal));
    }
    process.exitCode = Math.max(...codes);
  });

interface LogFlags {
  readonly from?: LogSource;
  readonly follow?: boolean;
  readonly tail: string;
  readonly since?: string;
  readonly timestamps?: boolean;
  readonly operatorNamespace: string;
}

add('doctor', 'try login and bucket as backups do, and print the smallest policy')
  .addHelpText(
    'after',
    '\nRuns a Job in the cluster, which writes a small object to the bucket and removes it again. The Job is deleted afterwards.',
  )
  .action(async (name: string | undefined) => {
    const { access, output } = await begin('change');
    const json = output === 'json';
    const found = await runDoctor(access, await findCluster(access, name), { json, log: tell, signal });
    if (json) printJson(found);
    else print(describeDoctorResult(found));
    process.exitCode = found.exitCode;
  });

program
  .command('recover')
  .description('bring one secret back from a backup')
  .argument('<PATH>', 'path of the secret, as bao kv get takes it')
  .argument('[CLUSTER]', 'OpenBaoCluster')
  .option('--before <time>', 'from a backup before a time, such as 2026-12-18T09:30:00Z; default: the latest')
  .option('--backup <key>', 'from this backup')
  .option('--secret-version <number>', 'version to bring back; default: the latest in the backup')
  .option('--file <path>', 'write its values to a new file, as JSON, and leave OpenBao as it is')
  .option('--yes', 'do not ask')
  .addHelpText(
    'after',
    '\nShows which versions the backup has, without their values, and asks before it writes one to the running OpenBao. Works with your own token: that of bao login, or BAO_TOKEN. Needs spec.backup.rehearsal, which says how backups are opened.',
  )
  .action(async (path: string, name: string | undefined, options: RecoverOptions) => {
    const { access, output } = await begin('change');
    const result = await recover(
      access,
      await findCluster(access, name),
      { ...options, path },
      { process, log: tell, signal },
    );
    if (output === 'json') printJson(result);
  });

program
  .command('compare')
  .description('name what two backups have in different ways')
  .argument('<KEY>', 'key of a backup, or latest')
  .argument('<KEY>', 'key of another one')
  .argument('[CLUSTER]', 'OpenBaoCluster')
  .addHelpText(
    'after',
    '\nNames the secrets engines, auth methods, policies and secrets that were added (+), removed (-) or changed (~), as far as your token may see them. Values are never shown.',
  )
  .action(async (one: string, other: string, name: string | undefined) => {
    const { access, output } = await begin('change');
    const found = await compare(access, await findCluster(access, name), [one, other], {
      process,
      log: tell,
      signal,
    });
    if (output === 'json') printJson(found);
    else print(describeCompared(found));
  });

add('card', 'print what restores the cluster when Kubernetes is gone')
  .addHelpText(
    'after',
    '\nOne page for the safe, without secrets: where the backups are, which seal key they need, and the commands that restore them on a machine with Docker. Print it again after you change the bucket or the seal.',
  )
  .action(async (name: string | undefined) => {
    const { access, output } = await begin('read');
    const card = await readCard(access, await findCluster(access, name));
    if (output === 'json') printJson({ ...card, steps: stepsOf(card) });
    else print(describeCard(card, new Date()));
  });

add('report', 'collect what a bug report needs into one archive, without secrets')
  .option('--file <path>', 'archive to write; default: openbao-report-CLUSTER.tar.gz')
  .addOption(operatorNamespace())
  .addHelpText(
    'after',
    '\nHas specs, statuses, events and logs. Secrets are not read, and what looks like one is redacted. Look through it before you publish it.',
  )
  .action(async (name: string | undefined, options: ReportFlags) => {
    const { access } = await begin('read');
    const cluster = await findCluster(access, name);
    const { file = `openbao-report-${cluster.metadata.name}.tar.gz` } = options;
    const files = await collectReport({
      access,
      cluster,
      operatorNamespace: options.operatorNamespace,
      version: packageJson.version,
      now: new Date(),
      kubectl: (args) => readKubectl(args, signal),
    });
    await writeArchive(file, files);
    print(`${file}: ${Object.keys(files).join(', ')}`);
  });

interface ReportFlags {
  readonly file?: string;
  readonly operatorNamespace: string;
}

// Adds the command `complete`, which kubectl asks through kubectl_complete-openbao.
tab(program);

try {
  await program.parseAsync(normalizeArguments(process.argv.slice(2)), { from: 'user' });
} catch (error) {
  if (error instanceof CommanderError) {
    process.exitCode = error.exitCode === 0 ? 0 : FAILURES.config.exit;
  } else {
    const failure = asFailure(signal.aborted ? signal.reason : error);
    tell(`error: ${sentence(failure)}`);
    process.exitCode = failure.exitCode;
  }
} finally {
  opened?.close();
}
