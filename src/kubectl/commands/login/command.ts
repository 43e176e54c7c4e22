import { type Command, Option } from 'commander';
import { action, commandForUser, commandOf } from '../../../advice/actions.ts';
import { isExternal, type OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { findCondition } from '../../../api/condition.ts';
import { asFailure, Failure, sentence } from '../../../base/failure.ts';
import type { HelpText } from '../../../base/help.ts';
import { printable } from '../../../base/layout.ts';
import { toned, warning, words } from '../../../base/words.ts';
import type { Stored } from '../../../kube/object.ts';
import { ADMIN } from '../../../model/administrator.ts';
import { EMERGENCY_LOGIN, EMERGENCY_MINUTES } from '../../../model/emergency-login.ts';
import { BAO } from '../../../printed/bao.ts';
import { type Access } from '../../connection/access.ts';
import type { CommandProgress } from '../../jobs/wait-for-job.ts';
import { type Endpoint, forwardTo } from '../../live/port-forward.ts';
import { findCluster } from '../../state/find-cluster.ts';
import { clusterArgument, type Context, newCommand } from '../context.ts';
import { checkEmergencyLogin, requestEmergencyToken } from './emergency.ts';
import { passwordAdvice } from './emergency-advice.ts';
import { REVOKE_TIMEOUT_MS, revokeAdminToken, revokeEmergencyToken, senderTo } from './session.ts';
import { runInSession, type ShellAccess } from './shell.ts';
import { logIn, NeedsMfa, readPassword } from './token.ts';
import { openTunnel } from './tunnel.ts';

const HELP: HelpText = {
  details:
    'Forwards a port, logs in as the administrator, and starts your shell with BAO_ADDR, BAO_CACERT and BAO_TOKEN. ' +
    'When the shell ' +
    'exits, the token is revoked and the port is closed. With --emergency, ' +
    `the operator gives you a token for ${EMERGENCY_MINUTES} minutes instead, and records an event ` +
    'with your name.',
  examples: [
    { comment: 'Start a shell', command: 'kubectl openbao login' },
    { comment: 'Run one command', command: 'kubectl openbao login -- bao secrets list' },
    { comment: 'Connect, and then run bao login yourself', command: 'kubectl openbao login --connect-only' },
    { comment: 'When no administrator can log in', command: 'kubectl openbao login --emergency' },
  ],
};

interface Flags {
  readonly connectOnly?: boolean;
  readonly emergency?: boolean;
  readonly secret?: string;
}

/** `kubectl openbao login`. */
export function loginCommand(context: Context): Command {
  return newCommand('login', 'start a shell in which bao is logged in', HELP)
    .usage('[options] [CLUSTER] [-- COMMAND...]')
    .addArgument(clusterArgument())
    .argument('[COMMAND...]', 'after --: what to run instead of a shell')
    .addOption(
      new Option('--secret <name>', 'Secret with the password; default: CLUSTER-admin').conflicts('connectOnly'),
    )
    .option('--connect-only', 'set address and CA, but do not log in')
    .addOption(
      new Option('--emergency', 'log in with your Kubernetes permissions instead of a password').conflicts([
        'connectOnly',
        'secret',
      ]),
    )
    .action(async (_name: unknown, _command: unknown, flags: Flags, { args }: Command) => {
      const { name, command } = splitOperands(args, context.process.argv);
      if (command.length === 0) refuseCapturedShell(context.process);
      const access = await context.connect('change');
      const cluster = await findCluster(access, name);
      requireServer(access, cluster);
      context.process.exitCode = await (flags.emergency ? emergencyLogin : login)(
        access,
        cluster,
        { ...flags, command },
        context,
      );
    });
}

/**
 * Separates the cluster from the command. Commander drops the `--` between them.
 * @throws {Failure} `config` for a command without `--`
 */
export function splitOperands(
  operands: readonly string[],
  argv: readonly string[],
): { readonly name: string | undefined; readonly command: readonly string[] } {
  const command = argv.includes('--') ? argv.slice(argv.indexOf('--') + 1) : [];
  const [name, ...rest] = operands.slice(0, operands.length - command.length);
  if (rest.length === 0) return { name, command };
  throw new Failure('config', 'login takes one cluster', {
    hint: words`Put -- before a command: ${commandForUser('runInLogin', { cluster: name })}`,
  });
}

/**
 * Refuses to start a shell whose output is captured. In `eval "$(…)"` the shell would wait for input without showing
 * any output.
 */
function refuseCapturedShell({ stdin, stdout }: NodeJS.Process): void {
  if (!stdin.isTTY || stdout.isTTY) return;
  throw new Failure('config', 'login starts a shell, and prints no variables', {
    hint: words`Run it without eval or a pipe, or give it a command: ${commandForUser('runInLogin', {})}`,
  });
}

function requireServer(access: Access, cluster: Stored<OpenBaoCluster>): void {
  const { name } = cluster.metadata;
  if (isExternal(cluster)) {
    throw new Failure('config', `the servers of ${name} are external: the operator has no login there`, {
      hint: `Set BAO_ADDR to an address at which you reach them, and run ${BAO.logIn()}.`,
    });
  }
  if (cluster.status?.initialized === true) return;
  throw new Failure('config', `${name} is not initialized yet`, {
    hint: `Wait for it: ${commandOf(action('waitUntilReady', { cluster: name }), access.typed)}`,
  });
}

type Options = Flags & { readonly command: readonly string[] };

/**
 * Opens a tunnel, logs in as the administrator where possible, and runs a shell or command.
 * @returns the exit code of the shell or command
 */
async function login(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { connectOnly, secret, command }: Options,
  context: Context,
): Promise<number> {
  const { log, signal } = context;
  const password = connectOnly ? undefined : await readPassword(access, cluster, secret, { log, signal });
  const tunnel = await connect(access, cluster, context);
  let token: string | undefined;
  try {
    const warnOfMfa = (error: unknown): undefined => {
      if (!(error instanceof NeedsMfa)) throw error;
      log(warning(error.message));
    };
    token = password && (await logIn(tunnel, password, signal).catch(warnOfMfa));
    const state = token === undefined ? `Not logged in: run ${BAO.logIn()}` : `Logged in as ${ADMIN.username}`;
    log(`${cluster.metadata.name} is at ${tunnel.address}. ${state}.`);
    if (token === undefined && !connectOnly) for (const line of adviceWithoutPassword(access, cluster)) log(line);
    return await run(command, { ...tunnel, token }, context);
  } finally {
    const ifNotRevoked = token && (await revokeAdminToken(tunnel, token));
    if (ifNotRevoked) log(ifNotRevoked);
    tunnel.close();
  }
}

/** What works for a cluster that has no Secret with a password, such as one that came back from a backup. */
export function adviceWithoutPassword(access: Pick<Access, 'typed'>, { metadata, status }: OpenBaoCluster): string[] {
  const isOff = status?.conditions?.some((one) => one.type === EMERGENCY_LOGIN && one.status === 'False');
  const emergency = commandOf(action('logIn', { cluster: metadata.name, emergency: true }), access.typed);
  return [
    `With the saved password of ${ADMIN.username}: ${BAO.logInWithPassword(ADMIN)}`,
    ...(isOff ? [] : [`If no administrator can log in: ${emergency}`]),
  ];
}

/**
 * Runs a shell or command with an emergency token from the operator, and revokes the token afterwards.
 * @returns the exit code of the shell or command
 */
async function emergencyLogin(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { command }: Options,
  context: Context,
): Promise<number> {
  const { log } = context;
  await checkEmergencyLogin(access, cluster);
  const tunnel = await connect(access, cluster, context);
  let token: string | undefined;
  try {
    token = await requestEmergencyToken(access, cluster, context);
    log(
      `${cluster.metadata.name} is at ${tunnel.address}. ` +
        `Logged in as an administrator for ${EMERGENCY_MINUTES} minutes, and recorded in an event.`,
    );
    for (const line of await passwordAdvice(access, cluster, senderTo(tunnel, token))) log(line);
    return await run(command, { ...tunnel, token }, context);
  } finally {
    if (token !== undefined) log(await revokeEmergencyToken(tunnel, token));
    tunnel.close();
  }
}

/** Opens a tunnel to the cluster. The tunnel outlives an interruption, to revoke the token. */
async function connect(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { log, signal }: CommandProgress,
): Promise<Endpoint> {
  // Without a leader, kubectl is silent for a minute.
  const ready = findCondition(cluster.status?.conditions, 'Ready');
  if (ready?.status === 'False')
    log(warning(`the login needs a leader, and the cluster is not Ready: ${printable(ready.message)}`));
  const late = new AbortController();
  const end = (): void => late.abort(signal.reason);
  let first: Endpoint | undefined;
  signal.throwIfAborted();
  signal.addEventListener('abort', () => (first === undefined ? end() : setTimeout(end, REVOKE_TIMEOUT_MS).unref()));
  const forward = async (): Promise<Endpoint> => {
    // After an interruption there is no connection to Kubernetes to read the CA with.
    const endpoint = await forwardTo(access, cluster, late.signal, {
      knownCa: first?.ca,
      ignoresAddress: true,
    });
    first ??= endpoint;
    return endpoint;
  };
  return openTunnel(forward, (error) => log(words`${toned('bad', 'error:')} ${sentence(asFailure(error))}`));
}

function run(
  command: readonly string[],
  session: ShellAccess,
  { process: { env }, log, signal }: Context,
): Promise<number> {
  if (command.length === 0) log('This is a new shell: leave it with exit.');
  const [program = env.SHELL || 'sh', ...args] = command;
  return runInSession([program, ...args], session, { env, signal });
}
