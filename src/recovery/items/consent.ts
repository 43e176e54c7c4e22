/** What the user has to agree to before items are written. */
import { Failure } from '../../base/failure.ts';
import { confirm } from '../../base/prompt.ts';
import { endsRestriction, requireConsentToWeaken } from '../common/cautions.ts';
import type { RecoverFlags } from '../common/flags.ts';
import type { RecoverTerminal } from '../common/run.ts';
import { requireConsentToOverwrite, type ServerIdentity } from '../live/identity.ts';
import { replacesTuning, withTuning } from '../live/tuning.ts';
import { countItems } from './describe.ts';
import type { Planned } from './outcome.ts';

/**
 * Asks, unless the flags cover all that the plan does.
 * @throws {Failure} `config` if a flag is missing, `interrupted` if the user does not agree
 */
export async function requireConsent(
  { plan, tuning, cautions }: Planned,
  server: ServerIdentity,
  flags: RecoverFlags,
  { process, signal }: RecoverTerminal,
): Promise<void> {
  const wanted = plan.filter(({ willWrite }) => willWrite);
  if (wanted.some(({ kind }) => kind.hasPrivateKeys)) requireSameCluster(server, flags);
  if (wanted.some(({ state }) => state === 'changed') || replacesTuning(tuning))
    requireConsentToOverwrite(server, flags);
  requireConsentToWeaken(cautions, flags);
  if (flags.yes === true) return;
  const what = withTuning(wanted.length === 0 ? undefined : countItems(wanted), tuning);
  const although = endsRestriction(cautions) ? ', although a restriction would not hold' : '';
  const prompt = `Type yes to write ${what} there${although}`;
  await confirm({ prompt, expected: 'yes', otherwise: 'nothing was written' }, process, signal);
}

/**
 * Refuses to copy private keys into another or an unknown cluster without `--other-cluster`. The administrators of that
 * cluster could use a private key from then on, so a typed yes is not enough.
 */
function requireSameCluster({ isSame, isOther }: ServerIdentity, { otherCluster }: RecoverFlags): void {
  if (isSame || otherCluster === true) return;
  const where = isOther ? 'another cluster' : 'a server that does not show its cluster in sys/health';
  throw new Failure('config', `nothing was written: this would copy private keys into ${where}`, {
    hint: 'Check the address and the backup. If both are right, add --other-cluster.',
  });
}
