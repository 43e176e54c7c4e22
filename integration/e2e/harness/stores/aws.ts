import { desired } from '../../../../src/kube/apply.ts';
import { ConfigMap, Namespace } from '../../../../src/kube/kinds.ts';
import { NamespaceAccess } from '../access.ts';
import { AWS_DOMAIN, bucketService } from './manifests.ts';
import type { StoreInCluster } from './store.ts';

/** The Services of this namespace stand in for the buckets of AWS. */
const NAMESPACE = 's3-amazonaws-com';

/** Makes CoreDNS look for a bucket of AWS among the Services of {@link NAMESPACE}. */
const RULE = `rewrite stop name suffix .${AWS_DOMAIN}. .${NAMESPACE}.svc.cluster.local. answer auto`;

/**
 * Makes a bucket in MinIO that pods of the whole cluster find at `https://<name>.s3.amazonaws.com`, so that a manifest
 * for AWS works as it stands. The credentials Secret has to be that of `store`.
 */
export async function newAwsBucket(store: StoreInCluster, name: string): Promise<void> {
  await store.newBucket(name);
  await using aws = await NamespaceAccess.to(NAMESPACE);
  await aws.client.apply(Namespace, { metadata: { name: NAMESPACE } });
  await aws.apply(bucketService(store.namespace, name));
  await addDnsRule();
}

/** Adds the rule to CoreDNS, unless it is there from an earlier run. */
async function addDnsRule(): Promise<void> {
  await using system = await NamespaceAccess.to('kube-system');
  const { data } = await system.until(ConfigMap, 'coredns', 'is there', () => true);
  const corefile = data?.Corefile ?? '';
  if (!corefile.includes(RULE)) {
    const updated = corefile.replace('    errors\n', `    errors\n    ${RULE}\n`);
    await system.apply(desired(ConfigMap, { metadata: { name: 'coredns' }, data: { Corefile: updated } }));
    // CoreDNS would see the change by itself, in a minute or two.
    await system.kubectl('rollout', 'restart', 'deployment/coredns');
  }
  await system.kubectl('rollout', 'status', 'deployment/coredns', '--timeout=300s');
}
