import type { Scene } from '../../model/scene.ts';
import { administer, deleteSecrets, servingLeader, writeSecrets } from '../../people/secrets.ts';
import type { Site } from '../../world/site.ts';
import { counted, oneOf, stepsFor } from '../step.ts';

const step = stepsFor<Site>();
const ENGINES = ['secret', 'apps'] as const;
/** The engines that applications use. */
export const engine = oneOf(...ENGINES);

/** With this share of the secrets left, more than half remain even if `deleteSecret` takes a third of them. */
const SMALL_LOSS = 0.8;

/** What applications and people do to secrets. */
export const DATA_STEPS = [
  step('write', {
    isOrdinary: true,
    weight: 8,
    parameters: { engine, count: oneOf(1, 1, 3, 12) },
    run(scene, { engine: path, count }) {
      const { site, model } = scene;
      const leader = site.leader();
      if (leader === undefined || leader.isRestoring) return undefined;
      const written = writeSecrets(scene, leader, path, count);
      // What an empty successor has is not the live data, until a person accepts it.
      if (!model.isDataGone) model.acknowledge(written);
      return `An application writes ${counted(written.length, 'secret')}, up to ${written.at(-1) ?? ''}.`;
    },
  }),
  step('deleteSecret', {
    isOrdinary: true,
    run(scene) {
      const { model } = scene;
      const leader = servingLeader(scene);
      const [secret] = model.live.keys();
      const neighbours = [...model.live.keys()].filter((other) => other.split('/')[0] === secret?.split('/')[0]);
      // More would be the loss of an engine, which is no ordinary life.
      if (leader === undefined || secret === undefined || neighbours.length < 3 * (model.deleted.length + 1))
        return undefined;
      deleteSecrets(scene, leader, [secret]);
      model.deleted.push(secret);
      return `A person deletes ${secret} by mistake.`;
    },
  }),
  step('shrinkEngine', {
    parameters: { engine },
    run(scene, { engine: path }) {
      const { model } = scene;
      const leader = servingLeader(scene);
      const secrets = model.liveIn(path);
      if (leader === undefined || secrets.length < 4) return undefined;
      const retired = secrets.slice(0, Math.ceil(secrets.length / 3));
      deleteSecrets(scene, leader, retired);
      model.acknowledge(writeSecrets(scene, leader, path, 1));
      return `A person replaces ${counted(retired.length, 'secret')} of ${path}/ with a new one.`;
    },
  }),
  step('disableEngine', {
    parameters: { engine },
    run: (scene, { engine: path }) => disableEngines(scene, [path]),
  }),
  step('disableEngines', { weight: 1, run: (scene) => disableEngines(scene, ENGINES) }),
  step('removeEngine', {
    isOrdinary: true,
    isReaction: true,
    parameters: { engine },
    run(scene, { engine: path }) {
      const { site, model } = scene;
      const peak = Math.max(0, ...model.allBackups().map(({ snapshot }) => snapshot.secrets.size));
      const left = model.live.size - model.liveIn(path).length;
      if (site.settings.retention.keepLostForDays === undefined || left < SMALL_LOSS * peak) return undefined;
      const told = disableEngines(scene, [path], 'on purpose');
      model.hasRemovedEngine ||= told !== undefined;
      return told;
    },
  }),
];

/** Disables those of these engines that have secrets. */
export function disableEngines(scene: Scene, paths: readonly string[], why = 'by mistake'): string | undefined {
  const { model } = scene;
  const leader = servingLeader(scene);
  if (leader === undefined) return undefined;
  const disabled = paths.flatMap((path) => {
    const secrets = model.liveIn(path);
    if (secrets.length === 0) return [];
    administer(scene, leader, `DELETE sys/mounts/${path}`);
    model.remove(secrets);
    for (const secret of secrets) model.lost.add(secret);
    return `the engine ${path}/ with ${counted(secrets.length, 'secret')}`;
  });
  return disabled.length === 0 ? undefined : `A person disables ${disabled.join(' and ')} ${why}.`;
}
