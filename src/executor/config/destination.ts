import { loginKeysIn } from '../../api/credentials.ts';
import type { Settings } from '../../api/settings.ts';
import { isSameLocation, isSameService, sameLocation } from '../../api/target-location.ts';
import { COPY_PART_SIZE, type Target } from '../../api/target.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { locationOf, targetOf } from './repository.ts';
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
 * The settings of a copy's destination. Store, credentials and retention come from the file alone. Only what describes the cluster
 * defaults to the source's: namespace, name, origin, addresses and the accepted backup. So does the wait for listings, which a Job has
 * only as a variable.
 * @param env only checked for variables that an SDK would apply to both stores
 * @throws {Failure} `config`
 */
export async function destinationOf(
  file: string,
  source: Settings,
  env: NodeJS.ProcessEnv,
): Promise<Settings> {
  const { namespace, cluster } = locationOf(source);
  const from = targetOf(source);
  const isSourceAmbient = !hasLogin(from, source);
  try {
    const { settings: own, failure } = await readSettings({ config: file }, {});
    if (failure !== undefined) throw failure;
    const { origin, address, acceptedBackup, listingWait } = source;
    const settings = {
      namespace,
      cluster,
      origin,
      address,
      acceptedBackup,
      listingWait,
      partSize: COPY_PART_SIZE,
      ...own,
    } as Settings;
    if (settings.namespace !== namespace || settings.cluster !== cluster) {
      throw new Failure('config', `names another cluster than ${namespace}/${cluster}`, {
        hint: 'A copy keeps the namespace and the name of its cluster. To separate it from others, set path-prefix.',
      });
    }
    const to = targetOf(settings);
    if (isSameLocation(from, to)) throw sameLocation();
    requireOwnEndpoint(to, env);
    if (isSourceAmbient && !hasLogin(to, settings)) requireSharedIdentity(from, to, env);
    return settings;
  } catch (error) {
    throw inFile(file, asFailure(error));
  }
}

/** A hint to set a flag or a variable would change the source. */
function inFile(file: string, { code, message, hint }: Failure): Failure {
  const text = message.replace(/^--config: /, '');
  return new Failure(code, `--to: ${text.includes(file) ? '' : `${file}: `}${text}`, {
    hint: hint?.replace(/^Set --([a-z-]+) or [A-Z].*/, (_all, flag: string) => `Write ${flag} into ${file}.`),
  });
}

function hasLogin({ provider, roleArn }: Target, { credentialsDir }: Settings): boolean {
  if (provider === 'file' || roleArn !== undefined) return true;
  if (credentialsDir === undefined) return false;
  return loginKeysIn(provider, Object.keys(readSecretFolder(credentialsDir))).length > 0;
}

function requireOwnEndpoint({ provider, endpoint }: Target, env: NodeJS.ProcessEnv): void {
  const variable = ENDPOINT_VARIABLES.find((name) => env[name]);
  if (provider !== 's3' || endpoint !== undefined || variable === undefined) return;
  throw new Failure('config', `has no endpoint, so ${variable} would apply to the destination too`, {
    hint: 'Write endpoint into the file, such as https://s3.amazonaws.com.',
  });
}

/** Two buckets of one service may share the identity of the machine, but never keys in the source's variables. */
function requireSharedIdentity(from: Target, to: Target, env: NodeJS.ProcessEnv): void {
  if (from.provider !== to.provider) return;
  const variable = KEY_VARIABLES[to.provider].find((name) => env[name]);
  if (variable === undefined && isSameService(from, to)) return;
  const which = variable === undefined ? 'identity' : `credentials in ${variable}`;
  throw new Failure('config', `has no credentials, so the destination would get the source's ${which}`, {
    hint: 'Give the destination its own: write credentials-dir into the file.',
  });
}
