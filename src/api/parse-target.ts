import type * as z from 'zod';
import { Failure } from '../base/failure.ts';
import { trimSlashes } from '../base/paths.ts';
import { withPlainScheme } from '../base/urls.ts';
import { byPlace, field, joinWords, type Words, words } from '../base/words.ts';
import { type Target, targetSchema, withoutSecrets } from './target.ts';
import { conflictIn, type TargetProblem } from './target-rules.ts';

/** A field of a target. In Kubernetes a target may be at several paths, so the name begins with `target`. */
const nameInTarget = (path: string): Words => field(`target.${path}`);

/**
 * Checks a target and fills in its defaults.
 * @param nameOf what the user calls a field, from its path in the target, for messages
 * @throws {Failure} `config`, naming the first wrong field
 */
export function parseTarget(input: unknown, nameOf: (path: string) => Words = nameInTarget): Target {
  const failure = ({ field: path, description, hint }: TargetProblem): Failure =>
    new Failure('config', words`${nameOf(path)}: ${description}`, { hint });
  const result = targetSchema.safeParse(input, { reportInput: true });
  if (!result.success) throw failure(schemaProblem(result.error.issues[0]));
  const target = result.data;
  const wrong = conflictIn(target) ?? namingProblem(target);
  if (wrong !== undefined) throw failure(wrong);
  const { endpoint } = target;
  if (endpoint === undefined) return target;
  return { ...target, endpoint: withPlainScheme(withoutSecrets(endpoint)).replace(/\/+$/, '') };
}

function schemaProblem(issue: z.core.$ZodIssue | undefined): TargetProblem {
  const path = issue?.path.join('.') ?? '';
  if (issue?.code !== 'invalid_value') return { field: path, description: issue?.message ?? 'is not valid' };
  const given = String(issue.input);
  const values = issue.values.map(String);
  const meant = values.find((value) => value.toLowerCase() === given.trim().toLowerCase());
  const description = `"${given}" is not one of ${values.join(', ')}`;
  if (meant !== undefined) return { field: path, description, hint: `Write ${meant}.` };
  if (path !== 'provider') return { field: path, description };
  const folder = byPlace({ machine: ' A folder is file.' });
  return {
    field: path,
    description,
    hint: words`AWS, MinIO and other S3-compatible stores are s3.${folder}`,
  };
}

/** The fields of a target that lead to its bucket. */
export type Naming = Pick<Target, 'provider' | 'bucket' | 'endpoint' | 'pathPrefix' | 'azure'>;

/** A field that names the bucket in a wrong way. */
export interface NamingProblem extends TargetProblem {
  readonly field: 'bucket' | 'azure.container' | 'endpoint';
  readonly hint: Words;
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
  const path = container === undefined ? 'bucket' : 'azure.container';
  const name = container ?? bucket;
  const problem = addressInName(name, path, target) ?? wrongCharacters(name, target);
  return problem === undefined ? namedTwice(name, target) : { field: path, ...problem };
}

type Explanation = Omit<NamingProblem, 'field'>;

/** The hint to give fields these values, by their paths in the target. */
function write(values: Readonly<Record<string, string>>): Words {
  const entries = Object.entries(values);
  const settings = entries.map(([path, value]) => words`${nameInTarget(path)} to ${value}`);
  return byPlace({
    kubernetes: `Write ${entries.map(([path, value]) => `${path}: ${value}`).join(' and ')}.`,
    machine: words`Set ${joinWords(settings, ' and ')}.`,
  });
}

/** A name with a scheme or ARN in front of it, or with a folder after it. */
function addressInName(name: string, path: NamingProblem['field'], target: Naming): Explanation | undefined {
  const plain = name.trim().replace(/^(?:[a-z][a-z0-9]*:\/\/|arn:[a-z-]+:s3:::)/i, '');
  // S3 access points are named by their whole ARN.
  if (plain.startsWith('arn:') || (plain === name && !name.includes('/'))) return undefined;
  const description = `"${name}" is not the name of a bucket`;
  if (/^https?:/i.test(name)) {
    const endpoint = byPlace({ kubernetes: 'endpoint', machine: nameInTarget('endpoint') });
    return { description, hint: words`Write only the name. The URL of the store belongs in ${endpoint}.` };
  }
  const [bucket = '', ...folders] = plain.split('/').filter((part) => part !== '');
  const pathPrefix = trimSlashes([...folders, target.pathPrefix].join('/').replace(/\/{2,}/g, '/'));
  const asBucket =
    bucket === '' ? 'Write only the name.' : write({ [path]: bucket, ...(folders.length > 0 && { pathPrefix }) });
  // Only a machine has the provider file.
  return {
    description,
    hint: byPlace({ kubernetes: asBucket, machine: asFolder(name, target) ?? asBucket }),
  };
}

/** The fix for a bucket that is the path of a folder. With an endpoint, it is rather a bucket with a slash too many. */
function asFolder(name: string, { endpoint }: Naming): Words | undefined {
  const folder = name.trim().replace(/^file:\/\//i, '');
  if (endpoint !== undefined || !/^(~|\.{0,2})\//.test(folder)) return undefined;
  const provider = words`For a folder, set ${nameInTarget('provider')} to file`;
  if (folder === name && folder.startsWith('/')) return words`${provider}.`;
  return words`${provider} and ${nameInTarget('bucket')} to ${folder.startsWith('/') ? folder : 'its absolute path'}.`;
}

/** What a cloud allows in names. Emulators and other servers at a custom endpoint may allow more. */
interface NamingRule {
  /** Hosts of the cloud itself. */
  readonly hosts: RegExp;
  readonly form: RegExp;
  readonly description: string;
}

/**
 * The naming rules by provider. S3 has none: old AWS buckets, and S3-compatible stores, have names that AWS no longer
 * allows.
 */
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
    description: `contains the bucket ${name}, which has a setting of its own`,
    hint: write({ endpoint: [`${protocol}//${server}`, ...account].join('/') }),
  };
}
