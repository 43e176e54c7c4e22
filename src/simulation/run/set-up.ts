import type { History, Setup } from '../history/history.ts';
import { VERSION } from '../openbao/server.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { ServerSite } from '../world/server-site.ts';
import { type BackupSettings, COPY_BUCKET } from '../world/site.ts';
import type { World } from '../world/world.ts';

/** Creates the buckets and the site of a history. Nothing has run yet. */
export function createSite(world: World, { site, setup }: History): ServerSite | KubernetesSite {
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
export async function firstDay(site: ServerSite | KubernetesSite, setup: Setup): Promise<string> {
  const { members, retention, hasCopy, isVersioned, isPrepared } = setup;
  const isKubernetes = site instanceof KubernetesSite;
  if (isKubernetes) await install(site, isPrepared);
  await site.settle();
  const facts = [
    `${members} ${isKubernetes ? 'in Kubernetes' : 'without Kubernetes'}`,
    `retention ${JSON.stringify(retention)}`,
    ...[
      hasCopy && 'a copy',
      isVersioned && 'a versioned bucket',
      isPrepared && (isKubernetes ? 'initFrom' : 'an origin'),
    ],
  ];
  return `Production starts. Members: ${facts.filter(Boolean).join(', ')}.`;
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
