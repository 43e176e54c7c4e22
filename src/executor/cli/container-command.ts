import { existsSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { SERVER_ENV } from '../../api/sandbox.ts';
import { type Setting, type SettingName, SETTINGS, type Settings } from '../../api/settings.ts';
import { manifestKey } from '../../archive/keys.ts';
import { shellWord } from '../../base/shell.ts';
import { withoutPassword } from '../../base/urls.ts';
import { hasStore } from '../config/repository.ts';
import { filesOf } from '../config/sandbox-seal.ts';
import type { SandboxSettings } from '../operations/open-settings.ts';
import type { CommandInput } from './command.ts';

type Input = Pick<CommandInput, 'settings' | 'env' | 'argument' | 'options' | 'version'>;

/** How this program was started. */
export type Invocation = Pick<NodeJS.Process, 'argv' | 'cwd' | 'platform' | 'getuid' | 'getgid'>;

const WRITTEN: ReadonlySet<string> = new Set(['reportFile', 'metricsFile'] satisfies SettingName[]);
/** Variables of the stores' libraries, and others that select a seal or a namespace. */
const OTHER_VARIABLES = /^((AWS|AZURE|GOOGLE)_\w+|(BAO|VAULT)_(NAMESPACE|SEAL_TYPE|ADDR))$/;
/** Folders in which the libraries of the clouds look for a login. */
const LOGIN_FOLDERS = ['.aws', '.config/gcloud'];

/**
 * The command that repeats this run in our image: as the same user, with the same paths and variables. It names
 * variables, but has none of their values. The container has the network of the machine, for the store and the seal;
 * the sandbox in it has none.
 */
export function containerCommand(input: Input, sandbox: SandboxSettings, invocation: Invocation): string {
  const absolute = (path: string): string => resolve(invocation.cwd(), path);
  const isLinux = invocation.platform === 'linux';
  const [program, folder] = isLinux
    ? [absolute(sandbox.program), absolute(sandbox.folder)]
    : [ELSEWHERE.program, ELSEWHERE.folder];
  const written = new Set([...(isLinux ? [folder] : []), ...writtenFolders(input)].map(absolute));
  const read = [...new Set([...readPaths(input, sandbox), program].map(absolute))];
  const options = [
    dockerRun(sandbox, invocation),
    [`--workdir=${invocation.cwd()}`, ...variableNames(input, sandbox).map((name) => `--env=${name}`)],
    ...[...written].map((path) => [mount(path)]),
    ...read.filter((path) => !written.has(path) && existsSync(path)).map((path) => [`${mount(path)},readonly`]),
    ...(isLinux ? [] : [[`${ELSEWHERE.volume}:ro`, `--tmpfs=${folder}:exec,mode=1777`]]),
  ];
  const run = [
    ...options.map(lineOf),
    imageVariable(input.version),
    lineOf(invocation.argv.slice(2).map(withoutPassword)),
    lineOf([`--work-dir=${folder}`, `--server-binary=${program}`]),
  ].join(' \\\n  ');
  return isLinux ? run : `${copyProgram(sandbox)} &&\n${run}`;
}

const lineOf = (words: readonly string[]): string => words.map(shellWord).join(' ');

/**
 * Stands for our image, and stops the shell until it is set. A release gets its registry after it was built, so this
 * program cannot know the name, and a guess would give the seal key to whoever owns that name.
 */
function imageVariable(version: string): string {
  return `"\${EXECUTOR_IMAGE:?set it to your image of backup-executor ${version}}"`;
}

/**
 * The volume with the server's program, and the paths in the container, on systems other than Linux. Those have no
 * program for Linux, and the folders that they share with a container cannot have sockets.
 */
const ELSEWHERE = {
  volume: '--volume=backup-executor-server:/server',
  program: '/server/program',
  folder: '/sandbox',
} as const;

function dockerRun({ maker = '' }: SandboxSettings, { getuid, getgid }: Invocation): string[] {
  // Vault's published program has this file capability, and cannot be executed without it.
  const capabilities = maker.startsWith('Vault') ? ['--cap-add=IPC_LOCK'] : [];
  return ['docker', 'run', '--rm', '--network=host', `--user=${getuid?.() ?? 0}:${getgid?.() ?? 0}`, ...capabilities];
}

function copyProgram({ maker = '' }: SandboxSettings): string {
  const [product, version = 'latest'] = maker.split(' ');
  const [image, name] = product === 'Vault' ? ['hashicorp/vault', 'vault'] : ['openbao/openbao', 'bao'];
  const options = ['--rm', '--user=0', ELSEWHERE.volume, '--entrypoint=sh'];
  const script = `cp "$(command -v ${name})" ${ELSEWHERE.program}`;
  return lineOf(['docker', 'run', ...options, `${image}:${version}`, '-c', script]);
}

/**
 * The `--mount` option for a path. Unlike `--volume`, it takes the colons of a time in a file name. Its fields are CSV.
 */
function mount(path: string): string {
  const field = (text: string): string => (/[,"\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  const source = existsSync(path) ? realpathSync(path) : path;
  return `--mount=type=bind,${field(`source=${source}`)},${field(`target=${path}`)}`;
}

function pathSettings(settings: Settings, { isWritten }: { readonly isWritten: boolean }): string[] {
  return Object.entries<Setting<unknown>>(SETTINGS)
    .filter(([name, { value }]) => (value === 'FILE' || value === 'DIR') && WRITTEN.has(name) === isWritten)
    .map(([name]) => settings[name as SettingName])
    .filter((path) => typeof path === 'string');
}

function writtenFolders({ settings, options: { file } }: Input): string[] {
  const files = [...pathSettings(settings, { isWritten: true }), ...(typeof file === 'string' ? [file] : [])];
  return files.map((path) => dirname(path));
}

function readPaths(input: Input, { seal }: SandboxSettings): string[] {
  const { settings, argument, options, env } = input;
  const snapshots = typeof options.backup === 'string' ? [options.backup] : argument.split('\n');
  return [
    ...snapshots.flatMap((path) => [path, manifestKey(path)]),
    ...pathSettings(settings, { isWritten: false }),
    ...(seal === undefined ? [] : [...filesOf(seal), seal.pluginSettings.plugin_directory]),
    ...(settings.provider === 'file' ? [settings.bucket] : []),
    ...Object.entries(env).map(([name, path]) => (NAMES_FILE.test(name) ? path : undefined)),
    ...LOGIN_FOLDERS.map((name) => (usesHome(input) ? resolve(env.HOME ?? '/', name) : undefined)),
  ].filter((path): path is string => typeof path === 'string' && path !== '');
}

/** Variables whose value is a path. */
const NAMES_FILE =
  /(^|_)((AWS|AZURE)_\w+_(FILE|BUNDLE|PATH)|GOOGLE_APPLICATION_CREDENTIALS|(BAO|VAULT)_(CACERT|CAPATH|CLIENT_CERT|CLIENT_KEY))$/;

function usesHome({ settings }: Input): boolean {
  return hasStore(settings) && settings.provider !== 'file';
}

function variableNames(input: Input, sandbox: SandboxSettings): string[] {
  const ofSettings = new Set(Object.values<Setting<unknown>>(SETTINGS).map(({ env }) => env));
  const isNeeded = (name: string): boolean =>
    ofSettings.has(name) || name in sandbox.env || name.startsWith(SERVER_ENV) || OTHER_VARIABLES.test(name);
  // The image has its own CAs.
  const names = Object.keys(input.env).filter((name) => isNeeded(name) && !name.startsWith('SSL_CERT_'));
  return [...new Set([...names, ...(usesHome(input) ? ['HOME'] : [])])].sort();
}
