/** Enables a secrets engine that is gone. */
import type { Values } from '../../archive/opened-backup.ts';
import { warning, type Words } from '../../base/words.ts';
import { IS_MISSING, writeAndCheck } from './checked-write.ts';
import { mountAt, mountPath } from './mounts.ts';
import { requestServer } from './requests.ts';
import type { LiveServer, Place } from './server.ts';
import { compareEnabled } from './tuning.ts';

/**
 * Enables a secrets engine, and checks that it is there. OpenBao refuses a path that is in use. A setting that the
 * server lacks is named, and keeps no data from coming back.
 * @param body the body of the request
 */
export async function enableEngine(
  live: LiveServer,
  place: Place,
  body: Values,
  log: (line: Words) => void,
): Promise<void> {
  const path = place.namespace + place.mount;
  await writeAndCheck(live, {
    path,
    send: () => requestServer(live, 'POST', mountPath(place), { body }),
    findDifference: async () => ((await mountAt(live, place)) === undefined ? IS_MISSING : undefined),
  });
  const difference = await compareEnabled(live, place, body);
  if (difference !== undefined) log(warning(`${path}: is enabled, but ${difference}`));
}
