import { bundleProgram, CHECKOUT, type Plant } from './bundle.ts';
import { Program } from './program.ts';

/** The programs that a world runs. */
export interface Programs<Form = Program> {
  readonly executor: Form;
  readonly operator: Form;
  readonly plugin: Form;
  /** The executors of earlier releases, by their commits. */
  readonly released: ReadonlyMap<string, Form>;
}

/** The programs as text, which can be sent to another thread. */
export type Bundles = Programs<string>;

/**
 * Bundles the programs of this checkout, and the executors of earlier releases.
 * @param releases the folders with their sources, by their commits
 * @param plant a fault for the programs of this checkout
 */
export async function bundleAll(releases: ReadonlyMap<string, string>, plant?: Plant): Promise<Bundles> {
  const released = [...releases].map(
    async ([commit, root]) => [commit, await bundleProgram('backup-executor', root)] as const,
  );
  return {
    executor: await bundleProgram('backup-executor', CHECKOUT, plant),
    operator: await bundleProgram('openbao-operator', CHECKOUT, plant),
    plugin: await bundleProgram('kubectl-openbao', CHECKOUT, plant),
    released: new Map(await Promise.all(released)),
  };
}

/** Makes bundles ready to run in this thread. */
export function loadPrograms({ executor, operator, plugin, released }: Bundles): Programs {
  return {
    executor: new Program('backup-executor', executor),
    operator: new Program('openbao-operator', operator),
    plugin: new Program('kubectl-openbao', plugin),
    released: new Map([...released].map(([commit, code]) => [commit, new Program('backup-executor', code)])),
  };
}
