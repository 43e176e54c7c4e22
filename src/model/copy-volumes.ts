import type { CopySpec } from '../api/cluster/copies.ts';
import { AWS_TOKEN_FILE } from '../api/cluster/variables.ts';
import type { Pod } from '../kube/kinds.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Container = PodSpec['containers'][number];

/** What a pod needs to log in to the store of a copy. */
export interface CopyAccess {
  readonly volumes: NonNullable<PodSpec['volumes']>;
  readonly volumeMounts: NonNullable<Container['volumeMounts']>;
  readonly env: NonNullable<Container['env']>;
  /** Where its Secret is mounted. */
  readonly credentialsDir: string | undefined;
}

const FOLDER = '/var/run/openbao';

/**
 * The volumes with the credentials of a copy.
 * @param hasAwsToken whether the pod has a web identity token for AWS already
 */
export function copyCredentials({ target }: Pick<CopySpec, 'target'>, hasAwsToken = false): CopyAccess {
  const { credentialsSecretRef: ref, roleArn } = target;
  const needsToken = roleArn !== undefined && !hasAwsToken;
  const serviceAccountToken = { path: 'token', audience: 'sts.amazonaws.com', expirationSeconds: 3_600 };
  const volumes = [
    ...(ref ? [{ name: 'copy-credentials', secret: { secretName: ref.name, defaultMode: 0o440 } }] : []),
    ...(needsToken ? [{ name: 'copy-aws', projected: { sources: [{ serviceAccountToken }] } }] : []),
  ];
  return {
    volumes,
    volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `${FOLDER}/${name}`, readOnly: true })),
    env: needsToken ? [{ name: AWS_TOKEN_FILE, value: `${FOLDER}/copy-aws/token` }] : [],
    credentialsDir: ref && `${FOLDER}/copy-credentials`,
  };
}
