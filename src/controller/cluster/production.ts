import { DEVICE_SEAL } from '../../api/cluster/rehearsal.ts';
import { type ClusterSpec, DEFAULT_OPENBAO_VERSION } from '../../api/cluster/spec.ts';
import type { Finding } from '../../api/condition.ts';
import { criticalAdvisoriesOf, isUnmaintained } from '../../model/advisories.ts';
import { ACCEPT_ZONE, type Majority } from './majority.ts';

/** A recommendation for production, with what to do about it. */
type Recommendation = readonly [isMissing: (spec: ClusterSpec) => boolean, advice: string];

/** The recommendations for servers that the operator runs. */
const FOR_SERVERS: readonly Recommendation[] = [
  [({ profile }) => profile !== 'Hardened', 'profile: set Hardened to restrict network access'],
  [({ replicas }) => replicas === 1, 'replicas: set 3, so that the cluster survives the loss of a member'],
  [
    ({ unseal }) => unseal.type === 'static' && !unseal.acceptKeyInSecret,
    'unseal.type: the seal key is stored in this Kubernetes cluster (a new cluster can use an external seal, ' +
      'such as transit)',
  ],
  [
    ({ network }) => network.isolated,
    'network.isolated: members cannot reach auth methods and databases. ' +
      'Set false once no other cluster uses the same data',
  ],
  [
    ({ deletionPolicy }) => deletionPolicy === 'Delete',
    'deletionPolicy: set Retain to keep the data when the cluster is deleted',
  ],
  [
    ({ initFrom }) => initFrom?.ifNone === 'Initialize',
    'initFrom.ifNone: remove it after the first installation, ' +
      'or a mistyped pathPrefix or name starts the cluster empty after a loss',
  ],
  [({ resources }) => resources?.requests === undefined, 'resources.requests: set them, or members are evicted first'],
];

/** The recommendations for external servers. */
const FOR_EXTERNAL: readonly Recommendation[] = [
  [
    ({ external }) => external?.addresses.some((address) => address.startsWith('http:')) === true,
    'external.addresses: use https to encrypt tokens and snapshots in transit',
  ],
];

/** The recommendations for backups. */
const FOR_BACKUPS: readonly Recommendation[] = [
  [({ backup }) => backup === undefined, 'backup: not set, so no backups are made'],
  [
    ({ backup }) => backup !== undefined && backup.schedule === undefined,
    'backup.schedule: not set, so backups are made on demand only',
  ],
  [({ backup }) => backup?.suspend === true, 'backup.suspend: scheduled backups are suspended'],
  [
    ({ backup }) => backup?.target.endpoint?.startsWith('http:') === true,
    'backup.target.endpoint: use https to encrypt credentials in transit',
  ],
  [
    ({ backup }) => backup?.copies?.some(({ target }) => target.endpoint?.startsWith('http:')) === true,
    'backup.copies: use endpoints with https to encrypt credentials in transit',
  ],
];

/** What the spec does not show. */
interface Circumstances {
  /** The Secret with a generated password that is to be replaced. */
  readonly adminSecret?: string | undefined;
  readonly majority?: Majority | undefined;
  /** The version of OpenBao that runs, which differs from that of the spec until an upgrade has ended. */
  readonly version?: string | undefined;
}

/**
 * The condition `ProductionReady`, which lists the recommendations that are not met.
 * @param backups the findings about backups
 */
export function productionFinding(
  spec: ClusterSpec,
  backups: readonly Finding[],
  { adminSecret, majority, version }: Circumstances = {},
): Finding {
  const type = 'ProductionReady';
  const health = backups.find((finding) => finding.type === 'BackupHealthy');
  const recommendations = [...(spec.external === undefined ? FOR_SERVERS : FOR_EXTERNAL), ...FOR_BACKUPS];
  const missing = [
    ...adviceOnVersion(spec, version),
    ...recommendations.filter(([isMissing]) => isMissing(spec)).map(([, advice]) => `spec.${advice}`),
  ];
  if (majority !== undefined) missing.push(adviceOnMajority(majority));
  if (adminSecret !== undefined) {
    missing.push(
      `Secret ${adminSecret}: replace the generated password and delete the Secret, as the manual shows under "Log in"`,
    );
  }
  if (health !== undefined && health.status !== 'True') missing.push(`a verified backup: ${health.message}`);
  const optional = optionalAdvice(spec);
  return missing.length === 0
    ? { type, status: 'True', reason: 'Complete', message: optional[0] ?? 'all recommendations are met' }
    : { type, status: 'False', reason: 'Incomplete', message: [...missing, ...optional].join('; ') };
}

/** What is recommended, and leaves the condition `True`. */
function optionalAdvice({ upgrade, backup, unseal, external }: ClusterSpec): string[] {
  const canRehearse = external === undefined && backup !== undefined && unseal.type !== DEVICE_SEAL;
  return canRehearse && upgrade.rehearse === false
    ? ['spec.upgrade.rehearse: set true, so that an upgrade is tried on a fresh backup first (optional)']
    : [];
}

function adviceOnVersion({ external, image }: ClusterSpec, version: string | undefined): string[] {
  const ids = criticalAdvisoriesOf(version).map(({ id }) => id);
  const problems = [
    ...(isUnmaintained(version) ? ['gets no more security fixes'] : []),
    ...(ids.length > 0 ? [`has the critical ${ids.length === 1 ? 'advisory' : 'advisories'} ${ids.join(', ')}`] : []),
  ];
  if (problems.length === 0) return [];
  const problem = `OpenBao ${version} ${problems.join(', and ')}`;
  const fixed = `${DEFAULT_OPENBAO_VERSION} or later`;
  if (external !== undefined) return [`spec.external: ${problem}. Upgrade the servers to ${fixed}`];
  const fields = image === undefined ? 'spec.version' : 'spec.version and spec.image';
  return [`${fields}: ${problem}. Upgrade to ${fixed}`];
}

function adviceOnMajority({ kind, name, pods }: Majority): string {
  const problem = `${kind} ${name} has the majority (${pods.join(', ')})`;
  const move = 'move a member, as the manual shows under "Where members run"';
  if (kind === 'node') return `${problem}: ${move}`;
  return (
    `${problem}: it takes three zones to survive the loss of one. With three, ${move}. ` +
    'With fewer, accept it by annotating the ' +
    `OpenBaoCluster with ${ACCEPT_ZONE}=true`
  );
}
