import * as fc from 'fast-check';
import type { Scene } from '../../model/scene.ts';
import { mountsIn } from '../../openbao/mounts.ts';
import { CONSENT, keyInRow } from '../../people/restores.ts';
import { administer, writeSecrets } from '../../people/secrets.ts';
import type { Installation, ServerSite } from '../../world/server-site.ts';
import { oneOf, stepsFor } from '../step.ts';
import { retention } from './backups.ts';

const step = stepsFor<ServerSite>();

/** Restores a backup of production into other servers, and returns whether that worked. */
async function restoreInto(
  scene: Scene<ServerSite>,
  target: Installation,
  row: number,
  flags: readonly string[],
): Promise<boolean> {
  const { world, site } = scene;
  const key = keyInRow(scene, row);
  if (key === undefined) return false;
  await world.clock.run(15_000);
  const run = await world.finish(site.startExecutor(['restore', key, ...flags], { env: site.serverVariables(target) }));
  return run.exitCode === 0;
}

/**
 * Disables all KV engines of test servers, and restores `latest` into them on a terminal, which first backs up what is
 * left.
 */
async function loseAndRestore(scene: Scene<ServerSite>, target: Installation): Promise<void> {
  const { world, site } = scene;
  const leader = target.servers.find((server) => server.isLeader);
  if (leader?.replica === undefined) return;
  for (const { type, path } of mountsIn(leader.replica.entries, 'mounts'))
    if (type === 'kv') administer(scene, leader, `DELETE sys/mounts/${path.slice(0, -1)}`);
  const launch = { env: site.serverVariables(target), answers: CONSENT };
  await world.finish(site.startExecutor(['restore', 'latest', '--test'], launch));
}

/** What people do with the backups of production on other servers. */
export const CLONE_STEPS = [
  step('testRestore', {
    isOrdinary: true,
    parameters: { row: oneOf(0, 1) },
    async run(scene, { row }) {
      const scratch = scene.site.install('scratch', 1);
      const isRestored = await restoreInto(scene, scratch, row, ['--test']);
      scene.site.destroy(scratch);
      return isRestored ? 'A person tests a restore on a spare server.' : undefined;
    },
  }),
  step('drill', {
    isOrdinary: true,
    weight: 1,
    async run(scene) {
      const { site } = scene;
      const scratch = site.install('scratch', 1);
      const isRestored = await restoreInto(scene, scratch, 0, ['--test']);
      if (isRestored) {
        await site.grow(scratch);
        await loseAndRestore(scene, scratch);
      }
      site.destroy(scratch);
      return isRestored
        ? 'A person restores a spare server, adds a second, deletes their secrets, ' +
            'and practises restore latest --test on a terminal.'
        : undefined;
    },
  }),
  step('clone', {
    parameters: { ownOrigin: fc.boolean(), retention, asTest: fc.boolean() },
    async run(scene, parameters) {
      const { site } = scene;
      const origin = parameters.ownOrigin ? 'staging' : site.production.origin;
      const clone = { ...site.install('clone', 1), origin, retention: parameters.retention };
      const flags = parameters.asTest ? ['--test'] : [];
      const isRestored = site.clone === undefined && (await restoreInto(scene, clone, 0, flags));
      if (isRestored) site.clone = clone;
      else site.destroy(clone);
      const changes =
        'the retention ' +
        `${JSON.stringify(clone.retention)}${parameters.ownOrigin ? ' and an origin of its own' : ''}`;
      return isRestored
        ? `A person restores a clone${parameters.asTest ? ' with --test' : ''}, ` +
            `and gives it production's configuration with ${changes}.`
        : undefined;
    },
  }),
  step('cloneGrows', {
    isReaction: true,
    async run({ site }) {
      if (site.clone?.servers.length !== 1) return undefined;
      await site.grow(site.clone);
      return 'A second server joins the clone.';
    },
  }),
  step('cloneBacksUp', {
    isReaction: true,
    weight: 4,
    run(scene) {
      const { clone } = scene.site;
      const leader = clone?.servers.find((server) => server.isLeader);
      if (clone === undefined || leader === undefined) return undefined;
      writeSecrets(scene, leader, 'secret', 1);
      scene.site.startBackup(clone);
      return 'The clone gets a secret of its own, and its timer backs up.';
    },
  }),
];
