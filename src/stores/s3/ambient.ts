import type { S3ClientConfig } from '@aws-sdk/client-s3';
import { fromNodeProviderChain, fromTemporaryCredentials, fromTokenFile } from '@aws-sdk/credential-providers';
import type { Target } from '../../api/target.ts';
import type { StoreTransport } from '../common/transport.ts';

/** Gives the SDK credentials, and new ones before they expire. */
export type CredentialsProvider = Extract<NonNullable<S3ClientConfig['credentials']>, (...given: never[]) => unknown>;

/** The access key of a user. */
export interface AccessKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** How to log in. */
export interface S3Identity {
  readonly keys: AccessKey | undefined;
  /** Assumed with the pod's web identity. */
  readonly roleArn: string | undefined;
  /** The role to assume with the keys, or else with `roleArn` or the credentials that the SDK finds. */
  readonly assumeRole: Target['assumeRole'];
  readonly region: string;
  /** For STS and SSO. The SDK reaches the metadata services of nodes and containers with agents of its own. */
  readonly transport: StoreTransport;
}

const SESSION = 'openbao-backup';

/**
 * The role for the pod's web identity, or, without one, what the SDK finds; and the role to assume with that or the
 * keys.
 */
export function providerFor({ keys, roleArn, assumeRole, region, transport }: S3Identity): CredentialsProvider {
  const clientConfig = { region, requestHandler: transport.agents };
  const found = (): CredentialsProvider =>
    roleArn === undefined
      ? fromNodeProviderChain({ clientConfig })
      : fromTokenFile({ roleArn, roleSessionName: SESSION, clientConfig });
  if (assumeRole === undefined) return found();
  const { roleArn: RoleArn, externalId } = assumeRole;
  return fromTemporaryCredentials({
    masterCredentials: keys ?? found(),
    params: {
      RoleArn,
      RoleSessionName: SESSION,
      ...(externalId !== undefined && { ExternalId: externalId }),
    },
    clientConfig,
  });
}
