import { Failure } from '../base/failure.ts';
import { trimSlashes } from '../base/paths.ts';
import { withPlainScheme } from '../base/urls.ts';
import { conflictIn, type TargetProblem } from './target-rules.ts';
import { targetSchema, withoutSecrets, type Target } from './target.ts';

/**
 * Checks a target and fills in its defaults.
 * @param nameOf what the user calls a field, from its path in the target, for messages
 * @throws {Failure} `config`, naming the first wrong field
 */
export function parseTarget(
  input: unknown,
  nameOf: (path: string) => string = (path) => `spec.backup.target.${path}`,
): Target {
  const result = targetSchema.safeParse(input);
  if (!result.success) {
    const issue = result.error.issues[0];
    throw new Failure(
      'config',
      `${nameOf(issue?.path.join('.') ?? '')}: ${issue?.message ?? 'is not valid'}`,
    );
  }
  const target = result.data;
  const wrong = conflictIn(target) ?? namingProblem(target);
  if (wrong !== undefined) throw new Failure('config', `${nameOf(wrong.field)}: ${wrong.description}`, wrong);
  const { endpoint } = target;
  if (endpoint === undefined) return target;
  return { ...target, endpoint: withPlainScheme(withoutSecrets(endpoint)).replace(/\/+$/, '') };
}

/** The fields of a target that lead to its bucket. */
export type Naming = Pick<Target, 'provider' | 'bucket' | 'endpoint' | 'pathPrefix' | 'azure'>;

/** A field that names the bucket in a wrong way. */
export interface NamingProblem extends TargetProblem {
  readonly field: 'bucket' | 'azure.container' | 'endpoint';
  readonly hint: string;
}

/**
 * Why a target does not lead to the intended bucket; undefined if it does, or if only the store can know.
 *
 * Some stores accept such a target and write the backup to another location, where no list shows it.
 */
export function namingProblem(target: Naming): NamingProblem | undefined {
  const { provider, bucket, azure } = target;
  if (provider === 'file') return undefined;
  const container = provider === 'azure' ? azure.container : undefined;
  const field = container === undefined ? 'bucket' : 'azure.container';
  const name = container ?? bucket;
  const problem = addressInName(name, field, target) ?? wrongCharacters(name, target);
  return problem === undefined ? namedTwice(name, target) : { field, ...problem };
}

type Explanation = Omit<NamingProblem, 'field'>;

/** A name with a scheme or ARN in front of it, or with a folder after it. */
function addressInName(
  name: string,
  field: NamingProblem['field'],
  { pathPrefix }: Naming,
): Explanation | undefined {
  const plain = name.trim().replace(/^(?:[a-z][a-z0-9]*:\/\/|arn:[a-z-]+:s3:::)/i, '');
  // S3 access points are named by their whole ARN.
  if (plain.startsWith('arn:') || (plain === name && !name.includes('/'))) return undefined;
  const description = `"${name}" is not the name of a bucket`;
  if (/^https?:/i.test(name))
    return { description, hint: 'Write only the name. The URL of the store belongs in endpoint.' };
  const [first = '', ...rest] = plain.split('/');
  const prefix = trimSlashes([...rest, pathPrefix].join('/').replace(/\/{2,}/g, '/'));
  const hasFolder = rest.some((part) => part !== '');
  return { description, hint: `Write ${field}: ${first}${hasFolder ? ` and pathPrefix: ${prefix}` : ''}.` };
}

/** What a cloud allows in names. Emulators and other servers at a custom endpoint may allow more. */
interface NamingRule {
  /** Hosts of the cloud itself. */
  readonly hosts: RegExp;
  readonly form: RegExp;
  readonly description: string;
}

/** Without S3: old AWS buckets, and S3-compatible stores, have names that AWS no longer allows. */
const RULES: Partial<Record<Target['provider'], NamingRule>> = {
  gcs: {
    hosts: /(^|\.)googleapis\.com$/,
    form: /^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/,
    description: 'Google allows lowercase letters, digits, hyphens, underscores and dots.',
  },
  azure: {
    hosts: /\.(core\.windows\.net|usgovcloudapi\.net|chinacloudapi\.cn)$/,
    form: /^(?:\$(?:root|web|logs)|[a-z0-9]+(?:-[a-z0-9]+)*)$/,
    description: 'Azure allows lowercase letters, digits and single hyphens.',
  },
};

function wrongCharacters(name: string, { provider, endpoint }: Naming): Explanation | undefined {
  const rule = RULES[provider];
  if (rule === undefined || rule.form.test(name)) return undefined;
  if (endpoint !== undefined && !rule.hosts.test(new URL(endpoint).hostname)) return undefined;
  return { description: `"${name}" cannot be the name of a bucket`, hint: rule.description };
}

/** Services whose host names can begin with the bucket. Any other host may just happen to be called like it. */
const SERVICES =
  /^(storage\.googleapis\.com|(?!vpce-).+\.(amazonaws\.com(\.cn)?|backblazeb2\.com|cloudflarestorage\.com|digitaloceanspaces\.com|linodeobjects\.com|scw\.cloud|wasabisys\.com|your-objectstorage\.com))$/;

function namedTwice(name: string, { provider, endpoint, azure }: Naming): NamingProblem | undefined {
  if (endpoint === undefined) return undefined;
  const { protocol, host, hostname, pathname } = new URL(endpoint);
  // Users often copy Google's endpoint with the path of its API.
  const ownPath = provider === 'gcs' ? pathname.replace(/^\/storage\/v1(?=\/|$)/, '') : pathname;
  const path = ownPath.split('/').filter((part) => part !== '');
  const account = provider === 'azure' && path[0] === azure.storageAccount ? path.splice(0, 1) : [];
  const inHost = provider !== 'azure' && host.startsWith(`${name}.`);
  const isService = inHost && SERVICES.test(hostname.slice(name.length + 1));
  if (path[0] !== name && !isService) return undefined;
  const server = isService ? host.slice(name.length + 1) : host;
  return {
    field: 'endpoint',
    description: `contains the bucket ${name}, which has a field of its own`,
    hint: `Write endpoint: ${[`${protocol}//${server}`, ...account].join('/')}.`,
  };
}
