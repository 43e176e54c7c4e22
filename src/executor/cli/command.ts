import type { NotifyingCommand } from '../../api/notify.ts';
import type { ReportedResult } from '../../api/report.ts';
import type { SettingName } from '../../api/settings.ts';
import { TARGET_SETTINGS } from '../../api/target-settings.ts';
import type { Failure } from '../../base/failure.ts';
import type { Example } from '../../base/help.ts';
import type { Unworded, Words } from '../../base/words.ts';
import type { GivenFlags, RunSettings } from '../config/settings.ts';

/** A switch or value that belongs to one command alone. */
export interface CommandOption {
  /** As commander writes it: `--dry-run` or `--wait <duration>`. */
  readonly flags: string;
  readonly description: string;
  /** Whether it serves only the operator or the plugin, so that no help shows it. */
  readonly isHidden?: true;
}

/** What a command works with. */
export interface CommandInput {
  readonly settings: RunSettings;
  /** The error of a retention rule that is missing from `settings`. Nothing may be deleted then. */
  readonly invalidRules?: Failure | undefined;
  /** Set if variables and the configuration file name different stores. A warning has said so. */
  readonly storeConflict?: Failure | undefined;
  /** The settings that were given as flags. */
  readonly flags?: GivenFlags;
  /** The argument after the command's name. */
  readonly argument: string;
  /** Its own options by their names in camelCase. */
  readonly options: Readonly<Record<string, string | boolean | undefined>>;
  readonly env: NodeJS.ProcessEnv;
  /** Whether the result goes to a terminal, where listings name backups by their IDs, and fit its width. */
  readonly isTerminal?: boolean;
  readonly version: string;
  readonly now: () => Date;
  /** Shows a line to people during the work. */
  readonly log: (line: Words) => void;
  /** Shows a line only with `--verbose`. */
  readonly debug?: (line: string) => void;
  /** Shows how many bytes were transferred, and a percentage if the total is known. */
  readonly progress: (bytes: number, total?: number) => void;
  readonly signal: AbortSignal;
}

/** The result of a command. */
export interface CommandResult {
  /** The report as data; what matters most comes first, since it may be cut to fit a termination message. */
  readonly data: Unworded<ReportedResult>;
  /** The same for people. */
  readonly text: Words;
  /** What `--quiet` prints instead; the default is `text`. */
  readonly brief?: Words;
  /** Set when the command did its work but something else failed: it decides the exit code. */
  readonly failure?: Failure;
}

/** One command of a program. */
export interface Command {
  readonly name: string;
  readonly summary: string;
  /** Whether it serves only the operator, so that the help does not list it. */
  readonly isHidden?: true;
  /** What `--help` prints below the summary. */
  readonly details?: string;
  readonly examples?: readonly Example[];
  readonly argument?: { readonly name: string; readonly description: string; readonly default?: string };
  readonly settings: readonly SettingName[];
  readonly options?: readonly CommandOption[];
  /** Reports each run to the URLs in the variables of this name. Without the setting `kind`, it gets the flag `--scheduled`. */
  readonly notifies?: NotifyingCommand;
  /** Whether a command with `--yes` asks at all with these options and this argument; the default is true. */
  readonly asks?: (options: CommandInput['options'], argument: string) => boolean;
  readonly run: (input: CommandInput) => Promise<CommandResult>;
}

/** Settings that name the OpenBao servers, and how they are reached. */
export const CONNECTION_SETTINGS = [
  'address',
  'caFile',
  'tlsServerName',
  'clientCert',
  'clientKey',
] as const satisfies SettingName[];

/** Settings that name the OpenBao servers and the login. */
export const SERVER_SETTINGS = [
  ...CONNECTION_SETTINGS,
  'jwtRole',
  'jwtMount',
  'jwtFile',
  'roleIdFile',
  'secretIdFile',
  'appRoleMount',
  'certRole',
  'certMount',
  'tokenFile',
] as const satisfies SettingName[];

/** Settings that name the store. */
export const STORE_SETTINGS = [
  ...(Object.keys(TARGET_SETTINGS) as (keyof typeof TARGET_SETTINGS)[]),
  'credentialsDir',
  'storeTimeout',
  'listingWait',
] as const satisfies SettingName[];

/** Settings that name the cluster's location in the store. */
export const LOCATION_SETTINGS = ['namespace', 'cluster'] as const satisfies SettingName[];

/** Settings of commands that start a sandbox. */
export const SANDBOX_SETTINGS = [
  'serverBinary',
  'sealFile',
  'unsealKeysFile',
  'pluginDir',
  'workDir',
] as const satisfies SettingName[];

/** Settings of commands that look into a backup, which takes a sandbox only at times. */
export const OPEN_SETTINGS = [...SANDBOX_SETTINGS, 'sandbox'] as const satisfies SettingName[];

/** Settings of every command. */
export const OUTPUT_SETTINGS = [
  'config',
  'output',
  'quiet',
  'verbose',
  'reportFile',
] as const satisfies SettingName[];
