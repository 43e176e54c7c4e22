import * as fc from 'fast-check';
import { actionsIn, runPrinted, wantedBackup } from '../../people/advice.ts';
import { CONSENT, keyInRow, restoreByExecutor, restoreByPlugin } from '../../people/restores.ts';
import { noteRecovered, servingLeader } from '../../people/secrets.ts';
import type { KubernetesSite } from '../../world/kubernetes-site.ts';
import { CLUSTER, COPY_BUCKET } from '../../world/site.ts';
import { counted, oneOf, stepsFor } from '../step.ts';

const step = stepsFor<KubernetesSite>();

/** What people do with the plugin: also the wrong thing, and half of the right one. */
export const KUBERNETES_PEOPLE_STEPS = [
  step('followStatus', {
    isReaction: true,
    weight: 6,
    parameters: { line: oneOf(0, 1, 2) },
    async run(scene, { line }) {
      const commands = (await scene.ask.status())?.attention.flatMap((each) => actionsIn(scene, each.commands)) ?? [];
      const command = commands[line % commands.length];
      if (command !== undefined) await runPrinted(scene, command);
      return command && `A person runs a line that status prints: ${command}`;
    },
  }),
  step('restore', {
    weight: 5,
    parameters: {
      row: oneOf(-1, 0, 1, 2, 4),
      fromCopy: oneOf(false, false, true),
      patienceSeconds: oneOf(120, 120, 2),
    },
    async run(scene, { row, fromCopy, patienceSeconds }) {
      const bucket = fromCopy ? COPY_BUCKET : scene.site.settings.bucket;
      if (scene.model.backups(bucket).length === 0) return undefined;
      const flags = [
        ...(row < 0 ? [] : [`--backup=${keyInRow(scene, row, bucket) ?? ''}`]),
        ...(fromCopy ? [`--copy=${COPY_BUCKET}`] : []),
      ];
      const { process } = await restoreByPlugin(scene, flags, patienceSeconds * 1_000);
      const isGivenUp = scene.world.clock.now() - process.started >= patienceSeconds * 1_000;
      return (
        'A person runs ' +
        `${['restore', ...flags].join(' ')}${isGivenUp ? `, and presses Ctrl-C after ${patienceSeconds} seconds` : ''}.`
      );
    },
  }),
  step('restoreByExecutor', {
    weight: 1,
    parameters: { row: oneOf(1, 0, 2), onTerminal: fc.boolean() },
    async run(scene, { row, onTerminal }) {
      const key = keyInRow(scene, row);
      const entries = servingLeader(scene)?.replica?.entries;
      if (key === undefined || entries === undefined) return undefined;
      await restoreByExecutor(scene, key, { answers: onTerminal ? CONSENT : undefined });
      return `A person restores ${key} with backup-executor, past the operator${onTerminal ? ', on a terminal' : ''}.`;
    },
  }),
  step('chooseFirstData', {
    isReaction: true,
    weight: 3,
    async run(scene) {
      const { site } = scene;
      const key = wantedBackup(scene);
      if (site.condition('Initialized')?.status !== 'False' || key === undefined) return undefined;
      await runPrinted(scene, `kubectl annotate openbao.org/init-from-${site.resource?.metadata.uid ?? ''}=${key}`);
      await site.settle();
      await runPrinted(scene, `kubectl openbao seal-key load FILE --for=${CLUSTER}`);
      return `A person chooses ${key}, which the key file at hand opens, as the first data, and loads that file.`;
    },
  }),
  step('findKeyFile', {
    isReaction: true,
    async run(scene) {
      const { keys } = scene.site;
      if (keys.mislaid.size === 0) return undefined;
      keys.mislaid.clear();
      await runPrinted(scene, `kubectl openbao seal-key load FILE --for=${CLUSTER}`);
      return `A person finds ${keys.fileAtHand ?? ''}, and loads it.`;
    },
  }),
  step('recover', {
    isReaction: true,
    async run(scene) {
      const { site, model } = scene;
      const [lost] = model.lost;
      const args = lost === undefined ? model.deleted.slice(-1) : [lost.replace(/\/.*/, '/'), '--recursive'];
      if (args.length === 0 || servingLeader(scene) === undefined) return undefined;
      await site.plugin(['recover', ...args, '--yes']);
      return (
        `A person runs recover ${args[0] ?? ''}, ` +
        `and gets ${counted(noteRecovered(scene, [...model.lost, ...model.deleted]), 'secret')} back.`
      );
    },
  }),
];
