/** Checks that a sandbox knows the fields of a backup's items, since a server returns only the fields that it knows. */
import { programName } from '../../../api/product.ts';
import type { OpenedBackup } from '../../../archive/opened-backup.ts';
import { Failure } from '../../../base/failure.ts';
import { isOlder } from '../../../base/version.ts';
import { byPlace, flag, words } from '../../../base/words.ts';

/**
 * Refuses an older sandbox of the product that made the backup. OpenBao may read a backup of Vault: what it drops is
 * named, and goes only into OpenBao.
 * @throws {Failure} `config` if the backup was opened by an older server than the one that made it
 */
export function requireNoOlderSandbox({ sandbox, maker }: OpenedBackup): void {
  if (sandbox === undefined || maker === undefined) return;
  if (sandbox.product !== (maker.product ?? 'openbao') || !isOlder(sandbox.version, maker.version)) return;
  const made = programName(maker.product, maker.version);
  const reads = programName(sandbox.product, sandbox.version);
  const setting = byPlace({ kubernetes: 'spec.backup.rehearsal.image', machine: flag('server-binary') });
  throw new Failure(
    'config',
    `${made} made the backup, and the sandbox's ${reads} would drop the fields that it lacks`,
    {
      hint: words`Set ${setting} to ${made} or later.`,
    },
  );
}
