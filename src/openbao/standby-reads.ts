import { isOlder } from '../base/version.ts';
import type { ServerState } from './state.ts';

/** The first OpenBao whose standbys serve reads. */
const READS_ON_STANDBYS = '2.5.0';

/** Whether standbys of this server serve reads from memory. A restore does not reload their policies and mounts; a restart does. */
export function hasStandbyReads({ product, version }: Pick<ServerState, 'product' | 'version'>): boolean {
  return product !== 'vault' && version !== undefined && !isOlder(version, READS_ON_STANDBYS);
}
