import { createHash } from 'node:crypto';
import { action, commandForUser, commandOf } from '../../advice/actions.ts';
import type { BackupSpec } from '../../api/cluster/backup.ts';
import { type OpenBaoCluster, specOf } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { ClusterStatus } from '../../api/cluster/status.ts';
import { PROVIDER_KEYS } from '../../api/credentials.ts';
import type { ReportedDoubt } from '../../api/report.ts';
import { SETTINGS } from '../../api/settings.ts';
import type { Target } from '../../api/target.ts';
import { settingsFrom, TARGET_SETTINGS } from '../../api/target-settings.ts';
import { Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { words } from '../../base/words.ts';
import { requireCopy, usingCopy } from '../../health/copies.ts';
import { type BackupMade, type BackupStatus } from '../../health/history.ts';
import { executorIn } from '../../health/job-failure.ts';
import type { RehearsalStatus } from '../../health/rehearsals.ts';
import { targetUrl } from '../../health/target.ts';
import { backupName } from '../../history/acceptance.ts';
import { Pod, type Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { isPartOf, namesOf } from '../../model/names.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { pluginSettings } from '../../model/seal-plugin.ts';
import { imageIn } from '../../model/server-pod.ts';
import { ACCEPTED } from '../../printed/kubectl.ts';
import { digestOf, retiredKeysIn, sealKeyIn } from '../../seal-keys/keys.ts';
import type { Access, ReadOnlyClient } from '../connection/access.ts';
import { Redactor, redactSealOptions } from '../redaction/redact.ts';
import { backupForCard, type CardBackup, mayBeOfEmptyCluster, wasPassedOver } from './card-backup.ts';
import { MEMBER_PODS } from './cluster-state.ts';
import { findBackupCronJob } from './cron-jobs.ts';
import { listIfAllowed, readSecretIfAllowed } from './if-allowed.ts';

/** What a restore without Kubernetes needs. It has no secrets. */
export interface Card {
  readonly namespace: string;
  readonly cluster: string;
  /** OpenBao's own ID of the cluster. */
  readonly clusterId: string | undefined;
  /** Set if others run the servers. */
  readonly isExternal?: true;
  /** The copy that the card is for. */
  readonly copy?: string | undefined;
  /** The bucket with prefix and endpoint. */
  readonly target: string;
  /** The other stores, each of which has a card of its own. */
  readonly copies?: readonly { readonly name: string; readonly target: string }[];
  /** What `backup-executor` needs to find the backups, as in its configuration file. */
  readonly settings: Readonly<Record<string, string>>;
  /** The Secret with the credentials of the bucket, and its keys as far as they are known. */
  readonly credentials: { readonly secret: string | undefined; readonly keys: readonly string[] };
  /** The latest verified backup. */
  readonly backup: Pick<BackupMade, 'key' | 'time' | 'bytes' | 'sha256'>;
  /** Why it may not have the live data. */
  readonly doubt?: ReportedDoubt | undefined;
  /** Whether an earlier cluster with this name may have the real data. */
  readonly mayBeEmpty?: boolean;
  readonly seal: CardSeal;
  /** The seal keys that the backups in the bucket need. */
  readonly needed?: Pick<BackupStatus, 'sealKeys' | 'moreSealKeys'>;
  readonly images: { readonly openbao: string; readonly executor: string };
  /** The last successful rehearsal of a restore. */
  readonly rehearsal: RehearsalStatus | undefined;
}

/** The seal that the backup needs, and where its key is. */
export interface CardSeal {
  /** `static`, `transit`, …; of external servers only `shamir` is known. */
  readonly type: string | undefined;
  readonly keyId: string | undefined;
  /** An earlier key that the backup needs too, since it encrypts the root key. */
  readonly previousKeyId?: string | undefined;
  /**
   * SHA-256 of the static key `keyId`; undefined for other seals, and where its Secret cannot be read or has another
   * key.
   */
  readonly sha256?: string | undefined;
  /** Set if the Secret does not have the static key `keyId`. */
  readonly keyMissing?: true;
  /** The Secret with the static key, or with the variables that OpenBao reaches the seal with. */
  readonly secret?: string | undefined;
  /** The seal's part of a server configuration. */
  readonly configuration: Readonly<Record<string, unknown>>;
}

/**
 * Reads the contents of a recovery card.
 * @throws {Failure} `config` where there is no backup to recover from
 */
export async function readCard(
  access: Access<ReadOnlyClient>,
  cluster: Stored<OpenBaoCluster>,
  copy?: string,
): Promise<Card> {
  const executor = await executorImage(access, cluster);
  const { namespace, name } = cluster.metadata;
  const { version, clusterId, backup: history = {} } = cluster.status ?? {};
  const spec = specOf(cluster, version);
  const { made: backup, doubt } =
    copy === undefined ? await latestIn(cluster, access) : { made: latestInCopy(spec, history, copy) };
  const { key, time, bytes, sha256 } = backup;
  const { target, copies } = usingCopy(spec.backup as BackupSpec, copy, '--copy');
  const openbao = await openbaoImage(access, cluster, spec);
  const { sealKeys, moreSealKeys } = history;
  return {
    namespace,
    cluster: name,
    clusterId,
    ...(spec.external && { isExternal: true }),
    copy,
    target: targetUrl(target),
    ...(copies &&
      copy === undefined && {
        copies: copies.map((one) => ({ name: one.name, target: targetUrl(one.target) })),
      }),
    settings: { ...settingsFor(target), namespace, cluster: name, ...acceptedIn(cluster) },
    credentials: await credentialsOf(access, namespace, target),
    backup: { key, time, bytes, sha256 },
    doubt,
    mayBeEmpty: mayBeOfEmptyCluster(history, key) || wasPassedOver(cluster.status, key),
    seal: await sealOf(access, { cluster, spec, openbao, backup }),
    ...(sealKeys && { needed: { sealKeys, moreSealKeys } }),
    images: { openbao, executor },
    rehearsal: lastRehearsal(cluster),
  };
}

/**
 * The newest rehearsal in the status. A rotation of the seal key rehearses a backup, also in a cluster without
 * scheduled rehearsals.
 */
function lastRehearsal({ status }: Stored<OpenBaoCluster>): Card['rehearsal'] {
  const all = [status?.backup?.rehearsal, status?.sealKeyRotation?.rehearsal].filter(
    (each) => each?.time !== undefined,
  );
  return all.toSorted((a, b) => Date.parse(a?.time ?? '') - Date.parse(b?.time ?? '')).at(-1);
}

/**
 * The cluster's accepted backup as a setting. Without it, `latest` would ask again about the backups of a predecessor.
 */
function acceptedIn({ metadata }: Stored<OpenBaoCluster>): Record<string, string> {
  const accepted = metadata.annotations?.[ACCEPTED];
  return accepted === undefined ? {} : { [SETTINGS.acceptedBackup.flag]: accepted };
}

async function latestIn(resource: Stored<OpenBaoCluster>, access: Access<ReadOnlyClient>): Promise<CardBackup> {
  const cluster = resource.metadata.name;
  const latest = backupForCard(resource, await listIfAllowed(access, OpenBaoRestores, []));
  if (latest !== undefined) return latest;
  throw new Failure(
    'config',
    `the cluster ${cluster} has no verified backup yet, so there is nothing to put on a card`,
    {
      hint: `Back up first: ${commandOf(action('backUp', { cluster }), access.typed)}`,
    },
  );
}

/** The latest backup in a copy. Its size and seal keys are known while the status has it among the recent ones. */
function latestInCopy(spec: ClusterSpec, history: NonNullable<ClusterStatus['backup']>, name: string): BackupMade {
  requireCopy(spec.backup, name, '--copy');
  const { lastSuccess, recent = [], copies } = history;
  const { key = '' } = copies?.find((copy) => copy.name === name)?.latest ?? {};
  const made = [lastSuccess, ...recent].find((each) => each && backupName(each.key) === backupName(key));
  if (made !== undefined) return { ...made, key };
  throw new Failure(
    'config',
    `--copy: the copy ${name} has none of the recent backups, so there is nothing to put on a card`,
    {
      hint: words`${commandForUser('status', {})} shows why. Print the card when the copy is up to date.`,
    },
  );
}

/**
 * The image that makes the backups.
 * @throws {Failure} `config` for a cluster without `spec.backup`
 */
async function executorImage(access: Access<ReadOnlyClient>, cluster: Stored<OpenBaoCluster>): Promise<string> {
  const { jobTemplate } = (await findBackupCronJob(access, cluster)).spec;
  return executorIn(jobTemplate)?.image ?? '';
}

/** The image that the members run, or one with the version of the external servers. */
async function openbaoImage(
  access: Access<ReadOnlyClient>,
  cluster: Stored<OpenBaoCluster>,
  { image, version }: ClusterSpec,
): Promise<string> {
  const pods = await listIfAllowed(access, Pod, [], MEMBER_PODS);
  const running = pods.filter((pod) => isPartOf(cluster.metadata.name, pod)).map(imageIn);
  return running.find(Boolean) ?? image ?? `openbao/openbao:${cluster.status?.version ?? version}`;
}

/** Settings that only matter for new backups, or for pods in this Kubernetes cluster. */
const ONLY_HERE: ReadonlySet<string> = new Set<keyof typeof TARGET_SETTINGS>([
  'roleArn',
  'serverSideEncryption',
  'kmsKey',
  'storageClass',
  'tags',
  'checksum',
  'azureEncryptionScope',
  'partSize',
  'concurrency',
]);

/** The settings needed to read a target, without defaults. */
function settingsFor(target: Target): Record<string, string> {
  const settings = Object.entries(settingsFrom(target)).flatMap(([name, value]) => {
    const { flag, ...setting } = TARGET_SETTINGS[name as keyof typeof TARGET_SETTINGS];
    const isDefault = value === undefined || value === '' || ('default' in setting && setting.default === value);
    return isDefault || ONLY_HERE.has(name) ? [] : [[flag, value] as const];
  });
  return Object.fromEntries(settings);
}

async function credentialsOf(
  access: Access<ReadOnlyClient>,
  namespace: string,
  {
    provider,
    credentialsSecretRef,
  }: Target & { readonly credentialsSecretRef?: { readonly name: string } | undefined },
): Promise<Card['credentials']> {
  if (provider === 'file') return { secret: undefined, keys: [] };
  const secret = credentialsSecretRef?.name;
  const found =
    secret === undefined ? undefined : await readSecretIfAllowed(access.client, { namespace, name: secret });
  const [usual = []] = PROVIDER_KEYS[provider].logins;
  return { secret, keys: Object.keys(found?.data ?? Object.fromEntries(usual.map((key) => [key, '']))) };
}

interface Sealed {
  readonly cluster: Stored<OpenBaoCluster>;
  readonly spec: ClusterSpec;
  /** Image of the members. */
  readonly openbao: string;
  readonly backup: BackupMade;
}

async function sealOf(access: Access<ReadOnlyClient>, sealed: Sealed): Promise<CardSeal> {
  const { spec, openbao, backup } = sealed;
  const ids = { keyId: backup.sealKeyId, previousKeyId: backup.rootSealKeyId };
  // Shamir is the only seal without a key of its own.
  if (spec.external !== undefined)
    return { type: ids.keyId === undefined ? 'shamir' : undefined, ...ids, configuration: {} };
  const { type, config = {}, credentialsSecretRef } = spec.unseal;
  if (type === 'static') return staticSealOf(access, sealed);
  const seal = [{ [type]: redactSealOptions(config) }];
  const configuration = { ...pluginSettings(spec, openbao, 'plugins'), seal };
  const shown = parseJson(new Redactor().json(configuration)) as typeof configuration;
  return { type, ...ids, secret: credentialsSecretRef?.name, configuration: shown };
}

async function staticSealOf(access: Access<ReadOnlyClient>, { cluster, spec, backup }: Sealed): Promise<CardSeal> {
  const { namespace, unsealKey: secret } = namesOf(cluster);
  const found = await readSecretIfAllowed(access.client, { namespace, name: secret });
  const key = keyWithId(found, spec, backup.sealKeyId);
  const keyId = backup.sealKeyId ?? (key && digestOf(key));
  const previousKeyId = previousKeyOf(spec, backup);
  const previous = previousKeyId !== undefined && {
    previous_key_id: previousKeyId,
    previous_key: 'file://previous.key',
  };
  const seal = [{ static: { current_key_id: keyId, current_key: 'file://seal.key', ...previous } }];
  return {
    type: 'static',
    keyId,
    previousKeyId,
    secret,
    configuration: { seal },
    sha256: key && createHash('sha256').update(key).digest('hex'),
    ...(found !== undefined && key === undefined && { keyMissing: true }),
  };
}

/** The key in the Secret, if the members use it under that ID. */
function keyWithId(
  secret: Stored<Secret> | null | undefined,
  spec: ClusterSpec,
  id: string | undefined,
): Buffer | undefined {
  const retired = secret ? retiredKeysIn(secret).get(id ?? '') : undefined;
  return retired ?? currentKeyWithId(secret ? sealKeyIn(secret) : undefined, spec, id);
}

function currentKeyWithId(key: Buffer | undefined, spec: ClusterSpec, id: string | undefined): Buffer | undefined {
  const { current_key: other, current_key_id: given } = spec.unseal.config ?? {};
  if (key === undefined || other !== undefined) return undefined;
  return id === undefined || id === (given ?? digestOf(key)) ? key : undefined;
}

/**
 * The ID of the earlier seal key that a backup may need too. Unless the run that made the backup has read which key
 * encrypts the root key, a configured previous key may be needed.
 */
function previousKeyOf(
  { unseal }: ClusterSpec,
  { sealKeyId, rootSealKeyId, rootKeyRead }: BackupMade,
): string | undefined {
  const configured = unseal.config?.previous_key_id;
  if (rootSealKeyId !== undefined || rootKeyRead === true) return rootSealKeyId;
  return typeof configured === 'string' && configured !== sealKeyId ? configured : undefined;
}
