import { bundleProgram, type Plant } from './bundle.ts';
import { Program } from './program.ts';

/** The programs that a world runs. */
export interface Programs<Form = Program> {
  readonly executor: Form;
  readonly operator: Form;
  readonly plugin: Form;
}

/** The programs as text, which can be sent to another thread. */
export type Bundles = Programs<string>;

/**
 * Bundles the programs of this checkout.
 * @param plant a fault to put into them
 */
export async function bundleAll(plant?: Plant): Promise<Bundles> {
  return {
    executor: await bundleProgram('backup-executor', plant),
    operator: await bundleProgram('openbao-operator', plant),
    plugin: await bundleProgram('kubectl-openbao', plant),
  };
}

/** Makes bundles ready to run in this thread. */
export function loadPrograms({ executor, operator, plugin }: Bundles): Programs {
  return {
    executor: new Program('backup-executor', executor),
    operator: new Program('openbao-operator', operator),
    plugin: new Program('kubectl-openbao', plugin),
  };
}
