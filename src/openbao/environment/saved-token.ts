import { statSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { Failure } from '../../base/failure.ts';
import { readText } from '../../base/given-text.ts';
import { parseJson } from '../../base/json.ts';
import { readNamedFile } from '../../base/named-file.ts';
import { type Words, words } from '../../base/words.ts';
import { BAO } from '../../printed/bao.ts';
import { type Variable, variableIn } from './variables.ts';

/** Milliseconds for a token helper, which may ask for a passphrase. */
const HELPER_TIMEOUT_MS = 120_000;

/**
 * The token that `bao` or `vault` would use, and where it is from: a variable, the token helper, or the file of the
 * last login.
 * @param address of the server, for a helper that has tokens of several
 * @throws {Failure} `config` if the helper fails, or the text is no token
 */
export function tokenIn(env: NodeJS.ProcessEnv, address: string): Variable | undefined {
  const found = variableIn(env, 'TOKEN') ?? savedToken(env, address);
  const value = found && plainToken(readText(Buffer.from(found.value), found.name, 'line'), found.name);
  return found && value ? { name: found.name, value } : undefined;
}

/**
 * A token that can be sent as it is.
 * @param name where it is from, for messages
 * @throws {Failure} `config` for the content of a wrapped sink, or a token with a comment
 */
export function plainToken(text: string, name: Words): string {
  if (text.startsWith('{')) {
    throw new Failure('config', words`${name}: is JSON, as a wrapped or encrypted sink has it, not a token`, {
      hint: `Use a sink without wrap_ttl and dh_type, or unwrap the token first: ${BAO.unwrap({ field: 'token' })}`,
    });
  }
  if (!text.includes(' ')) return text;
  throw new Failure('config', words`${name}: the token contains a space`, {
    hint: 'Remove what follows the token. In an environment file of systemd, a comment needs a line of its own.',
  });
}

function savedToken(env: NodeJS.ProcessEnv, address: string): Variable | undefined {
  const home = env.HOME || homedir();
  const configured = variableIn(env, 'CONFIG_PATH')?.value.replace(/^~(?=\/)/, () => home);
  const configs = configured === undefined ? [join(home, '.bao'), join(home, '.vault')] : [configured];
  const [helper] = configs.flatMap((file) => helperIn(file) ?? []);
  const fromHelper = helper && runHelper(helper, { ...env, BAO_ADDR: address, VAULT_ADDR: address });
  if (fromHelper) return { name: `the token helper ${helper}`, value: fromHelper };
  const file = variableIn(env, 'TOKEN_PATH')?.value ?? join(home, '.vault-token');
  return hasContent(file) ? { name: file, value: readNamedFile(file, 'the saved token', 'any') } : undefined;
}

/** Whether a file exists and is not empty. Any error means no, since a service may have no home, or no access to it. */
function hasContent(file: string): boolean {
  try {
    const found = statSync(file);
    return found.isFile() && found.size > 0;
  } catch {
    return false;
  }
}

/** Matches `token_helper`, the only setting of the client's configuration file, in HCL or JSON. */
const HELPER = /^[\s{]*"?token_helper"?\s*[=:]\s*("(?:[^"\\\n]|\\.)*")/m;

function helperIn(file: string): string | undefined {
  if (!hasContent(file)) return undefined;
  const text = readNamedFile(file, 'the configuration of the client', 'any');
  const [, quoted = ''] = HELPER.exec(text.replace(/^\s*\/\*[^]*?\*\//gm, '')) ?? [];
  const path = parseJson(quoted);
  return typeof path === 'string' && path !== '' ? resolve(path) : undefined;
}

function runHelper(path: string, env: NodeJS.ProcessEnv): string {
  // Few runs have a helper, so the module is loaded on demand.
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const { status, stdout, error } = spawnSync(path, ['get'], {
    env,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: HELPER_TIMEOUT_MS,
  });
  if (status === 0) return stdout.trim();
  const cause = (error as NodeJS.ErrnoException | undefined)?.code ?? `exit code ${String(status)}`;
  throw new Failure('config', `the token helper ${path} failed (${cause})`, {
    hint: 'Correct token_helper in ~/.bao or ~/.vault, or set BAO_TOKEN.',
  });
}
