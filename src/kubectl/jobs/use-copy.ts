import { Option } from 'commander';
import type { BackupSpec } from '../../api/cluster/backup.ts';
import { type OpenBaoCluster, specOf } from '../../api/cluster/resource.ts';
import { AWS_TOKEN_FILE } from '../../api/cluster/variables.ts';
import { RETENTION_SETTINGS, retentionSettings } from '../../api/retention-settings.ts';
import { type SettingName, SETTINGS } from '../../api/settings.ts';
import { settingsFrom, TARGET_SETTINGS } from '../../api/target-settings.ts';
import { keyInCopy, requireCopy } from '../../health/copies.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { copyCredentials } from '../../model/copy-volumes.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';

/** The flag `--copy`. */
export interface CopyFlag {
  /** Name of an entry of `spec.backup.copies`. */
  readonly copy?: string | undefined;
}

/** The option of {@link CopyFlag}. */
export function copyOption(): Option {
  return new Option('--copy <name>', 'use this entry of spec.backup.copies instead of the first store');
}

type Cluster = Pick<OpenBaoCluster, 'spec' | 'status'>;

const backupOf = (cluster: Cluster): BackupSpec | undefined => specOf(cluster, cluster.status?.version).backup;

/** The key that a backup has in the selected copy; unchanged without one. */
export function keyWith(cluster: Cluster, { copy }: CopyFlag, key: string): string {
  const backup = copy === undefined ? undefined : backupOf(cluster);
  return backup && copy ? keyInCopy(key, backup, requireCopy(backup, copy, '--copy')) : key;
}

/**
 * A Job that reads the selected copy, or else the first store: the pods of rehearsals may be made for a copy.
 * @throws {Failure} `config` for an unknown copy
 */
export function withCopy(job: KubeManifest<Job>, cluster: Cluster, { copy }: CopyFlag): KubeManifest<Job> {
  if (copy === undefined && shownSpecOf(cluster).backup?.rehearsal?.copy === undefined) return job;
  const backup = backupOf(cluster);
  const store = copy === undefined ? backup : requireCopy(backup, copy, '--copy');
  return store === undefined ? job : withStore(job, store);
}

const STORE_VARIABLES: ReadonlySet<string> = new Set([
  ...[...Object.values(TARGET_SETTINGS), ...Object.values(RETENTION_SETTINGS)].map(({ env }) => env),
  SETTINGS.credentialsDir.env,
  AWS_TOKEN_FILE,
]);

/**
 * Whether a volume or mount has the other store's credentials. A missing Secret of that store would keep the pod from
 * starting.
 */
const isOfOtherStore = ({ name }: { readonly name: string }): boolean => name === 'credentials' || name === 'aws';

function withStore(job: KubeManifest<Job>, store: Pick<BackupSpec, 'target' | 'retention'>): KubeManifest<Job> {
  const { template } = job.spec ?? {};
  const { containers = [], volumes = [] } = template?.spec ?? {};
  const { credentialsDir, ...access } = copyCredentials(store);
  const settings = {
    ...settingsFrom(store.target),
    ...retentionSettings(store.retention),
    credentialsDir,
  };
  const variables = Object.entries(settings).flatMap(([name, value]) =>
    value ? [{ name: SETTINGS[name as SettingName].env, value }] : [],
  );
  const changed = containers.map((container) => {
    const { name, env = [], volumeMounts = [] } = container;
    if (name !== EXECUTOR) return container;
    return {
      ...container,
      env: [...env.filter((one) => !STORE_VARIABLES.has(one.name)), ...variables, ...access.env],
      volumeMounts: [...volumeMounts.filter((one) => !isOfOtherStore(one)), ...access.volumeMounts],
    };
  });
  const spec = {
    ...template?.spec,
    containers: changed,
    volumes: [...volumes.filter((one) => !isOfOtherStore(one)), ...access.volumes],
  };
  return { ...job, spec: { ...job.spec, template: { ...template, spec } } };
}
