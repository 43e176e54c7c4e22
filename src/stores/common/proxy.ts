import { isIPv4 } from 'node:net';
import { Failure, messageOf } from '../../base/failure.ts';
import { type NetworkProblem, networkProblem } from '../../base/network.ts';
import { withPlainScheme } from '../../base/urls.ts';
import { byPlace, joinWords, type Words, words } from '../../base/words.ts';
import { CREDENTIALS } from './wording.ts';

/** Addresses where a node provides its pods with an identity. A proxy would get that of another machine. */
const ON_THE_NODE = [
  '169.254.169.254',
  'fd00:ec2::254',
  'metadata.google.internal',
  'metadata.google.internal.',
  // Agents of ECS and EKS that provide credentials for containers.
  '169.254.170.2',
  '169.254.170.23',
  'fd00:ec2::23',
];

/** The proxies of one store. The URLs can contain a password. */
export interface Proxies {
  /** For https:// URLs. */
  readonly https: string | undefined;
  /** For http:// URLs. */
  readonly http: string | undefined;
  /** Hosts that are reached directly, in the form in which Node reads NO_PROXY. */
  readonly exceptions: string;
}

/**
 * The given proxy, else those in HTTPS_PROXY and HTTP_PROXY. NO_PROXY applies to both.
 * @param name what the user calls the setting, for messages
 * @throws {Failure} `config` for an invalid address; the message does not show it, because it can contain a password
 */
export function proxiesFor(proxy: string | undefined, name: Words, environment: NodeJS.ProcessEnv): Proxies {
  const given = proxy ? httpProxy(proxy, name) : undefined;
  const fromEnvironment = (variable: string): string | undefined => {
    const spelling = [variable.toLowerCase(), variable].find((each) => environment[each]);
    return spelling && checked(environment[spelling] ?? '', spelling);
  };
  const exceptions = (environment['no_proxy'] || environment['NO_PROXY'] || '').split(/[\s,]+/).flatMap(inAllForms);
  return {
    https: given ?? fromEnvironment('HTTPS_PROXY'),
    http: given ?? fromEnvironment('HTTP_PROXY'),
    exceptions: [...new Set([...exceptions, ...ON_THE_NODE])].filter((host) => host !== '').join(),
  };
}

/**
 * An entry of NO_PROXY with all that it means to curl: for Node, a name does not include its subdomains, and subnets do
 * not exist.
 */
function inAllForms(entry: string): string[] {
  if (/^[^.:*/][^:*/]*$/.test(entry) && /[a-z]/i.test(entry)) return [entry, `.${entry}`];
  const [, address = '', bits = ''] = /^([\d.]+)\/(\d+)$/.exec(entry) ?? [];
  if (!isIPv4(address)) return [entry];
  const size = 2 ** (32 - Number(bits));
  const number = address.split('.').reduce((sum, byte) => sum * 256 + Number(byte), 0);
  const first = number - (number % size);
  return [entry, `${toIPv4(first)}-${toIPv4(first + size - 1)}`];
}

function toIPv4(number: number): string {
  return [24, 16, 8, 0].map((shift) => (number >>> shift) & 255).join('.');
}

/**
 * The URL of an HTTP or HTTPS proxy. Any other kind is refused: Node would ignore it, and connect to the store
 * directly.
 */
function httpProxy(address: string, name: Words): string {
  const url = checked(address, name);
  if (/^https?:/.test(url)) return url;
  throw unusable(name);
}

/** The address of a proxy as a valid URL; throws `config` if it is none. `http://` can be omitted. */
function checked(address: string, name: Words): string {
  const whole = withPlainScheme(address.includes('://') ? address : `http://${address}`);
  const url = /\s/.test(whole) ? null : URL.parse(whole);
  if (url === null || !isDecodable(url.username + url.password)) throw unusable(name);
  return whole;
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

function unusable(name: Words): Failure {
  return new Failure('config', words`${name}: is not the URL of an HTTP proxy`, {
    hint: 'Write it like http://proxy.example.com:3128, with special characters of a password encoded, such as %40.',
  });
}

/** A problem whose fix may name a setting. */
type StoreProblem = Omit<NetworkProblem, 'hint'> & { readonly hint?: Words };

/** What is wrong with the connection to a store, including proxies; undefined for an error of any other kind. */
export function connectionProblem(error: unknown, proxies?: Proxies): StoreProblem | undefined {
  const refusal = proxyRefusal(error);
  if (refusal !== undefined) return refusal;
  const problem = networkProblem(error);
  if (problem === undefined) return undefined;
  const message = messageOf(error);
  const proxy = [proxies?.https, proxies?.http]
    .map((address) => URL.parse(address ?? ''))
    .find((url) => url && (message.endsWith(`:${url.port || 80}`) || message.endsWith(` ${url.hostname}`)));
  return proxy ? { ...problem, description: `the proxy ${proxy.origin}: ${problem.description}` } : problem;
}

/** How Node reports that a proxy refused to connect to the store. The message contains no user or password. */
const REFUSAL = /tunnel to (\S+) via (\S+?)\/?: HTTP\/\S+ (\d+)\s*(.*)/;

function proxyRefusal(error: unknown): StoreProblem | undefined {
  if (!Error.isError(error)) return undefined;
  if ((error as NodeJS.ErrnoException).code !== 'ERR_PROXY_TUNNEL') return proxyRefusal(error.cause);
  const [, store = '', proxy = '', status = '', reason = ''] = REFUSAL.exec(error.message) ?? [];
  if (status === '') return { description: 'the proxy does not respond', retryable: true };
  return {
    description: `the proxy ${proxy} responds with ${status} ${reason}`.trim(),
    hint:
      status === '407'
        ? joinWords([
            words`Put the URL with user and password in ${CREDENTIALS}, `,
            words`${byPlace({ kubernetes: 'under the key', machine: 'in the file' })} proxy.`,
          ])
        : `Allow the proxy to connect to ${store}, or add the host to NO_PROXY.`,
    retryable: Number(status) >= 500,
  };
}
