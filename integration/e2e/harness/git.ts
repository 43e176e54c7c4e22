import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Secret } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { formatSealKeyFile, type KeyEntries, keysInData } from '../../../src/seal-keys/key-file.ts';
import type { NamespaceAccess } from './access.ts';
import type { SpecInput } from './managed.ts';
import { markKeysSaved } from './seal-keys.ts';
import type { StoreInCluster } from './stores/store.ts';
import type { Terminal } from './terminal.ts';

/** Applies `manifests/` as Argo CD or Flux would. */
export const SYNC_FROM_GIT = 'kubectl apply --server-side --force-conflicts --filename=manifests/';

/**
 * Writes what Git has of the cluster `bao` into `manifests/` of a terminal: its manifest, and the credentials of its S3
 * store.
 * @returns that folder
 */
export async function writeManifests(terminal: Terminal, spec: SpecInput, store: StoreInCluster): Promise<string> {
  const folder = join(terminal.folder, 'manifests');
  const { apiVersion, kind } = OpenBaoClusters;
  const cluster = { apiVersion, kind, metadata: { name: 'bao' }, spec };
  const secret = { apiVersion: 'v1', kind: 'Secret', ...store.secret('s3').object };
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'bao.json'), JSON.stringify(cluster));
  await writeFile(join(folder, 's3.json'), JSON.stringify(secret));
  return folder;
}

/** Saves the seal key of the cluster `bao` as `bao-seal-key.yaml` of a terminal. */
export async function saveSealKey(space: NamespaceAccess, terminal: Terminal): Promise<void> {
  const name = 'bao-unseal-key';
  const secret = await space.client.get(Secret, { namespace: space.name, name });
  const text = formatSealKeyFile(name, keysInData(secret?.data) as KeyEntries);
  await writeFile(join(terminal.folder, 'bao-seal-key.yaml'), text);
  await markKeysSaved(space.client, space.name);
}
