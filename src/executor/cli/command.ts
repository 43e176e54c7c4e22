import type { NotifyingCommand } from '../../api/notify.ts';
import type { ReportedResult } from '../../api/report.ts';
import type { SettingName, Settings } from '../../api/settings.ts';
import { TARGET_SETTINGS } from '../../api/target-settings.ts';
import type { Failure } from '../../base/failure.ts';
import type { Example } from '../../base/help.ts';
import type { OnBytes } from '../../base/long-step.ts';
import type { Unworded, Words } from '../../base/words.ts';
import type { GivenFlags, RunSettings } from '../config/settings.ts';
import type { EndedRun } from './ended-run.ts';
import type { CommandMetrics } from './metric-values.ts';
import type { CommandOption, Options } from './options.ts';
import type { SharedRepository } from './shared-repository.ts';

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
  readonly options: Options;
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
  readonly progress: OnBytes;
  /** Set by a command that reads the store in several steps. */
  readonly sharedRepository?: SharedRepository;
  readonly signal: AbortSignal;
}

/** The result of a command. */
export interface CommandResult {
  /** The report as data; what matters most comes first, since it may be cut to fit a termination message. */
  readonly data: Unworded<ReportedResult>;
  /** The report as text for people. */
  readonly text: Words;
  /** What `--quiet` prints instead; the default is `text`. */
  readonly brief?: Words;
  /** Set when the command did its work but something else failed: it decides the exit code. */
  readonly failure?: Failure;
}

/** The argument of a command. */
export interface CommandArgument {
  /** What it names: one backup, several of them, or a path within a backup. */
  readonly kind: 'backup' | 'backups' | 'path';
  readonly description: string;
  readonly default?: string;
}

/** How the runs of a command are reported to URLs. */
export interface CommandNotifications {
  /** Selects the variables that have the URLs. */
  readonly variables: NotifyingCommand;
  /** Whether a timer has started the run. A command that leaves this out gets the flag `--scheduled`, which decides. */
  readonly isScheduled?: (settings: Settings) => boolean;
  /** Whether the run has passed over the latest backup, so that it must not report a success. */
  readonly choseOlder?: (run: EndedRun) => boolean;
}

/**
 * One command of a program. The code that runs commands knows none by its name, and goes by what is declared here.
 * These facts are not part of the result, since a run that fails before it has one is reported too.
 */
export interface Command {
  readonly name: string;
  readonly summary: string;
  /** Whether it serves only the operator, so that the help does not list it. */
  readonly isHidden?: true;
  /** What `--help` prints below the summary. */
  readonly details?: string;
  readonly examples?: readonly Example[];
  readonly argument?: CommandArgument;
  readonly settings: readonly SettingName[];
  readonly options?: readonly CommandOption[];
  /**
   * What a mistake in a retention rule does. Every command that takes those rules has to declare it; the others ignore
   * the mistake.
   * - `refuse`: the command does not run.
   * - `runAnyway`: it runs, also with a misspelt flag, and gets the error as {@link CommandInput.invalidRules}.
   */
  readonly onInvalidRules?: 'refuse' | 'runAnyway';
  readonly notifies?: CommandNotifications;
  /** What it writes into the file of the setting `metricsFile`. */
  readonly metrics?: CommandMetrics;
  /** The configuration file of a second store, if the command writes to one. Messages name it. */
  readonly destinationFile?: (options: Options) => string | undefined;
  /** The plugin's command that takes a backup by `--backup`. A Job offers it in place of its own command line. */
  readonly pluginCommand?: 'restore';
  /** Whether a command with `--yes` asks at all with these options and this argument; the default is true. */
  readonly asks?: (options: Options, argument: string) => boolean;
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
export const OUTPUT_SETTINGS = ['config', 'output', 'quiet', 'verbose', 'reportFile'] as const satisfies SettingName[];
