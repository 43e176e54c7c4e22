import { globSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { parseAllDocuments } from 'yaml';
import type { ClusterManifest } from '../../src/api/testing/examples.ts';
import { hasDefaultLogins } from '../../src/controller/model/default-logins.ts';
import { codeBlocksIn } from './examples.ts';

/** Its data comes from a backup, and all logins with it. */
const RESTORED = 'docs/samples/restore.yaml';

/** Every whole OpenBaoCluster that a page or a sample shows. */
function clustersIn(file: string): ClusterManifest[] {
  const blocks = file.endsWith('.md') ? codeBlocksIn(file, 'yaml') : [readFileSync(file, 'utf8')];
  return blocks
    .flatMap((block) => parseAllDocuments(block))
    .map((document) => document.toJS() as ClusterManifest)
    .filter(({ kind }) => kind === 'OpenBaoCluster');
}

const clusters = globSync(['docs/**/*.md', 'docs/samples/*.yaml'])
  .filter((file) => file !== RESTORED)
  .flatMap((file) => clustersIn(file).map((cluster) => [file, cluster] as const))
  // The logins of external servers are created manually.
  .filter(([, { spec }]) => !('external' in spec))
  // The operator creates both logins.
  .filter(([, cluster]) => !hasDefaultLogins(cluster));

test.each(clusters)('in the cluster of %s people can log in, and backups too', (_file, { spec }) => {
  const { selfInit, backup } = spec as {
    readonly selfInit?: { readonly requests: readonly { readonly path: string }[] };
    readonly backup?: { readonly jwtAuthRole?: string };
  };
  const role = backup?.jwtAuthRole;
  const made = selfInit?.requests.map(({ path }) => path);
  expect(made).toEqual(
    expect.arrayContaining([
      ...['sys/auth/userpass', 'auth/userpass/users/admin'],
      ...(role === undefined ? [] : ['sys/auth/jwt', `auth/jwt/role/${role}`]),
    ]),
  );
});
