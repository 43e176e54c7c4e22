/** A server returns only the fields that it knows, so content is taken only from one that knows those of the backup. */
import { programName } from '../../../api/product.ts';
import type { OpenedBackup } from '../../../archive/opened-backup.ts';
import { Failure } from '../../../base/failure.ts';
import { isOlder } from '../../../base/version.ts';
import { byPlace, flag, words } from '../../../base/words.ts';

/**
 * OpenBao may read a backup of Vault: what it drops is named, and goes only into OpenBao.
 * @throws {Failure} `config` if the backup was opened by an older server than the one that made it
 */
export function requireNoOlderSandbox({ sandbox, maker }: OpenedBackup): void {
  if (sandbox === undefined || maker === undefined) return;
  if (sandbox.product !== (maker.product ?? 'openbao') || !isOlder(sandbox.version, maker.version)) return;
  const [made, reads] = [programName(maker.product, maker.version), programName(sandbox.product, sandbox.version)];
  const setting = byPlace({ kubernetes: 'spec.backup.rehearsal.image', machine: flag('server-binary') });
  throw new Failure(
    'config',
    `${made} made the backup, and the sandbox's ${reads} would drop the fields that it lacks`,
    {
      hint: words`Set ${setting} to ${made} or later.`,
    },
  );
}
