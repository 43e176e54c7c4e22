import type { Scene } from '../../model/scene.ts';
import { auditTableIn } from '../../openbao/audit.ts';
import type { Server } from '../../openbao/server.ts';
import { servingLeader } from '../../people/secrets.ts';
import type { KubernetesSite } from '../../world/kubernetes-site.ts';
import type { AuditMistake } from '../../world/manifest.ts';
import { MINUTE } from '../../world/world.ts';
import { oneOf, stepsFor } from '../step.ts';

const step = stepsFor<KubernetesSite>();

const MISTAKES: Readonly<Record<AuditMistake, string>> = {
  option: 'adds an option to the audit device',
  volume: 'moves the audit log to stdout, and removes its volume in the same change',
  prefix: 'adds an audit device with an option that OpenBao refuses',
};

function addAuditLog({ site }: Scene<KubernetesSite>): void {
  site.cluster = { ...site.cluster, hasAuditLog: true, auditMove: undefined };
  site.apply();
}

/** The leader, once it writes an audit log. That is added if need be. */
async function auditedLeader(scene: Scene<KubernetesSite>): Promise<Server | undefined> {
  if (servingLeader(scene) === undefined) return undefined;
  addAuditLog(scene);
  await scene.site.settle();
  const leader = servingLeader(scene);
  return 'file' in auditTableIn(leader?.replica?.entries ?? new Map()) ? leader : undefined;
}

/** Audit devices, by which a leader with a healthy probe stops serving. */
export const AUDIT_STEPS = [
  step('addAuditLog', {
    isOrdinary: true,
    weight: 1,
    run(scene) {
      if (scene.site.cluster.hasAuditLog) return undefined;
      addAuditLog(scene);
      return 'A person adds an audit device that writes to a volume.';
    },
  }),
  step('fillAuditVolume', {
    weight: 1,
    async run(scene) {
      const leader = await auditedLeader(scene);
      if (leader === undefined) return undefined;
      leader.failsAudit = true;
      return `The volume of the audit log of ${leader.settings.id} is full.`;
    },
  }),
  step('removeAuditVolume', {
    weight: 1,
    async run(scene) {
      const { site } = scene;
      if (site.cluster.auditMistake !== undefined || (await auditedLeader(scene)) === undefined) return undefined;
      await site.backUp();
      for (const auditMove of ['keeps-volume', 'without-volume'] as const) {
        site.cluster = { ...site.cluster, auditMove };
        site.apply();
        await site.settle();
      }
      return 'A person backs up, moves the audit log to stdout, and then removes its volume.';
    },
  }),
  step('breakAuditDevice', {
    weight: 1,
    parameters: { mistake: oneOf<AuditMistake>('option', 'volume', 'prefix') },
    async run(scene, { mistake }) {
      const { world, site, model, ask } = scene;
      if (site.cluster.auditMistake !== undefined || (await auditedLeader(scene)) === undefined) return undefined;
      ask.forget();
      // A single member has no standby to hand over to, so only a refusal saves it.
      model.mustKeepServing =
        (mistake !== 'prefix' || site.cluster.replicas > 1) && (await ask.status())?.state === 'healthy';
      site.cluster = { ...site.cluster, auditMistake: mistake };
      site.apply();
      await world.clock.run(3 * MINUTE);
      return `A person ${MISTAKES[mistake]}, and three minutes pass.`;
    },
  }),
];
