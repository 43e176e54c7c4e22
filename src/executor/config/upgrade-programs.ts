/** The two programs of `rehearse --upgrade-to`. */
import { isSameProgram, programName } from '../../api/product.ts';
import type { Settings } from '../../api/settings.ts';
import type { BackupFacts } from '../../archive/facts.ts';
import type { FitSide } from '../../archive/fit.ts';
import { asFailure, Failure } from '../../base/failure.ts';
import { isOlder } from '../../base/version.ts';
import { byPlace, flag, words } from '../../base/words.ts';
import { type ProgramVersion, readProgramVersion } from '../../sandbox/program-version.ts';
import type { UpgradeInput } from '../operations/rehearse/upgrade.ts';
import { machineSettings } from './sandbox.ts';

interface Given {
  readonly settings: Settings;
  readonly env: NodeJS.ProcessEnv;
  readonly signal: AbortSignal;
}

const NEW = '--upgrade-to';

/**
 * Checks the new program, and finds the old one.
 * @throws {Failure} `config` if the new one does not start, or is no upgrade
 */
export async function upgradePrograms(
  given: Given,
  path: string,
  facts: BackupFacts,
): Promise<Pick<UpgradeInput, 'from' | 'to'>> {
  if (process.platform !== 'linux') {
    throw new Failure('config', `${NEW}: a sandbox needs Linux`, { hint: 'Run the command on one of the servers.' });
  }
  const next = await readProgramVersion(path, NEW, given.signal);
  requireUpgrade({ product: facts.product, version: facts.openbao.version }, next);
  const to = { path, name: programName(next.product, next.version) };
  const old = await findOld(given, facts, to.name).catch(asFailure);
  given.signal.throwIfAborted();
  if (!(old instanceof Failure)) requireUpgrade(old, next);
  return { from: old, to };
}

function requireUpgrade({ product, version }: FitSide, next: ProgramVersion): void {
  const isBack = (product ?? 'openbao') === next.product ? isOlder(next.version, version) : product === 'openbao';
  if (!isBack) return;
  const from = programName(product, version);
  const to = programName(next.product, next.version);
  throw new Failure('config', `${NEW}: ${to} is no upgrade from ${from}, whose data it may not be able to read`, {
    hint: byPlace({
      kubernetes: 'Name a later version, or an earlier backup.',
      machine: words`Name the new program in ${NEW}, and the one that the servers run in ${flag('server-binary')}.`,
    }),
  });
}

/**
 * Finds the old program, and fails if it is not the right one. The new program is often on the PATH already, and would
 * agree with itself in everything.
 */
async function findOld(
  { settings, env, signal }: Given,
  facts: BackupFacts,
  next: string,
): Promise<ProgramVersion & UpgradeInput['to']> {
  const { program: path, maker = '' } = machineSettings(settings, env, facts);
  const found = await readProgramVersion(path, flag('server-binary'), signal);
  const name = programName(found.product, found.version);
  const isChosen = settings.serverBinary !== undefined;
  const fits = name === next ? name === maker : isChosen || isSameProgram(name, maker);
  if (fits) return { ...found, path, name };
  throw new Failure('config', `${path} is ${name}, and not the old program: the backup was made by ${maker}`, {
    hint: words`Name the program that made the backup in ${flag('server-binary')}.`,
  });
}
