import type { Scene } from '../model/scene.ts';
import { secretsIn } from '../openbao/kv.ts';
import type { Fields } from '../openbao/messages.ts';
import { mountAt } from '../openbao/mounts.ts';
import type { OpenBao } from '../openbao/openbao.ts';
import type { Server } from '../openbao/server.ts';

/** Sends a request as an administrator, and returns whether it succeeded. */
export function administer({ world: { openbao } }: Scene, leader: Server, request: string, body: Fields = {}): boolean {
  const [method = '', path = ''] = request.split(' ');
  return openbao.respond(leader, { method, path, body, token: openbao.rootToken(leader) }).status < 300;
}

/** The leader of production, if it serves the live data and applications can use it. */
export function servingLeader({ site, model }: Scene): Server | undefined {
  const leader = site.leader();
  return leader && !leader.isRestoring && !leader.failsAudit && !model.isDataGone ? leader : undefined;
}

/** Changes what production has stored, where the fake has no request for it. Returns whether anything was written. */
export function changeStorage(scene: Scene, write: Parameters<OpenBao['change']>[1]): boolean {
  const leader = servingLeader(scene);
  return leader !== undefined && scene.world.openbao.change(leader, write);
}

/** Writes new secrets into an engine, which is enabled if need be, and returns those that were acknowledged. */
export function writeSecrets(scene: Scene, leader: Server, engine: string, count: number): string[] {
  if (mountAt(leader.replica?.entries ?? new Map(), 'mounts', engine) === undefined)
    administer(scene, leader, `POST sys/mounts/${engine}`, { type: 'kv-v2' });
  return Array.from({ length: count }, () => scene.model.newSecret(engine)).filter((secret) =>
    administer(scene, leader, `POST ${secret.replace('/', '/data/')}`, { data: { value: secret } }),
  );
}

/** Deletes secrets of production with all their versions. */
export function deleteSecrets(scene: Scene, leader: Server, secrets: readonly string[]): void {
  for (const secret of secrets) administer(scene, leader, `DELETE ${secret.replace('/', '/metadata/')}`);
  scene.model.remove(secrets);
}

/** The secrets that the leader of production has. */
export function servedSecrets({ site }: Scene): Set<string> {
  return secretsIn(site.leader()?.replica?.entries ?? new Map());
}

/** Notes those of these secrets that a `recover` has brought back, and returns how many. */
export function noteRecovered(scene: Scene, secrets: Iterable<string>): number {
  const present = servedSecrets(scene);
  const back = [...secrets].filter((secret) => present.has(secret) && !scene.model.live.has(secret));
  scene.model.acknowledge(back);
  if (back.length > 0) scene.reached('a secret is recovered');
  return back.length;
}
