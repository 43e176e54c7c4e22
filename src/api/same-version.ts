/** Operator, executor and plugin work together only in one minor version. This is the one check for that. */
import packageJson from '../../package.json' with { type: 'json' };
import { Failure } from '../base/failure.ts';

/** The version of this program. */
export const OWN_VERSION: string = packageJson.version;

/** Major and minor of one of our versions: `0.7` for `0.7.1`. */
export function seriesOf(version: string): string {
  return version.split('.', 2).join('.');
}

/** Whether a program of `version` works with one of `other`. One that names no version does not. */
export function isSameSeries(version: string | undefined, other = OWN_VERSION): boolean {
  return version !== undefined && seriesOf(version) === seriesOf(other);
}

/** The executor's flag for the version of the program that runs it. */
export const CALLER_FLAG = 'caller-version';

/** The arguments of the executor, with the flag by which one of another minor version refuses the command. */
export function forOwnVersion([command = '', ...args]: readonly string[]): string[] {
  return [command, `--${CALLER_FLAG}=${OWN_VERSION}`, ...args];
}

/** The version that {@link forOwnVersion} has put into arguments. */
export function callerVersionIn(args: readonly string[]): string | undefined {
  const prefix = `--${CALLER_FLAG}=`;
  return args.find((arg) => arg.startsWith(prefix))?.slice(prefix.length);
}

/** The name under which the plugin writes, and owns fields. */
export const PLUGIN_AGENT = 'kubectl-openbao';

/** Annotation of an OpenBaoRestore: the version of the plugin that has created it. */
export const PLUGIN_VERSION = 'openbao.org/plugin-version';

/** One of our programs. Its version is undefined if it is too old to name it. */
export type OurProgram = readonly [name: string, version: string | undefined];

/** The failure of two programs that do not work together. */
export function versionFailure(one: OurProgram, other: OurProgram): Failure {
  const describe = ([name, version]: OurProgram): string =>
    version === undefined ? `${name} is older than 0.7` : `${name} has version ${version}`;
  return new Failure('other-version', `${describe(one)}, and ${describe(other)}`, {
    hint:
      'Operator, executor and plugin need the same minor version. ' +
      'Remove or update spec.backup.executorImage if it is set, and install the plugin of the operator.',
  });
}
