import type { Setup, SimulatedHistory } from '../history/history.ts';
import { counted } from '../history/step.ts';
import type { Scene } from '../model/scene.ts';
import { VERSION } from '../openbao/server.ts';
import { administer } from '../people/secrets.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { ServerSite } from '../world/server-site.ts';
import { type BackupSettings, COPY_BUCKET } from '../world/site.ts';
import type { World } from '../world/world.ts';

/** Creates the buckets and the site of a history. Nothing has run yet. */
export function createSite(world: World, { site, setup }: SimulatedHistory): ServerSite | KubernetesSite {
  const { members, retention, hasCopy, isVersioned, isPrepared } = setup;
  const settings: BackupSettings = { bucket: 'backups-1', prefix: 'prefix-1', retention, hasCopy };
  world.addBucket(settings.bucket, { isVersioned });
  world.addBucket(COPY_BUCKET);
  if (site === 'servers')
    return new ServerSite(world, settings, { members, origin: isPrepared ? 'production' : undefined });
  return new KubernetesSite(world, settings, {
    replicas: members,
    version: VERSION,
    strategy: 'RollingUpdate',
    hasInitFrom: false,
  });
}

/** Does what the manual asks for on the first day, and returns a sentence about it. */
export async function firstDay(scene: Scene<ServerSite | KubernetesSite>, setup: Setup): Promise<string> {
  const { site } = scene;
  const { members, retention, hasCopy, isVersioned, isPrepared, isLarge } = setup;
  const facts = [
    counted(members, 'member'),
    `retention ${JSON.stringify(retention)}`,
    hasCopy && 'a copy',
    isVersioned && 'a versioned bucket',
  ];
  if (site instanceof KubernetesSite) {
    await install(site, isPrepared);
    facts.push(isPrepared && 'initFrom');
  } else {
    if (isLarge) addLargePolicy(scene);
    facts.push(isPrepared && 'an origin', isLarge && 'over 1 MiB of data');
  }
  await site.settle();
  return (
    `Production starts ${site instanceof KubernetesSite ? 'in Kubernetes' : 'on servers'}: ` +
    `${facts.filter(Boolean).join(', ')}.`
  );
}

function addLargePolicy(scene: Scene): void {
  const leader = scene.site.leader();
  if (leader) administer(scene, leader, 'POST sys/policies/acl/large', { policy: '#'.repeat(1_100_000) });
}

async function install(site: KubernetesSite, hasInitFrom: boolean): Promise<void> {
  site.apply();
  await site.settle();
  site.logIn();
  await site.plugin(['seal-key', 'save', `--file=${site.keys.nextPath()}`]);
  site.keys.collect();
  site.cluster = { ...site.cluster, hasInitFrom };
  site.apply();
}
