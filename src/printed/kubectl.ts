/**
 * The commands of kubectl that the executor and the rules about health print too. advice/actions.ts adds all others,
 * and integration/e2e/kubectl has a case for each.
 */
import { sh, shellWords, withOperands } from '../base/shell.ts';

/** The cluster that a command is for. Without a name, the plugin takes the only cluster of the namespace. */
export interface OfAnyCluster {
  readonly cluster?: string | undefined;
}

/** Which backup to take; the latest without any of these. */
export interface BackupChoice {
  readonly backup?: string | undefined;
  readonly before?: string | undefined;
  readonly asOf?: string | undefined;
  /** Name of the copy to read instead of the first store. */
  readonly copy?: string | undefined;
}

/** What a partial restore takes from a backup. */
export interface PartialChoice extends BackupChoice {
  /** The flag for the paths. Without any, it takes all that is missing. */
  readonly how: 'only' | 'reset';
  readonly paths: readonly string[];
}

/** The flags that make a restore a partial one, already quoted. */
export function selectionFlags({ how, paths }: PartialChoice): string[] {
  return paths.length === 0 ? ['--only-missing'] : paths.flatMap((path) => shellWords({ [how]: path }));
}

/** What `recover` takes from a backup, and where it writes that. */
export interface RecoverChoice extends BackupChoice {
  readonly path: string;
  readonly to?: string | undefined;
  readonly recursive?: boolean;
  readonly overwrite?: boolean;
  /** The version of a secret to save to a file. */
  readonly version?: number;
}

/** The flags of `recover` that say what it does, already quoted. */
export function recoverFlags({ recursive, overwrite, to, version }: RecoverChoice): string[] {
  const toFile = version === undefined ? {} : { 'secret-version': String(version), file: 'NEW-FILE' };
  return shellWords({ recursive, overwrite, to, ...toFile });
}

/** The Secret with the token that a restore needs for external servers. */
export interface RestoreSecrets {
  readonly tokenSecret?: string | undefined;
}

/** How a whole restore runs. */
interface WholeRestore extends RestoreSecrets {
  readonly force?: boolean;
  readonly wait?: boolean;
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
  readonly restore: (given: OfAnyCluster & BackupChoice & WholeRestore) => string;
  readonly restoreOnly: (given: OfAnyCluster & PartialChoice & RestoreSecrets) => string;
  readonly recover: (given: OfAnyCluster & RecoverChoice) => string;
  readonly rehearse: (given: OfAnyCluster & Pick<BackupChoice, 'backup'>) => string;
  readonly acceptBackup: (given: { readonly cluster: string; readonly backup: string }) => string;
  /** Loads a seal key for a cluster. Without `fromFile`, the plugin takes the seal key from a running member. */
  readonly loadSealKey: (given: OfAnyCluster & { readonly fromFile?: boolean; readonly add?: boolean }) => string;
  readonly saveSealKey: (given: OfAnyCluster & { readonly file?: string }) => string;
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
    restore: ({ cluster, backup, before, asOf, copy, tokenSecret, force, wait }) => {
      const source = { backup, before, 'as-of': asOf, copy };
      return kubectl`openbao restore ${cluster} ${{ ...source, 'token-secret': tokenSecret, force, wait }}`;
    },
    restoreOnly: ({ cluster, tokenSecret, ...choice }) => {
      const { backup, before, asOf, copy } = choice;
      const source = shellWords({ backup, before, 'as-of': asOf, copy });
      const secrets = shellWords({ 'token-secret': tokenSecret });
      const own = [...source, ...selectionFlags(choice), ...secrets, '--wait'];
      return withOperands('kubectl openbao restore', [cluster ?? []].flat(), [...own, ...flags]);
    },
    recover: (choice) => {
      const { cluster, path, backup, before, asOf, copy } = choice;
      const own = [...recoverFlags(choice), ...shellWords({ backup, before, 'as-of': asOf, copy })];
      return withOperands('kubectl openbao recover', [path, cluster ?? []].flat(), [...own, ...flags]);
    },
    rehearse: ({ cluster, backup }) => kubectl`openbao rehearse ${cluster} ${{ backup }}`,
    acceptBackup: ({ cluster, backup }) =>
      kubectl`annotate --overwrite openbaocluster ${cluster} ${`${ACCEPTED}=${backup}`}`,
    loadSealKey: ({ cluster, fromFile, add }) =>
      kubectl`openbao seal-key load ${fromFile ? 'FILE' : undefined} ${{ for: cluster, add }}`,
    saveSealKey: ({ cluster, file = 'FILE' }) => kubectl`openbao seal-key save ${cluster} ${{ file }}`,
    listVariables: ({ cronJob }) => kubectl`set env cronjob/${cronJob} --list`,
    removeVariable: ({ cronJob }) => kubectl`set env cronjob/${cronJob} NAME-`,
  };
}
