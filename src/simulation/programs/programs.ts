import { bundleProgram } from './bundle.ts';
import { Program } from './program.ts';

/** The programs that a world runs. */
export interface Programs {
  readonly executor: Program;
  readonly operator: Program;
  readonly plugin: Program;
  /** The executors of earlier releases, by their commits. */
  readonly released: ReadonlyMap<string, Program>;
}

/**
 * Bundles the programs of this checkout, and the executors of earlier releases.
 * @param releases the folders with their sources, by their commits
 */
export async function loadPrograms(releases: ReadonlyMap<string, string> = new Map()): Promise<Programs> {
  const load = async (...args: Parameters<typeof bundleProgram>): Promise<Program> =>
    new Program(args[0], await bundleProgram(...args));
  const released = [...releases].map(
    async ([commit, root]) => [commit, await load('backup-executor', root)] as const,
  );
  return {
    executor: await load('backup-executor'),
    operator: await load('openbao-operator'),
    plugin: await load('kubectl-openbao'),
    released: new Map(await Promise.all(released)),
  };
}
