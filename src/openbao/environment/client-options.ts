import { validateHeaderName, validateHeaderValue } from 'node:http';
import tls from 'node:tls';
import * as z from 'zod';
import { readCertificates } from '../../base/certificates.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { readNamedFile } from '../../base/named-file.ts';
import { trustAlso } from '../../base/network.ts';
import { filesBelow, readOrSkip, systemCertificates } from '../../base/system-certificates.ts';
import { urlProblem } from '../../base/urls.ts';
import { byPlace, flag, joinWords, type Words, words } from '../../base/words.ts';
import type { ClientCertificate, ClientOptions } from '../route.ts';
import { tlsProblemOf } from '../tls.ts';
import { isOn, type Variable, variableIn } from './variables.ts';

/** The value of a setting or a variable, with its name for messages. */
interface Given {
  readonly name: Words;
  readonly value: string;
}

/** What a program has from its own flags. It takes precedence over the environment. */
export interface GivenOptions {
  readonly addresses: readonly string[];
  /** The file with the CAs to trust. With it, neither public CAs nor those of the machine are trusted. */
  readonly caFile?: Given | undefined;
  /** PEM certificates to trust as well, unless there is a `caFile`. */
  readonly extraCas?: readonly string[];
  readonly clientCert?: Given | undefined;
  readonly clientKey?: Given | undefined;
  readonly serverName?: string | undefined;
}

/** Receives the text of a warning, without the word "warning". */
export type Warn = (line: string) => void;

/**
 * How `bao` or `vault` would connect in this environment.
 * @throws {Failure} `config`, naming the variable
 */
export function clientOptionsIn(env: NodeJS.ProcessEnv, given: GivenOptions, warn: Warn): ClientOptions {
  const options = { proxy: proxyIn(env), headers: headersIn(env) };
  const usesTls = [...given.addresses, options.proxy].some((url) => url?.startsWith('https:'));
  if (!usesTls) return { ...options, ca: given.caFile && authoritiesIn(given.caFile).join('') };
  const skip = variableIn(env, 'SKIP_VERIFY');
  const skipVerify = isOn(skip);
  if (skipVerify) warn(`${skip?.name ?? ''} is set: the certificate of OpenBao is not verified`);
  const trust = trustIn(env, given, warn);
  const clientCertificate = clientCertificateIn(env, given);
  return {
    ...options,
    ...trust,
    secureContext: trust.extraCas && trustAlso(trust.extraCas, clientCertificate),
    skipVerify,
    serverName: given.serverName ?? variableIn(env, 'TLS_SERVER_NAME')?.value,
    clientCertificate,
  };
}

function authoritiesIn({ name, value }: Given): string[] {
  return readCertificates(readNamedFile(value, name, 'pem'), words`${name}: ${value}`);
}

/** Readers of the variables that add CAs. */
const CA_SOURCES: Readonly<Record<string, (variable: Variable) => string[]>> = {
  CACERT: authoritiesIn,
  CACERT_BYTES: ({ name, value }) => readCertificates(value, name),
  CAPATH: ({ name, value }) => {
    const texts = [value, ...filesBelow(value)].map(readOrSkip);
    return readCertificates(texts.join('\n'), `${name}: ${value}`);
  },
};

function trustIn(env: NodeJS.ProcessEnv, { caFile, extraCas: given = [] }: GivenOptions, warn: Warn): ClientOptions {
  const added = Object.entries(CA_SOURCES).flatMap(([name, read]) => {
    const variable = variableIn(env, name);
    if (variable === undefined || (name === 'CACERT' && caFile !== undefined)) return [];
    try {
      return read(variable);
    } catch (error) {
      // The server's certificate may not need it. If it does, the connection fails.
      warn(`${messageOf(error)}, so it is not obeyed`);
      return [];
    }
  });
  if (caFile !== undefined) return { ca: [...authoritiesIn(caFile), ...added].join(''), caSource: caFile.name };
  const extraCas = [...given, ...added, ...systemCertificates(env)];
  return extraCas.length === 0 ? {} : { extraCas };
}

function clientCertificateIn(env: NodeJS.ProcessEnv, given: GivenOptions): ClientCertificate | undefined {
  const cert = pemIn(env, 'CLIENT_CERT', given.clientCert);
  const key = pemIn(env, 'CLIENT_KEY', given.clientKey);
  if (cert === undefined || key === undefined) {
    const half = cert ?? key;
    if (half === undefined) return undefined;
    throw new Failure('config', words`${half.name} is set without ${cert ? 'its key' : 'its certificate'}`, {
      hint: joinWords([
        'Set both ',
        byPlace({
          kubernetes: 'BAO_CLIENT_CERT and BAO_CLIENT_KEY',
          machine: words`${flag('client-cert')} and ${flag('client-key')}`,
        }),
        ', or neither.',
      ]),
    });
  }
  const pair = { cert: cert.value, key: key.value };
  try {
    tls.createSecureContext(pair);
  } catch (error) {
    const description = tlsProblemOf(error)?.description ?? messageOf(error);
    throw new Failure('config', words`${cert.name} and ${key.name}: ${description}`, { cause: error });
  }
  return pair;
}

/** The text of the file that a flag or `<name>` names, else that of `<name>_BYTES`. */
function pemIn(
  env: NodeJS.ProcessEnv,
  name: string,
  file: Given | undefined = variableIn(env, name),
): Given | undefined {
  if (file === undefined) return variableIn(env, `${name}_BYTES`);
  return { name: file.name, value: readNamedFile(file.value, file.name, 'pem') };
}

/**
 * The URL of the proxy that the variables of `bao` name. HTTPS_PROXY is ignored: it is for the store, and where it is
 * set for that, OpenBao is rarely behind it.
 */
function proxyIn(env: NodeJS.ProcessEnv): string | undefined {
  const proxy = variableIn(env, 'PROXY_ADDR') ?? variableIn(env, 'HTTP_PROXY');
  if (proxy === undefined) return undefined;
  if (urlProblem(proxy.value) === undefined) return new URL(proxy.value).href;
  throw new Failure('config', `${proxy.name}: is not the URL of an HTTP proxy`, {
    hint: 'Write it like http://proxy.example.com:3128. SOCKS is not supported.',
  });
}

/** Matches the headers that we set ourselves. `vault` also refuses those that begin with `x-vault-`. */
const RESERVED = /^(x-vault-|(host|content-length|transfer-encoding|connection|expect)$)/;

function headersIn(env: NodeJS.ProcessEnv): Record<string, string> | undefined {
  const variable = variableIn(env, 'HEADERS');
  if (variable === undefined) return undefined;
  const { data } = z.record(z.string(), z.string()).safeParse(parseJson(variable.value));
  const headers = Object.entries(data ?? {}).map(([name, value]) => [name.toLowerCase(), value] as const);
  if (data !== undefined && headers.every(isAllowed)) return Object.fromEntries(headers);
  throw new Failure('config', `${variable.name}: is not a JSON object of HTTP headers that may be added`, {
    hint: 'Write it like {"X-Gateway-Key": "…"}, without headers that begin with X-Vault-.',
  });
}

function isAllowed([name, value]: readonly [string, string]): boolean {
  try {
    validateHeaderName(name);
    validateHeaderValue(name, value);
    return !RESERVED.test(name);
  } catch {
    return false;
  }
}
