import type { S3ClientConfig } from '@aws-sdk/client-s3';
import { loginKeysIn, type StoreCredentials } from '../../api/credentials.ts';
import type { Target } from '../../api/target.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { readText } from '../../base/given-text.ts';
import { byPlace, field, flag, joinWords, type Words, words } from '../../base/words.ts';
import { connectionFailure, isRetryableStatus, LoginFailure } from '../common/failure.ts';
import type { StoreContext } from '../common/transport.ts';
import { IDENTITY_HOLDER, THE_SECRET } from '../common/wording.ts';
import type { AccessKey, CredentialsProvider, S3Identity } from './ambient.ts';
import { s3StatusOf } from './failure.ts';

type Credentials = NonNullable<S3ClientConfig['credentials']>;

/**
 * The credentials that sign the requests: the keys in the credentials Secret, the role of the target with the pod's web
 * identity, or, with neither, those that the SDK finds (environment, web identity, EKS Pod Identity, container,
 * instance). With any of them, one more role can be assumed: `assumeRole`.
 * @throws {Failure} `config` for keys that are incomplete, or combined with a role for the web identity
 */
export function s3Credentials(
  { roleArn, assumeRole, region }: Target,
  { credentials, transport }: StoreContext,
): Credentials {
  const keys = staticKeys(credentials);
  if (keys !== undefined && roleArn !== undefined) {
    throw new Failure(
      'config',
      words`${field('target.roleArn')}: cannot be combined with accessKeyId and secretAccessKey`,
      {
        hint: joinWords(
          [
            joinWords([
              'Remove these two to use the role with the web identity of ',
              words`${byPlace({ kubernetes: 'the pod', machine: 'this machine' })},`,
            ]),
            joinWords([
              words`or remove ${field('target.roleArn')} to use them. `,
              words`A role to assume with them belongs in ${field('target.assumeRole')}.`,
            ]),
          ],
          ' ',
        ),
      },
    );
  }
  if (keys !== undefined && assumeRole === undefined) return keys;
  return explained({ keys, roleArn, assumeRole, region: credentials.region || region, transport });
}

function staticKeys(secret: StoreCredentials): AccessKey | undefined {
  const given = loginKeysIn('s3', Object.keys(secret));
  if (given.length === 0) return undefined;
  const { accessKeyId, secretAccessKey, sessionToken } = secret;
  if (!accessKeyId || !secretAccessKey) {
    throw new Failure('config', `credentials: ${accessKeyId ? 'secretAccessKey' : 'accessKeyId'} is missing`, {
      hint: words`${THE_SECRET} needs accessKeyId and secretAccessKey; it has ${given.join(', ')}.`,
    });
  }
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

/**
 * Loads `ambient.ts` on demand, and returns its provider: with keys in a Secret, most processes never need it. It is a
 * module of ours because the bundle has no names for a CommonJS package that is imported dynamically.
 */
async function providerFor(identity: S3Identity): Promise<CredentialsProvider> {
  return (await import('./ambient.ts')).providerFor(identity);
}

/** The provider, with errors that report that the login failed, not a request to the store. */
function explained(identity: S3Identity): CredentialsProvider {
  let chosen: Promise<CredentialsProvider> | undefined;
  const provide: CredentialsProvider = async (options) => {
    try {
      chosen ??= providerFor(identity);
      return await (
        await chosen
      )(options);
    } catch (error) {
      throw (
        connectionFailure(error, "AWS's token service", identity.transport.proxies) ??
        new LoginFailure(`no AWS credentials: ${messageOf(error)}`, {
          retryable: isRetryable(error),
          hint: hintFor(identity, error),
          cause: error,
        })
      );
    }
  };
  return async (options) => {
    const keys = await provide(options);
    // The SDK takes variables as they are, also the placeholders of our sample.
    readText(Buffer.from(keys.accessKeyId), 'the access key ID (AWS_ACCESS_KEY_ID)', 'name');
    readText(Buffer.from(keys.secretAccessKey), 'the secret key (AWS_SECRET_ACCESS_KEY)', 'password');
    return keys;
  };
}

function hintFor({ assumeRole }: S3Identity, error: unknown): Words {
  if (assumeRole === undefined || s3StatusOf(error) !== 403) {
    return joinWords([
      words`Set ${byPlace({ kubernetes: 'credentialsSecretRef', machine: flag('credentials-dir') })}, `,
      words`or give ${IDENTITY_HOLDER} an IAM role.`,
    ]);
  }
  return (
    `Allow sts:AssumeRole on ${assumeRole.roleArn}, ` +
    'and name the calling identity and the externalId in its trust policy.'
  );
}

function isRetryable(error: unknown): boolean {
  const status = s3StatusOf(error);
  if (status !== undefined) return isRetryableStatus(status);
  // The SDK reports this both for an agent that is not listening yet and where there is none.
  return messageOf(error).startsWith('Could not load credentials from any providers');
}
