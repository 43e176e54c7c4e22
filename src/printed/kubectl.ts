/**
 * The commands of kubectl that the executor and the rules about health print too. advice/actions.ts adds all others,
 * and integration/e2e/kubectl has a case for each.
 */
import { sh } from '../base/shell.ts';

/** The cluster that a command is for. Without a name, the plugin takes the only cluster of the namespace. */
export interface OfAnyCluster {
  readonly cluster?: string | undefined;
}

/** Which backup to take; the latest without any of these. */
export interface BackupChoice {
  readonly backup?: string | undefined;
  readonly before?: string;
  readonly asOf?: string | undefined;
  /** Name of the copy to read instead of the first store. */
  readonly copy?: string | undefined;
}

/** What a partial restore takes from a backup: one path, or else all that is missing. */
export interface PartialChoice extends BackupChoice {
  /** Only the executor has this flag. */
  readonly withoutManifest?: boolean | undefined;
  readonly only?: string | undefined;
}
type InStore = OfAnyCluster & Pick<BackupChoice, 'copy' | 'asOf'>;

/** Annotation of an OpenBaoCluster: key of the backup that may differ from those before it. */
export const ACCEPTED = 'openbao.org/accepted-backup';

/**
 * A template literal for the words after `kubectl`; see {@link sh}.
 * @param flags added to the command, such as the user's `--context`. They are already quoted
 */
export function kubectlWith(flags: readonly string[]): typeof sh {
  return (literals, ...values) => ['kubectl', sh(literals, ...values), ...flags].join(' ');
}

/** The commands by the names of their actions. */
export interface SharedKubectlCommands {
  readonly describe: (given: { readonly kind: string; readonly name: string }) => string;
  readonly doctor: (given: OfAnyCluster) => string;
  readonly listBackups: (given: InStore) => string;
  readonly compare: (given: InStore & { readonly backups: readonly string[] }) => string;
  readonly restore: (given: OfAnyCluster & BackupChoice & { readonly tokenSecret?: string | undefined }) => string;
  readonly restoreOnly: (given: OfAnyCluster & PartialChoice) => string;
  readonly acceptBackup: (given: { readonly cluster: string; readonly backup: string }) => string;
  /** Loads a seal key for a cluster. Without `fromFile`, the plugin takes the seal key from a running member. */
  readonly loadSealKey: (given: OfAnyCluster & { readonly fromFile?: boolean; readonly add?: boolean }) => string;
  readonly listVariables: (given: { readonly cronJob: string }) => string;
  readonly removeVariable: (given: { readonly cronJob: string }) => string;
}

/** @param flags as for {@link kubectlWith} */
export function sharedKubectlCommands(flags: readonly string[]): SharedKubectlCommands {
  const kubectl = kubectlWith(flags);
  return {
    describe: ({ kind, name }) => kubectl`describe ${kind} ${name}`,
    doctor: ({ cluster }) => kubectl`openbao doctor ${cluster}`,
    listBackups: ({ cluster, copy, asOf }) => kubectl`openbao list ${cluster} ${{ copy, 'as-of': asOf }}`,
    compare: ({ cluster, backups, asOf, copy }) =>
      kubectl`openbao compare ${backups} ${cluster} ${{ 'as-of': asOf, copy }}`,
    restore: ({ cluster, backup, before, asOf, copy, tokenSecret }) =>
      kubectl`openbao restore ${cluster} ${{ backup, before, 'as-of': asOf, copy, 'token-secret': tokenSecret }}`,
    restoreOnly: ({ cluster, backup, before, asOf, copy, only }) => {
      const source = { backup, before, 'as-of': asOf, copy };
      return kubectl`openbao restore ${cluster} ${source} ${{ only, 'only-missing': only === undefined }} --wait`;
    },
    acceptBackup: ({ cluster, backup }) =>
      kubectl`annotate --overwrite openbaocluster ${cluster} ${`${ACCEPTED}=${backup}`}`,
    loadSealKey: ({ cluster, fromFile, add }) =>
      kubectl`openbao seal-key load ${fromFile ? 'FILE' : undefined} ${{ for: cluster, add }}`,
    listVariables: ({ cronJob }) => kubectl`set env cronjob/${cronJob} --list`,
    removeVariable: ({ cronJob }) => kubectl`set env cronjob/${cronJob} NAME-`,
  };
}
