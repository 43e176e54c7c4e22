/** The options of single commands. Unlike settings, they have no variable and no field in the configuration file. */

/** The options without a value. */
type Switch =
  | 'all'
  | 'allowLostRestrictions'
  | 'dryRun'
  | 'force'
  | 'forPlugin'
  | 'liveFromStdin'
  | 'otherCluster'
  | 'overwrite'
  | 'policy'
  | 'recursive'
  | 'scheduled'
  | 'sendTestFailure'
  | 'skipBackup'
  | 'withoutManifest'
  | 'yes';

/** The options with a value. */
type WithValue =
  'asOf' | 'backup' | 'before' | 'envelope' | 'fallback' | 'file' | 'for' | 'secretVersion' | 'since' | 'to';

/** The options of a command line by their names in camelCase. A command gets only those that it declares. */
export type Options = { readonly [Name in Switch]?: boolean | undefined } & {
  readonly [Name in WithValue]?: string | undefined;
} & { readonly wait?: string | boolean | undefined };

/** `dry-run` for `dryRun`. */
type KebabCase<Name extends string> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${KebabCase<Rest>}`
  : '';

/** The declaration of an option. */
export interface CommandOption {
  /** As commander writes it: `--dry-run` or `--before <time>`. It has to be one of {@link Options}. */
  readonly flags: `--${KebabCase<Switch | 'wait'>}` | `--${KebabCase<WithValue>} <${string}>` | `--wait [${string}]`;
  readonly description: string;
  /** Whether it serves only the operator or the plugin, so that no help shows it. */
  readonly isHidden?: true;
}
