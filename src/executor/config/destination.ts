import { loginKeysIn } from '../../api/credentials.ts';
import type { Settings } from '../../api/settings.ts';
import { COPY_PART_SIZE, type Target } from '../../api/target.ts';
import { isSameLocation, isSameService, sameLocation } from '../../api/target-location.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { ofDestination, words } from '../../base/words.ts';
import { hasStore, locationOf, targetOf } from './repository.ts';
import { readSecretFolder } from './secret-folder.ts';
import { readSettings } from './settings.ts';

/** Variables in which the SDK of a provider finds keys. */
const KEY_VARIABLES = {
  s3: ['AWS_ACCESS_KEY_ID', 'AWS_PROFILE'],
  gcs: ['GOOGLE_APPLICATION_CREDENTIALS'],
  azure: ['AZURE_CLIENT_SECRET', 'AZURE_CLIENT_CERTIFICATE_PATH'],
  file: [],
} as const;

/** Variables that send an S3 client without an endpoint to another store than AWS. */
const ENDPOINT_VARIABLES = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'];

/**
 * The settings of a copy's destination. Store, credentials and retention come from the file alone. Only what describes
 * the cluster defaults to the source's: namespace, name, origin, addresses and the accepted backup. So do `keepLostFor`
 * and the wait for listings, which a Job may have only as variables.
 * @param env only checked for variables that an SDK would apply to both stores
 * @throws {Failure} `config`
 */
export async function destinationOf(file: string, source: Settings, env: NodeJS.ProcessEnv): Promise<Settings> {
  const { namespace, cluster } = locationOf(source);
  // The source's faults come first.
  targetOf(source);
  if (/^[a-z\d]+:\/\//i.test(file)) {
    throw new Failure('config', '--to: takes a file with the settings of the destination, not a URL', {
      hint: 'Write its provider, bucket and credentials-dir into a file of the same form as --config.',
    });
  }
  const { settings: own, failure } = await readSettings({ config: file }, {}, undefined, '--to');
  if (failure !== undefined) throw failure;
  const { origin, address, acceptedBackup, listingWait, keepLostFor } = source;
  const defaults = {
    namespace,
    cluster,
    origin,
    address,
    acceptedBackup,
    listingWait,
    // The file's `keepLostFor` may be in its `retention`, which a single setting would override.
    ...(own.retention?.keepLostFor === undefined && { keepLostFor }),
    partSize: COPY_PART_SIZE,
  };
  const settings = { ...defaults, ...own } as Settings;
  const refusal = (problem: Failure): Failure => problem.with({ message: words`--to: ${file}: ${problem.words}` });
  if (settings.namespace !== namespace || settings.cluster !== cluster)
    throw refusal(otherCluster(`${namespace}/${cluster}`));
  if (!hasStore(settings))
    throw refusal(new Failure('config', 'bucket is missing', { hint: `Write bucket into ${file}.` }));
  const problem = problemOf(source, settings, env);
  if (problem !== undefined) throw refusal(problem);
  return settings;
}

/** Why a destination would get the location, the endpoint or the identity of its source. */
function problemOf(source: Settings, destination: Settings, env: NodeJS.ProcessEnv): Failure | undefined {
  const from = targetOf(source);
  const isSourceAmbient = !hasLogin(from, source);
  try {
    const to = targetOf(destination);
    if (isSameLocation(from, to)) return withDestinationSettings(sameLocation());
    return (
      sharedEndpoint(to, env) ??
      (isSourceAmbient && !hasLogin(to, destination) ? sharedIdentity(from, to, env) : undefined)
    );
  } catch (error) {
    throw withDestinationSettings(asFailure(error));
  }
}

function otherCluster(own: string): Failure {
  return new Failure('config', `names another cluster than ${own}`, {
    hint: 'A copy keeps the namespace and the name of its cluster. To separate it from others, set path-prefix.',
  });
}

/**
 * The failure with its settings named as in the file of `--to`. A hint to set a flag or a variable would change the
 * source.
 */
export function withDestinationSettings(failure: Failure): Failure {
  const { words: message, hintWords: hint } = failure;
  return failure.with({ message: ofDestination(message), hint: hint && ofDestination(hint) });
}

function hasLogin({ provider, roleArn }: Target, { credentialsDir }: Settings): boolean {
  if (provider === 'file' || roleArn !== undefined) return true;
  if (credentialsDir === undefined) return false;
  return loginKeysIn(provider, Object.keys(readSecretFolder(credentialsDir))).length > 0;
}

function sharedEndpoint({ provider, endpoint }: Target, env: NodeJS.ProcessEnv): Failure | undefined {
  const variable = ENDPOINT_VARIABLES.find((name) => env[name]);
  if (provider !== 's3' || endpoint !== undefined || variable === undefined) return undefined;
  return new Failure('config', `has no endpoint, so ${variable} would apply to the destination too`, {
    hint: 'Write endpoint into the file, such as https://s3.amazonaws.com.',
  });
}

/**
 * The failure if a destination without credentials would get those of the source. Two buckets of one service may share
 * the identity of the machine, but never keys in the source's variables.
 */
function sharedIdentity(from: Target, to: Target, env: NodeJS.ProcessEnv): Failure | undefined {
  if (from.provider !== to.provider) return undefined;
  const variable = KEY_VARIABLES[to.provider].find((name) => env[name]);
  if (variable === undefined && isSameService(from, to)) return undefined;
  const which = variable === undefined ? 'identity' : `credentials in ${variable}`;
  return new Failure('config', `has no credentials, so the destination would get the source's ${which}`, {
    hint: 'Give the destination its own: write credentials-dir into the file.',
  });
}
