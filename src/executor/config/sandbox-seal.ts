import { accessSync, constants, existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { parseAllDocuments } from 'yaml';
import * as z from 'zod';
import { SERVER_ENV } from '../../api/sandbox.ts';
import { fitOf } from '../../archive/fit.ts';
import { baoVariable } from '../../base/environment.ts';
import { asFailure, Failure, messageOf } from '../../base/failure.ts';
import { readText } from '../../base/given-text.ts';
import { type Block, joinItems, parseConfiguration } from '../../base/hcl.ts';
import { readDocument, readRepeatably } from '../../base/named-file.ts';
import { flag, type Words, words } from '../../base/words.ts';
import { requireShallowYaml } from '../../base/yaml-depth.ts';
import { type Seal, sealIn, sealsIn } from '../../sandbox/seal-configuration.ts';

const FLAG = flag('seal-file');
const CONFIGURATION_FILE = /\.(hcl|json)$/;
const FILE_URL = 'file://';
/** Options of the built-in seals that are plain paths. */
const PATH_OPTIONS = /^((tls_)?(ca_cert|client_cert|client_key)|tls_ca_path|server_ca|credentials|lib)$/;

/**
 * Reads the seal from the configuration of a server: a file, or a folder as `-config` takes it.
 * @param type of the seal under which the backup was made, if that is known
 * @param isDisabled takes only a disabled seal of that type
 * @returns undefined if it has none, as with a Shamir seal
 * @throws {Failure} `config`
 */
export function readSeal(
  path: string,
  env: NodeJS.ProcessEnv,
  type?: string,
  { isDisabled = false } = {},
): Seal | undefined {
  const configuration = readServerConfiguration(path);
  requireOneSeal(path, configuration);
  const seal = sealIn(configuration, { type, isDisabled, override: baoVariable(env, 'SEAL_TYPE') });
  return seal && withPaths(seal, isFolder(path) ? path : dirname(path));
}

/**
 * Reads the configuration of a server into its JSON form: a file, or a folder as `-config` takes it.
 * @throws {Failure} `config`
 */
export function readServerConfiguration(path: string): Block {
  const items = (isFolder(path) ? filesIn(path) : [path]).flatMap(readBlocks).flatMap((block) => Object.entries(block));
  // The server ignores the case of these names.
  return joinItems(items.map(([name, value]) => [name.toLowerCase(), value]));
}

function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}

function filesIn(folder: string): string[] {
  let names: string[];
  try {
    names = readdirSync(folder).sort();
  } catch (error) {
    throw new Failure('config', words`${FLAG}: ${messageOf(error)}`, { cause: error });
  }
  const files = names
    .filter((name) => CONFIGURATION_FILE.test(name) && !name.startsWith('.#'))
    .map((name) => join(folder, name))
    .filter((file) => statSync(file, { throwIfNoEntry: false })?.isDirectory() !== true && !isBlank(file));
  if (files.length > 0) return files;
  throw new Failure('config', words`${FLAG}: the folder ${folder} has no .hcl or .json file`, {
    hint: 'Name what the servers get as -config.',
  });
}

/** Whether a file is blank. A file that cannot be read is not known to be blank. */
function isBlank(file: string): boolean {
  try {
    return readText(readRepeatably(file), file, 'any') === '';
  } catch {
    return false;
  }
}

/** Whether a text is the manifest of a ConfigMap, in which the official chart keeps the configuration. */
export function isConfigMap(text: string): boolean {
  return /^kind:\s*["']?ConfigMap\b|"kind"\s*:\s*"ConfigMap"/m.test(text);
}

const configMapSchema = z.object({ data: z.record(z.string(), z.string()) });

function filesInConfigMap(text: string, file: string): string[] {
  requireShallowYaml(text, words`${FLAG}: ${file}`);
  return parseAllDocuments(text, { logLevel: 'silent' })
    .flatMap((document) => Object.entries(configMapSchema.safeParse(document.toJS()).data?.data ?? {}))
    .flatMap(([name, content]) => (CONFIGURATION_FILE.test(name) ? [content] : []));
}

function readBlocks(file: string): Block[] {
  const text = readDocument(file, FLAG);
  const texts = isConfigMap(text) ? filesInConfigMap(text, file) : [text];
  try {
    return texts.map((each) => parseConfiguration(each));
  } catch (error) {
    throw new Failure('config', words`${FLAG}: ${file}, ${asFailure(error).words}`, {
      cause: error,
      hint: 'Name the configuration of the servers, in HCL or JSON, or the file of kubectl openbao seal-key save.',
    });
  }
}

function requireOneSeal(path: string, configuration: Block): void {
  const enabled = sealsIn(configuration).filter(({ isDisabled }) => !isDisabled);
  if (enabled.length < 2) return;
  const types = enabled.map(({ type }) => type).join(', ');
  throw new Failure('config', words`${FLAG}: ${path} has ${enabled.length} seals that are enabled: ${types}`, {
    hint: 'A server takes only one. Remove the others, or give them disabled = true.',
  });
}

/**
 * Resolves those relative paths of a seal that exist only in the folder of its configuration. The server reads a
 * relative path from its working directory, which is often that folder.
 */
function withPaths(seal: Seal, folder: string): Seal {
  const locate = (path: string): string =>
    isAbsolute(path) || existsSync(path) || !existsSync(join(folder, path)) ? path : resolve(folder, path);
  const options = Object.entries(seal.options).map(([name, value]): [string, unknown] => {
    const path = pathIn(name, value);
    return [name, path === undefined ? value : String(value).slice(0, -path.length) + locate(path)];
  });
  const { plugin_directory: plugins } = seal.pluginSettings;
  return {
    ...seal,
    options: Object.fromEntries(options),
    pluginSettings: {
      ...seal.pluginSettings,
      ...(typeof plugins === 'string' && { plugin_directory: locate(plugins) }),
    },
  };
}

function pathIn(option: string, value: unknown): string | undefined {
  if (typeof value !== 'string') return undefined;
  if (value.startsWith(FILE_URL)) return value.slice(FILE_URL.length) || undefined;
  return PATH_OPTIONS.test(option) && value !== '' ? value : undefined;
}

/** The files that the options of a seal name, as far as they exist. */
export function filesOf({ options }: Seal): string[] {
  return Object.entries(options)
    .flatMap(([name, value]) => pathIn(name, value) ?? [])
    .filter((path) => existsSync(path));
}

/**
 * A warning for each relative file that is taken from the working directory, although the configuration has another
 * next to it.
 * @param path of the configuration
 */
export function ambiguousFiles(seal: Seal, path: string): string[] {
  const folder = isFolder(path) ? path : dirname(path);
  return filesOf(seal)
    .filter((file) => !isAbsolute(file))
    .map((file) => ({ used: resolve(file), other: resolve(folder, file) }))
    .filter(({ used, other }) => existsSync(other) && realpathSync(used) !== realpathSync(other))
    .map(({ used, other }) => `the seal uses ${used} of the working directory, not ${other}`);
}

/**
 * Fails early if the configuration is that of another server, before its seal is contacted.
 * @param needed type of the backup's seal
 * @throws {Failure} `config`
 */
export function requireType({ type }: Seal, needed: string): void {
  if (fitOf({ sealType: needed }, { sealType: type }, { isForced: false }).fits) return;
  throw new Failure('config', words`${FLAG}: has the ${type} seal, but the backup needs its ${needed} seal`, {
    hint: 'Name the configuration that the servers had when the snapshot was made.',
  });
}

/**
 * Fails early if a transit seal would take its address from the shell, where that is usually the live cluster's.
 * @param passed variables of the sandbox
 * @throws {Failure} `config`
 */
export function requireAddress(
  { type, options }: Seal,
  env: NodeJS.ProcessEnv,
  passed: Readonly<Record<string, string>>,
): void {
  const name = ['BAO_ADDR', 'VAULT_ADDR'].find((each) => env[each]);
  const hasAddress = Boolean(options.address) || Object.keys(passed).some((each) => each.endsWith('_ADDR'));
  if (type !== 'transit' || name === undefined || hasAddress) return;
  throw new Failure(
    'config',
    words`${FLAG}: the transit seal has no address, and ${name} may be that of the live cluster`,
    {
      hint: `Set ${SERVER_ENV}VAULT_ADDR to the address of the seal, and ${SERVER_ENV}VAULT_TOKEN to its token.`,
    },
  );
}

/**
 * Fails early if a seal names a file or a variable that is missing. Otherwise that would look like a fault of the
 * backup.
 * @param env of the sandbox
 * @throws {Failure} `config`
 */
export function requireReferences({ type, options }: Seal, env: Readonly<Record<string, string>>): void {
  for (const [option, value] of Object.entries(options)) {
    if (variableFor(option, env) !== undefined) continue;
    const subject = words`${FLAG}: ${option} of the ${type} seal`;
    const [, scheme, name = ''] = /^(env|file):\/\/(.+)$/.exec(String(value)) ?? [];
    if (scheme === 'file') requireReadable(subject, name);
    if (scheme !== 'env' || env[name] !== undefined) continue;
    throw new Failure('config', words`${subject} is in the variable ${name}, which is not set`, {
      hint:
        `Export ${name} as the servers have it, for example from the EnvironmentFile of their unit. ` +
        'sudo drops it without -E.',
    });
  }
}

/** The name of the variable that replaces a seal's option, such as BAO_STATIC_SEAL_CURRENT_KEY, if one is set. */
function variableFor(option: string, env: Readonly<Record<string, string>>): string | undefined {
  return Object.keys(env).find((name) => name.endsWith(`_SEAL_${option.toUpperCase()}`));
}

/**
 * A warning for each option that a variable replaces: a rehearsal then shows nothing about the value in the file.
 * @param env of the sandbox
 */
export function replacedOptions({ type, options }: Seal, env: Readonly<Record<string, string>>): Words[] {
  const ofType = Object.entries(env).filter(([name, value]) => value && name.includes(`_${type.toUpperCase()}_`));
  return Object.entries(options).flatMap(([option, value]) => {
    const name = variableFor(option, Object.fromEntries(ofType));
    if (name === undefined || [env[name], `env://${name}`].includes(String(value))) return [];
    return words`the seal uses ${name}, not ${option} of ${FLAG}: the servers need that variable too`;
  });
}

function requireReadable(subject: Words, path: string): void {
  try {
    accessSync(path, constants.R_OK);
  } catch (error) {
    const { code = 'error' } = error as NodeJS.ErrnoException;
    const ifMissing = isAbsolute(path)
      ? 'Copy it from a server.'
      : 'It is neither in this folder nor next to the configuration: ' +
        'run the command in the working directory of the server.';
    throw new Failure('config', words`${subject}: cannot read ${path} (${code})`, {
      cause: error,
      hint: code === 'EACCES' ? 'Run the command as the user of the server.' : ifMissing,
    });
  }
}
