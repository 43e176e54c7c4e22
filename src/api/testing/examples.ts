import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';

/** An OpenBaoCluster as a user writes it. */
export interface ClusterManifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: Fields;
}
type Fields = Readonly<Record<string, unknown>>;

/** The shortest cluster with backups. */
export const SMALLEST: ClusterManifest = {
  apiVersion: 'openbao.org/v1alpha1',
  kind: 'OpenBaoCluster',
  metadata: { name: 'backup-cluster' },
  spec: { backup: { jwtAuthRole: 'backup', target: { bucket: 'openbao-backups' } } },
};

/** The manifests of the backup guide: complete ones unchanged, and fragments merged into the smallest cluster. */
export function guideExamples(): [title: string, manifest: ClusterManifest][] {
  const text = readFileSync(join(import.meta.dirname, 'examples.yaml'), 'utf8');
  return parseAllDocuments(text).map((document, index) => {
    const example = document.toJS() as Partial<ClusterManifest> & Pick<ClusterManifest, 'spec'>;
    const title = `${index + 1}: ${Object.keys(example.spec).join(' and ')}`;
    return [title, example.kind === undefined ? merge(SMALLEST, example) : (example as ClusterManifest)];
  });
}

/** Deep-merges `more` into `base`. */
export function merge<T>(base: T, more: unknown): T {
  if (!isFields(base) || !isFields(more)) return more as T;
  const merged = Object.entries(more).map(([name, value]) => [name, merge(base[name], value)]);
  return { ...base, ...Object.fromEntries(merged) } as T;
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
