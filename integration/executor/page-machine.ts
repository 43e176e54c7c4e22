/** A machine for the commands of docs/servers, with `backup-executor` and a stand-in for its systemd services. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { NATIVE_BASE } from '../../emulators/images.ts';
import { examplesIn, USER_PAGES } from '../../scripts/docs/examples.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { shellWord } from '../../src/base/shell.ts';
import { EXECUTOR } from '../bundles.ts';
import { type CommandResult, ExecutorContainer } from '../sandbox/executor-container.ts';
import type { MinioServer } from '../servers/minio.ts';
import type { ServerProgram } from '../servers/openbao.ts';
import { KEYS } from '../servers/s3-server.ts';
import { ENVIRONMENT_FILE, SYSTEMCTL } from './systemctl.ts';

/** The examples of the manual for an outage of servers, in the order of each page. */
export const OUTAGE_EXAMPLES = USER_PAGES.flatMap(examplesIn).filter(
  ({ typedBy }) => typedBy === 'integration/executor/disasters.test.ts',
);

const scriptsUnder = (heading: string): string[] =>
  OUTAGE_EXAMPLES.filter(({ section }) => section === heading).map(({ script }) => script);

/** The heading of the block that prepares the shell for all others. */
export const PREPARATION_SECTION = 'Disasters without Kubernetes';
const [PREPARATION = ''] = scriptsUnder(PREPARATION_SECTION);

/** The heading of the blocks that end each restore. */
export const LOGINS_SECTION = 'Prove both logins';
/** The blocks under {@link LOGINS_SECTION}: the login of an administrator, and a run of the service. */
export const LOGIN_PROOFS = scriptsUnder(LOGINS_SECTION);

const STORE_PORT = 9000;
/** The address of the store on the machine, after {@link PageMachine.forwardStore}. */
export const STORE_ENDPOINT = `http://127.0.0.1:${STORE_PORT}`;

const STORE_KEYS = { AWS_ACCESS_KEY_ID: KEYS.accessKeyId, AWS_SECRET_ACCESS_KEY: KEYS.secretAccessKey };

/** Values by their names: variables of a shell, or what is typed at each prompt. */
export type Values = Readonly<Record<string, string>>;

const CONSENT: Values = { 'Type yes': 'yes', 'Type "restore"': 'restore' };

/** A container with `backup-executor` and a stand-in for `systemctl`, for the commands of docs/servers. */
export class PageMachine implements AsyncDisposable {
  readonly container: ExecutorContainer;
  readonly #folder: string;

  private constructor(container: ExecutorContainer, folder: string) {
    this.container = container;
    this.#folder = folder;
  }

  /** @param folder a folder of this machine, which the container shares */
  static async start(folder: string, program: ServerProgram = 'bao', ...more: ServerProgram[]): Promise<PageMachine> {
    const machine = new PageMachine(await ExecutorContainer.startOn(NATIVE_BASE, [program, ...more], [folder]), folder);
    await machine.write('/usr/local/bin/backup-executor', `#!/bin/sh\nexec ${pinnedNode()} ${EXECUTOR} "$@"\n`);
    await machine.write('/usr/local/bin/systemctl', SYSTEMCTL);
    return machine;
  }

  /** Writes a file, which may be a program. */
  async write(path: string, text: string): Promise<void> {
    await writeFile(join(this.#folder, 'next'), text);
    await this.container.run(['install', '-D', join(this.#folder, 'next'), path]);
  }

  /** Lets the machine reach MinIO at {@link STORE_ENDPOINT}. */
  async forwardStore({ addressForContainers = '' }: MinioServer): Promise<void> {
    const { hostname, port } = new URL(`http://${addressForContainers}`);
    await this.startNode(
      `net.createServer((one) => stream.pipeline(one, net.connect(${port}, '${hostname}'), one, () => {}))
        .listen(${STORE_PORT}, '127.0.0.1')`,
    );
  }

  /** Starts a script of Node in the background. It ends with the machine. */
  async startNode(script: string): Promise<void> {
    await this.container.run(['sh', '-c', '"$0" --eval "$1" >/dev/null 2>&1 &', pinnedNode(), script]);
  }

  /** Gives the service its secrets. The last line has no end, as some editors leave it. */
  setServiceToken(token: string): Promise<void> {
    const lines = Object.entries({ BAO_TOKEN: token, ...STORE_KEYS }).map((entry) => entry.join('='));
    return this.write(ENVIRONMENT_FILE, lines.join('\n'));
  }

  /** Runs a script in the shell that {@link PREPARATION} sets up. */
  inShell(script: string, variables: Values): Promise<CommandResult> {
    const prepared = PREPARATION.replace(/(\w+)=…/g, '$1="$$$1"');
    const env = { PATH: '/openbao:/usr/local/bin:/usr/bin', ...STORE_KEYS, ...variables };
    return this.container.run(['sh', '-ec', `${prepared}\n${script}`], env, { cwd: '/var/tmp' });
  }

  /**
   * Runs a script on a terminal, and expects it to succeed.
   * @param typed what to enter once the screen shows a prompt
   * @returns the screen
   */
  async onTerminal(script: string, variables: Values, typed = CONSENT): Promise<string> {
    const typists = Object.entries(typed).map(
      ([prompt, text]) => `(until [ -e ended ] || grep -qF ${shellWord(prompt)} screen; do sleep 0.1; done
        [ -e ended ] || printf '%s\\r' ${shellWord(text)}) &`,
    );
    // Standard input stays open until the commands have ended.
    const input = `${typists.join('\n')}\nuntil [ -e ended ]; do sleep 0.1; done`;
    const command = `timeout --foreground 120 sh -ec ${shellWord(script)}; code=$?; touch ended; exit $code`;
    const { exitCode, output } = await this.inShell(
      `rm -f ended; : >screen; trap 'cat screen' EXIT
      (${input}) | script --quiet --flush --return --command ${shellWord(command)} /dev/null >screen`,
      { NO_COLOR: '1', ...variables },
    );
    if (exitCode !== 0) throw new Error(`${script} ended with ${exitCode}:\n${output}`);
    return output;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.container[Symbol.asyncDispose]();
  }
}
