/** The options of single commands. Unlike settings, they have no variable and no field in the configuration file. */
import type { HelpTopic } from '../../base/help.ts';

/** The options without a value. */
type Switch =
  | 'all'
  | 'allowLostRestrictions'
  | 'allowLostWrites'
  | 'dryRun'
  | 'allowNone'
  | 'force'
  | 'forPlugin'
  | 'liveFromStdin'
  | 'onlyMissing'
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
  | 'asOf'
  | 'backup'
  | 'before'
  | 'callerVersion'
  | 'fallback'
  | 'file'
  | 'for'
  | 'forVersion'
  | 'plan'
  | 'preRestoreBackup'
  | 'secretVersion'
  | 'since'
  | 'to'
  | 'typedKeys'
  | 'upgradeTo';

/** The options that can be given several times. */
type Repeatable = 'except' | 'managed' | 'only' | 'reset';

/** The options of a command line by their names in camelCase. A command gets only those that it declares. */
export type Options = { readonly [Name in Switch]?: boolean | undefined } & {
  readonly [Name in WithValue]?: string | undefined;
} & { readonly [Name in Repeatable]?: readonly string[] | undefined } & {
  readonly wait?: string | boolean | undefined;
};

/** `dry-run` for `dryRun`. */
type KebabCase<Name extends string> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${KebabCase<Rest>}`
  : '';

/** The declaration of an option. */
export interface CommandOption {
  /** As commander writes it: `--dry-run` or `--before <time>`. It has to be one of {@link Options}. */
  readonly flags:
    `--${KebabCase<Switch | 'wait'>}` | `--${KebabCase<WithValue | Repeatable>} <${string}>` | `--wait [${string}]`;
  readonly description: string;
  /** Whether it serves only the operator or the plugin, so that no help shows it. */
  readonly isHidden?: true;
  readonly isRepeatable?: true;
  /** The page of the help that shows it, in place of that of its command. */
  readonly topic?: HelpTopic;
}

/** Whether a run only tries something out, so that it must neither raise an alert nor end one. */
export function isTrialRun({ dryRun, forPlugin, upgradeTo }: Options): boolean {
  return dryRun === true || forPlugin === true || upgradeTo !== undefined;
}
