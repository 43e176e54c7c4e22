import { isOlder } from '../../src/base/version.ts';
import { ConfigMap, PersistentVolume, Pod } from '../../src/kube/kinds.ts';
import { ROLL_BACK_RECORDS, rollBackIn } from '../../src/model/roll-back.ts';
import type { Disk } from '../openbao/disk.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Checker, Violated } from './checker.ts';

/**
 * A roll-back ends once a person has followed `status`, and leaves each field to its owner. No server opens the data
 * of a newer one, as long as the claim exists that knows its version.
 */
export const rollBack: Checker = {
  name: 'roll-back',
  isFinal: true,
  start({ world, site }, violated) {
    if (!(site instanceof KubernetesSite)) return {};
    const { api } = site.kubernetes;
    const writers = new Map<string | undefined, string>();
    const claimOf = (disk: Disk): string | undefined =>
      api.list(PersistentVolume).find(({ metadata }) => site.diskOf(metadata.name) === disk)?.spec?.claimRef?.uid;
    api.onChange(({ kind, manager }) => {
      if (kind !== Pod.kind || manager !== 'bao') return;
      for (const { disk, settings, isLeader } of world.openbao.raft.servers.filter((one) => site.isProduction(one))) {
        const claim = claimOf(disk);
        if (claim !== undefined && isOlder(settings.version, writers.get(claim)))
          violated(
            'older-version',
            `${settings.id} opens data of ${writers.get(claim) ?? ''} with ${settings.version}`,
          );
        else if (isLeader) writers.set(claim, settings.version);
      }
    });
    return { afterStep: () => checkEnd(site, violated) };
  },
};

function checkEnd({ kubernetes: { api }, resource, operator }: KubernetesSite, violated: Violated): void {
  const records = api.list(ConfigMap, { labels: ROLL_BACK_RECORDS }).map(rollBackIn);
  if (operator !== undefined && records.some((record) => record?.successor === undefined))
    violated('unfinished', 'a roll-back is still unfinished, although a person has followed status');
  const owned = resource && api.ownersOf(resource).find(({ manager }) => manager === 'kubectl-openbao')?.fields;
  if (owned?.values().some((field) => field.startsWith('spec')))
    violated('owns-spec', 'the plugin owns fields of the spec, so Git cannot remove them');
}
