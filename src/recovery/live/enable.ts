/** Enables a secrets engine that is gone. */
import type { Values } from '../../archive/opened-backup.ts';
import { IS_MISSING, writeAndCheck } from './checked-write.ts';
import { mountAt } from './mounts.ts';
import { requestServer } from './requests.ts';
import type { LiveServer, Place } from './server.ts';

/** The API path at which a mount is enabled, and below which it is tuned. */
export function mountPath({ namespace, mount }: Place): string {
  return `${namespace}sys/mounts/${mount.slice(0, -1)}`;
}

/** OpenBao refuses a path that is in use. @param body that of the request */
export function enableEngine(live: LiveServer, place: Place, body: Values | undefined): Promise<void> {
  return writeAndCheck(live, {
    path: place.namespace + place.mount,
    send: () => requestServer(live, 'POST', mountPath(place), { body }),
    findDifference: async () => ((await mountAt(live, place)) === undefined ? IS_MISSING : undefined),
  });
}
