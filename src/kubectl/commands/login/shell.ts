import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Failure, messageOf } from '../../../base/failure.ts';

/** What `bao` needs. */
export interface ShellAccess {
  readonly address: string;
  /** In PEM form. */
  readonly ca: string | undefined;
  readonly token: string | undefined;
}

/** Variables that are about another server, and would override the session or send its token there. */
const OF_OTHER_SERVER =
  /^(BAO|VAULT)_(ADDR|AGENT_ADDR|PROXY_ADDR|HTTP_PROXY|SRV_LOOKUP|CACERT|CACERT_BYTES|CAPATH|CLIENT_CERT|CLIENT_KEY|TLS_SERVER_NAME|SKIP_VERIFY|NAMESPACE|TOKEN|MFA)$/;

/**
 * Runs a program with our input and output, in an environment for the session.
 * @param signal ends the program
 * @returns its exit code, as a shell would report it
 * @throws {Failure} `config` if it cannot be started
 */
export async function runInSession(
  [program, ...args]: readonly [string, ...string[]],
  { address, ca, token }: ShellAccess,
  { env, signal }: { readonly env: NodeJS.ProcessEnv; readonly signal: AbortSignal },
): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), 'kubectl-openbao-'));
  // Ctrl-\ reaches the program too. If it ended this process, the token would stay valid.
  const ignore = (): undefined => undefined;
  process.on('SIGQUIT', ignore);
  try {
    const caFile = join(folder, 'ca.crt');
    if (ca !== undefined) await writeFile(caFile, ca);
    const kept = Object.entries(env).filter(([name]) => !OF_OTHER_SERVER.test(name));
    const own = { BAO_ADDR: address, BAO_CACERT: ca && caFile, BAO_TOKEN: token };
    // An interactive shell ignores SIGTERM.
    const options = { env: { ...Object.fromEntries(kept), ...own }, signal, killSignal: 'SIGHUP' } as const;
    const child = spawn(program, args, { ...options, stdio: 'inherit' });
    const [code, killedBy] = (await once(child, 'exit')) as [number | null, NodeJS.Signals];
    return code ?? 128 + constants.signals[killedBy];
  } catch (error) {
    signal.throwIfAborted();
    throw new Failure('config', `cannot run ${program}: ${messageOf(error)}`, { cause: error });
  } finally {
    process.off('SIGQUIT', ignore);
    await rm(folder, { recursive: true, force: true });
  }
}
