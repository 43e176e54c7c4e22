import { hasBegun, OpenBaoRestores } from '../../src/model/restores.ts';
import type { Scene } from '../model/scene.ts';
import { setsUpAudit } from '../openbao/audit.ts';
import type { AppliedRestore } from '../openbao/openbao.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import { MINUTE } from '../world/world.ts';
import type { Checker } from './checker.ts';

/** Milliseconds within which the manual promises that `Ready` and `status` follow the leader. */
const DELAY_MS = 2 * MINUTE;

const SAYS = {
  'not-serving': 'Ready is True, but no leader has served for two minutes',
  'healthy-not-serving': 'status is healthy, but no leader has served for two minutes',
  'false-outage': 'Ready reports NotServing, but the leader has served for two minutes',
} as const;

/** `Ready` and `status` show whether a leader serves, and a mistake that the operator can catch causes no outage. */
export const ready: Checker = {
  name: 'ready',
  start(scene, violated) {
    const { world, site, model, ask } = scene;
    if (!(site instanceof KubernetesSite)) return {};
    return {
      observe(observation) {
        if (observation.type === 'restore' && isUnwarnedOutage(site, observation.restore))
          violated('outage-by-restore', 'an OpenBaoRestore has sent data with which no member can lead');
      },
      async afterStep() {
        if (model.mustKeepServing && !site.serves)
          violated('outage-by-rollout', 'the operator has replaced the last member that could lead');
        model.mustKeepServing = false;
        const untruth = await untruthIn({ ...scene, site });
        if (untruth === undefined) return;
        const served = site.serves;
        const hasChanged = await world.clock.run(DELAY_MS, () => site.serves !== served);
        ask.forget();
        const left = hasChanged ? undefined : await untruthIn({ ...scene, site });
        if (left !== undefined) violated(left, SAYS[left]);
        // The other checkers expect programs that have finished.
        await site.settle();
        model.noteReturnedData();
        ask.forget();
      },
    };
  },
};

/**
 * Whether a restore has left production unable to set up its audit devices, without a warning. A restore that
 * cannot read the audit devices of its backup says so, and continues.
 */
function isUnwarnedOutage(site: KubernetesSite, { leader, now }: AppliedRestore): boolean {
  if (!site.isProduction(leader) || setsUpAudit(now, leader.settings.audit)) return false;
  return site.kubernetes.api
    .list(OpenBaoRestores)
    .some((restore) => hasBegun(restore) && restore.status?.audit?.notChecked === undefined);
}

async function untruthIn({ site, ask, reached }: Scene<KubernetesSite>): Promise<keyof typeof SAYS | undefined> {
  const { status, reason } = site.condition('Ready') ?? {};
  if (site.operator === undefined) return undefined;
  if (site.serves) return reason === 'NotServing' ? 'false-outage' : undefined;
  if (reason === 'NotServing') reached('a leader does not serve');
  if (status === 'True') return 'not-serving';
  return (await ask.status())?.state === 'healthy' ? 'healthy-not-serving' : undefined;
}
