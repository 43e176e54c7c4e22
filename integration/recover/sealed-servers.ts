import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CLUSTER, type ExecutorHarness } from '../executor/harness.ts';
import { targetEnv } from '../executor/program.ts';
import { ExecutorContainer, transitSealAt } from '../sandbox/executor-container.ts';
import { Folder } from '../servers/folder.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';

/**
 * OpenBao with a static seal, Vault with a transit seal at that OpenBao, and a machine that can open the backups of
 * both.
 */
export interface SealedServers {
  readonly folder: () => Folder;
  readonly machine: () => ExecutorContainer;
  readonly bao: () => OpenBaoServer;
  readonly vault: () => OpenBaoServer;
  /** The variables with which the executor on that machine opens the backups of a harness. */
  readonly envFor: (harness: ExecutorHarness) => Promise<Record<string, string>>;
}

/** Starts the {@link SealedServers} for all tests of a file. */
export function sealedServers(): SealedServers {
  const folder = shared(() => Folder.start());
  const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
  const bao = shared(() => OpenBaoServer.start());
  let vaultSeal: object;
  const vault = shared(async () => {
    vaultSeal = await transitSealAt(bao());
    return OpenBaoServer.start({ program: 'vault', config: { seal: vaultSeal } });
  });
  const envFor: SealedServers['envFor'] = async ({ openbao, bucket }) => {
    const isVault = openbao === vault();
    const own = { static: { current_key_id: 'test-key', current_key: openbao.sealKey } };
    const file = join(folder().address, isVault ? 'vault.json' : 'bao.json');
    await writeFile(file, JSON.stringify({ seal: isVault ? vaultSeal : own }));
    return { ...targetEnv(folder().target(bucket)), BACKUP_CLUSTER: CLUSTER, REHEARSAL_SEAL_FILE: file };
  };
  return { folder, machine, bao, vault, envFor };
}
