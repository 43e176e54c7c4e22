import { messageOf } from '../../src/base/failure.ts';
import { until } from './until.ts';

const MISMATCH = /barrier seal type of "\w+" does not match loaded type of "\w+"/;

/**
 * Enters an unseal key. OpenBao 2.6 sometimes answers the last key of a seal migration with an error, because it reads
 * its status before it leads and stores the new seal. After that error, the server's status decides.
 * @param status prints `bao status -format=json`
 * @param within timeout in milliseconds
 */
export async function enterKey(
  enter: () => Promise<unknown>,
  status: () => Promise<string>,
  within?: number,
): Promise<void> {
  try {
    await enter();
  } catch (error) {
    const [mismatch] = MISMATCH.exec(messageOf(error)) ?? [];
    if (mismatch === undefined) throw error;
    const isMigrated = async (): Promise<boolean> => {
      const { sealed, migration } = JSON.parse(await status()) as { sealed?: boolean; migration?: boolean };
      return sealed === false && migration === false;
    };
    await until(`the server is unsealed and migrated after "${mismatch}"`, isMigrated, within);
  }
}
