/** What the operator and the plugin advise people to do, as data, and the one place where that becomes a command. */
import { acceptDisksAnnotation } from '../api/cluster/disk-check.ts';
import { choiceAnnotation } from '../api/cluster/init-from.ts';
import { ACCEPTED_DIFFERENCES } from '../api/cluster/upgrade.ts';
import { sh, shellWords, withOperands } from '../base/shell.ts';
import { forReader, type Phrase } from '../base/words.ts';
import { ADMIN_TOKEN, adminTokenSecret } from '../model/administrator.ts';
import { auditVolumeOf } from '../model/audit-volume.ts';
import { SNAPSHOT_POLICY } from '../model/backup-login.ts';
import { type Disk, RETAIN_DISK, SET_ASIDE, SET_DISK_ASIDE } from '../model/disks.ts';
import { type Component, volumeOf } from '../model/names.ts';
import { PATHS, SERVER, STEP_DOWNS } from '../model/server-pod.ts';
import { BAO, baoLine } from '../printed/bao.ts';
import { kubectlWith, type OfAnyCluster, sharedKubectlCommands } from '../printed/kubectl.ts';
import { LOADED } from '../seal-keys/keys.ts';

/** Flags of `kubectl create secret`, by what the Secret is for. */
const SECRET_DATA = {
  s3: '--from-literal=accessKeyId=… --from-literal=secretAccessKey=…',
  gcs: '--from-file=credentials.json',
  azure: '--from-literal=accountKey=…',
  token: '--from-literal=token=…',
  appRole: '--from-literal=roleId=… --from-literal=secretId=…',
  ca: '--from-file=ca.crt',
  clientCertificate: '--from-file=tls.crt --from-file=tls.key',
  notify: '--from-literal=successUrl=… --from-literal=failureUrl=…',
} as const;

/** What a Secret that users create is for. */
export type SecretPurpose = keyof typeof SECRET_DATA;

const FREE_DISK = { metadata: { annotations: { [SET_ASIDE]: null } }, spec: { claimRef: { uid: null } } };

/** Claims that get exactly these disks. The first one also shows the operator which set of members to start. */
function claimsFor(disks: readonly Disk[]): string[] {
  return disks.map(({ member, volume, claimSpec }) =>
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: volumeOf(member) },
      spec: { volumeName: volume, ...claimSpec },
    }),
  );
}

interface Named {
  readonly kind: string;
  readonly name: string;
}
interface OfCluster {
  readonly cluster: string;
}
interface OfPods {
  readonly pods: readonly string[];
}
interface CommandLine {
  readonly command: string;
  readonly operands: readonly string[];
  /** The command's own flags, already quoted. */
  readonly options: readonly string[];
}
interface RescueFlags {
  readonly lost?: readonly string[] | undefined;
  readonly allowBehind?: boolean | undefined;
  readonly skipCopy?: boolean | undefined;
  readonly assumeEmpty?: boolean | undefined;
}

/** The purposes for which the plugin prints its user's command line again. */
export type RepeatAction = 'restoreCandidate' | 'readCandidate' | 'resolveDoubt' | 'undoChange';

/**
 * Each action, with the command for its arguments. Words in capitals, and `…`, are for the reader to fill in. The type
 * checker demands a case in integration/e2e/kubectl/actions.test.ts for each new one.
 */
function commandsWith(flags: readonly string[]) {
  const withFlags = (text: string): string => ['kubectl', text, ...flags].join(' ');
  const kubectl = kubectlWith(flags);
  const repeat = ({ command, operands, options }: CommandLine) =>
    withOperands(sh`kubectl openbao ${command}`, operands, [...options, ...flags]);
  const inAnyNamespace = flags.filter((flag) => !flag.startsWith('--namespace='));
  const patchSpec = ({ cluster, spec }: OfCluster & { spec: object }) =>
    kubectl`patch openbaocluster ${cluster} --type=merge --patch=${JSON.stringify({ spec })}`;
  const disksOf = (claims: readonly string[] | { readonly selector: string }) =>
    `$(${kubectl`get pvc ${claims} --output=jsonpath={..volumeName}`})`;
  const patchDisks = (names: string, patch: object) =>
    withFlags(`patch pv ${names} ${sh`--patch ${JSON.stringify(patch)}`}`);
  const dataClaimsOf = (cluster: string) => ({
    selector: `app.kubernetes.io/name=openbao,app.kubernetes.io/instance=${cluster},openbao.org/volume!=audit`,
  });
  /**
   * Deletes a cluster and its data claims, and creates it again from its manifest. It is one command, so that nothing
   * is deleted unless the manifest can be read, and the seal key stays.
   */
  const createAgain = (cluster: string, first: readonly string[], beforeStart: readonly string[] = []) =>
    [
      'manifest=MANIFEST',
      withFlags('apply --dry-run=client --filename="$manifest"'),
      ...first,
      patchSpec({ cluster, spec: { deletionPolicy: 'Retain' } }),
      kubectl`delete openbaocluster ${cluster}`,
      kubectl`delete pvc ${dataClaimsOf(cluster)}`,
      ...beforeStart,
      withFlags('apply --filename="$manifest"'),
    ].join(' && ');
  const createSecret = (name: string, data: string) => withFlags(`${sh`create secret generic ${name}`} ${data}`);
  const replaceSecret = (name: string, data: string) =>
    `${createSecret(name, `${data} --dry-run=client --output=yaml`)} | ${kubectl`apply --filename=-`}`;
  const writeBackupRole = ({ role, fields = [] }: { role: string; fields?: readonly string[] }) =>
    baoLine('write', role, ...fields, 'token_policies=backup');

  return {
    ...sharedKubectlCommands(flags),

    // The user's own command, changed for a purpose
    restoreCandidate: repeat,
    readCandidate: repeat,
    resolveDoubt: repeat,
    undoChange: repeat,

    // Looking
    showVersion: () => kubectl`version`,
    get: ({ kind, name }: { kind: string; name?: string | undefined }) => kubectl`get ${kind} ${name}`,
    describeComponent: ({ kind, cluster, component }: OfCluster & { kind: string; component: Component }) =>
      // eslint-disable-next-line @stylistic/max-len -- The tag quotes each value, so the command stays one template.
      kubectl`describe ${kind} --selector=app.kubernetes.io/instance=${cluster},app.kubernetes.io/component=${component}`,
    describeOperator: ({ deployment, namespace }: { deployment: string; namespace: string }) =>
      kubectlWith([...inAnyNamespace, ...shellWords({ namespace })])`describe deployment ${deployment}`,
    showFinalizers: ({ pod }: { pod: string }) => kubectl`get pod ${pod} --output=jsonpath={.metadata.finalizers}`,
    showPodLog: ({ pod, previous }: { pod: string; previous?: boolean }) => kubectl`logs ${pod} ${{ previous }}`,
    showJobLog: ({ job }: { job: string }) => kubectl`logs job/${job}`,
    showOperatorLog: ({ namespace }: { namespace?: string }) =>
      kubectl`openbao logs --from=operator ${{ 'operator-namespace': namespace }}`,
    showBackupLog: ({ cluster, follow }: OfCluster & { follow?: boolean }) =>
      kubectl`openbao logs --from=backups ${cluster} ${{ follow }}`,
    status: ({ cluster }: OfAnyCluster) => kubectl`openbao status ${cluster}`,
    findClusters: () => kubectlWith(inAnyNamespace)`openbao status --all-namespaces`,
    waitUntilReady: ({ cluster }: OfCluster) =>
      kubectl`wait --for=condition=Ready openbaocluster/${cluster} --timeout=15m`,

    // The spec and its Secrets
    edit: ({ kind, name }: Named) => kubectl`edit ${kind} ${name}`,
    patchSpec,
    createSecret: ({ name, purpose }: { name: string; purpose: SecretPurpose }) =>
      // A token expires, so its Secret may be left from the last time.
      (purpose === 'token' ? replaceSecret : createSecret)(name, SECRET_DATA[purpose]),
    addToSecret: ({ name, keys }: { name: string; keys: readonly string[] }) => {
      const stringData = Object.fromEntries(keys.map((key) => [key, '…']));
      return kubectl`patch secret ${name} --patch ${JSON.stringify({ stringData })}`;
    },
    deleteSecret: ({ name }: { name: string }) => kubectl`delete secret ${name} --ignore-not-found`,
    replaceCaSecret: ({ name }: { name: string }) => replaceSecret(name, SECRET_DATA.ca),

    // Members and their volumes
    forgetStepDowns: ({ pod }: { pod: string }) => kubectl`annotate pod ${pod} ${STEP_DOWNS}-`,
    deletePods: ({ pods, force }: OfPods & { force?: boolean }) => kubectl`delete pod ${pods} ${{ force }}`,
    deletePodsIfSecretExists: ({ pods, secret }: OfPods & { secret: string }) =>
      `${kubectl`get secret ${secret}`} && ${kubectl`delete pod ${pods}`}`,
    deleteVolume: ({ pod }: { pod: string }) => kubectl`delete pvc ${volumeOf(pod)} --wait=false`,
    /** Gives members empty volumes. One command, so that no claim is deleted unless its disk is retained. */
    replaceVolumes: ({ pods, disks }: OfPods & { disks?: readonly string[] }) => {
      const names = disks ? sh`${disks}` : disksOf(pods.map(volumeOf));
      const members = pods.flatMap((pod) => [`pvc/${volumeOf(pod)}`, `pod/${pod}`]);
      return `${patchDisks(names, SET_DISK_ASIDE)} && ${kubectl`delete ${members}`}`;
    },
    /**
     * Deletes the claim of a member's audit volume, which goes with its pod. It is one command, so that the claim is
     * not deleted unless its disk is retained.
     */
    replaceAuditVolume: ({ pod }: { pod: string }) => {
      const claim = auditVolumeOf(pod);
      return `${patchDisks(disksOf([claim]), RETAIN_DISK)} && ${kubectl`delete pvc ${claim} --wait=false`}`;
    },
    labelVolume: ({ claim, labels }: { claim: string; labels: readonly string[] }) =>
      kubectl`label pvc ${claim} --overwrite ${labels}`,
    rescue: ({ cluster, lost, allowBehind, skipCopy, assumeEmpty }: OfAnyCluster & RescueFlags) => {
      const waived = { 'allow-behind': allowBehind, 'skip-copy': skipCopy, 'assume-empty': assumeEmpty };
      return kubectl`openbao rescue ${cluster} ${{ lost: lost?.join(), ...waived }}`;
    },
    removeRescueCopy: ({ pod, copy }: { pod: string; copy: string }) =>
      `${kubectl`exec ${pod} --container=${SERVER}`} -- ${sh`rm -r ${`${PATHS.data}/${copy}`}`}`,
    acceptDisks: ({ cluster, uid, value }: OfCluster & { uid: string; value: string }) =>
      kubectl`annotate openbaocluster ${cluster} --overwrite ${`${acceptDisksAnnotation({ uid })}=${value}`}`,
    createClusterAgain: ({ cluster, keepsDisks }: OfCluster & { keepsDisks?: boolean }) =>
      createAgain(cluster, keepsDisks ? [patchDisks(disksOf(dataClaimsOf(cluster)), SET_DISK_ASIDE)] : []),
    /** Creates the cluster again on these disks, and keeps the present ones. */
    startFromDisks: ({ cluster, disks }: OfCluster & { disks: readonly Disk[] }) => {
      const chosen = sh`${disks.map(({ volume }) => volume)}`;
      const setAllAside = patchDisks(`${chosen} ${disksOf(dataClaimsOf(cluster))}`, SET_DISK_ASIDE);
      const createClaims = `${sh`echo ${claimsFor(disks)}`} | ${kubectl`create --filename=-`}`;
      return createAgain(cluster, [setAllAside], [patchDisks(chosen, FREE_DISK), createClaims]);
    },
    /** @param command is already worded for a shell */
    runInPod: ({ pod, command }: { pod: string; command: string }) => `${kubectl`exec -it ${pod}`} -- ${command}`,

    // Backups
    backUp: ({ cluster, wait = true }: OfAnyCluster & { wait?: boolean }) =>
      kubectl`openbao backup ${cluster} ${{ wait }}`,
    startJob: ({ cronJob, prefix }: { cronJob: string; prefix: string }) =>
      kubectl`create job --from=cronjob/${cronJob} ${prefix}-$(date +%H%M%S)`,
    deleteJob: ({ job }: { job: string }) => kubectl`delete job ${job}`,
    cancelRestore: ({ name }: { name: string }) => kubectl`delete openbaorestore ${name}`,
    /**
     * Chooses the backup that a cluster starts with. For a backup in another store, `source` replaces
     * `spec.initFrom.source`.
     */
    chooseFirstBackup: ({ cluster, uid, backup, source }: OfCluster & FirstBackup) => {
      const annotation = `${choiceAnnotation({ uid })}=${backup}`;
      const choose = kubectl`annotate openbaocluster ${cluster} --overwrite ${annotation}`;
      if (source === undefined) return choose;
      const patch = JSON.stringify([{ op: 'add', path: '/spec/initFrom', value: { source } }]);
      return `${kubectl`patch openbaocluster ${cluster} --type=json --patch=${patch}`} && ${choose}`;
    },

    // Upgrades
    acceptDifferences: ({ cluster, digest }: OfCluster & { digest: string }) =>
      kubectl`annotate openbaocluster ${cluster} --overwrite ${`${ACCEPTED_DIFFERENCES}=${digest}`}`,
    rollBack: ({ cluster, backup, skipBackup }: OfCluster & { backup?: string; skipBackup?: boolean }) =>
      kubectl`openbao roll-back ${cluster} ${{ backup, 'skip-backup': skipBackup }}`,

    // Seal keys
    forgetSealKeyWasLoaded: ({ secret }: { secret: string }) => kubectl`annotate secret ${secret} ${LOADED}-`,
    rotateSealKey: ({ cluster }: OfAnyCluster) => kubectl`openbao seal-key rotate ${cluster}`,

    // Logins, and the rest of OpenBao
    logIn: ({ cluster, emergency }: OfAnyCluster & { emergency?: boolean }) =>
      kubectl`openbao login ${{ emergency }} ${cluster}`,
    runInLogin: ({ cluster }: OfAnyCluster) => `${kubectl`openbao login ${cluster}`} -- bao status`,
    giveAdminToken: ({ cluster }: OfCluster) =>
      'bao token create -orphan -ttl=1h -field=token | ' +
      createSecret(adminTokenSecret(cluster), `--from-file=${ADMIN_TOKEN}=/dev/stdin`),
    deleteLogin: ({ policy, role }: { policy: string; role: string }) =>
      `${baoLine('policy', 'delete', policy)} && ${baoLine('delete', role)}`,
    writeBackupPolicy: () => `echo '${SNAPSHOT_POLICY}' | bao policy write backup -`,
    createBackupToken: BAO.createBackupToken,
    /** Enables and configures an auth method. One that exists stays as it is. */
    enableAuth: ({ type, path, config }: { type: string; path: string; config?: string }) => {
      const enable = baoLine('auth', 'enable', `-path=${path}`, type);
      const setUp = config ? `{ ${enable} && ${baoLine('write', `auth/${path}/config`, config)}; }` : enable;
      return `${baoLine('read', `sys/auth/${path}`)} >/dev/null 2>&1 || ${setUp}`;
    },
    readRole: ({ role }: { role: string }) => baoLine('read', role),
    writeBackupRole,
    /**
     * Writes the JWT role of backups, and clears its bound claims. A write keeps the claims of an existing role, which
     * may name another ServiceAccount, and only JSON clears them.
     */
    writeJwtBackupRole: ({ role, fields }: { role: string; fields: readonly string[] }) =>
      `echo '{"bound_claims":{}}' | ${writeBackupRole({ role, fields: ['-', ...fields] })}`,
    readRoleId: ({ role }: { role: string }) => baoLine('read', '-field=role_id', `${role}/role-id`),
    createSecretId: ({ role }: { role: string }) => baoLine('write', '-force', '-field=secret_id', `${role}/secret-id`),
    initialize: BAO.initialize,
    unseal: BAO.unseal,
  };
}

interface FirstBackup {
  readonly uid: string;
  readonly backup: string;
  readonly source?: object | undefined;
}

type Commands = ReturnType<typeof commandsWith>;
/** The arguments of the action with this name. */
export type ArgumentsOf<Name extends keyof Commands> =
  Parameters<Commands[Name]> extends [infer Given] ? Given : Record<string, never>;

/** Something for a person to do. Make one with {@link action}. */
export interface Action {
  readonly action: keyof Commands;
  readonly arguments: object;
}

/** An {@link Action} whose arguments fit its name. */
export function action<Name extends keyof Commands>(name: Name, given: ArgumentsOf<Name>): Action {
  return { action: name, arguments: given as object };
}

/**
 * The command for an action.
 * @param flags added to each call of kubectl, such as the user's `--context`. They are already quoted
 */
export function commandOf({ action: name, arguments: given }: Action, flags: readonly string[] = []): string {
  return commandsWith(flags)[name](given as never);
}

/**
 * The command for an action in a message of the operator, which does not know its reader's context. It always names the
 * namespace, since the reader's current one may have objects with the same names.
 */
export function command<Name extends keyof Commands>(name: Name, given: ArgumentsOf<Name>, namespace: string): string {
  return commandOf(action(name, given), shellWords({ namespace }));
}

/** The command for an action in a message of the plugin, which adds its user's flags when it prints the message. */
export function commandForUser<Name extends keyof Commands>(name: Name, given: ArgumentsOf<Name>): Phrase {
  return forReader(({ flagsFor }) => commandOf(action(name, given), flagsFor?.('kubectl')));
}
