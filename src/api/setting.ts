/**
 * One setting of the executor. The command line, the environment of a backup Job and the reference page are all made
 * from the table `SETTINGS`.
 */
export interface Setting<T> {
  /** Flag without its dashes. */
  readonly flag: string;
  /** What stands for the value in help texts; none for a switch. */
  readonly value?: string;
  readonly env: string;
  /** The field of an OpenBaoCluster that the operator passes on as this setting. */
  readonly field?: string;
  readonly description: string;
  /** Whether it is a list to which repeated flags, the variable and the configuration file all add. */
  readonly adds?: true;
  /** The default, for people. */
  readonly default?: string;
  /** The value from its text. `name` is what the user calls the setting, for messages. */
  readonly parse: (text: string, name: string) => T;
}
