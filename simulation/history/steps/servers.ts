import * as fc from 'fast-check';
import { CONSENT, keyInRow, restoreByExecutor } from '../../people/restores.ts';
import { noteRecovered } from '../../people/secrets.ts';
import type { ServerSite } from '../../world/server-site.ts';
import { COPY_BUCKET } from '../../world/site.ts';
import { DAY } from '../../world/world.ts';
import { counted, oneOf, stepsFor } from '../step.ts';

const step = stepsFor<ServerSite>();

function describeRestore(
  backup: string,
  how: Record<'fromCopy' | 'onTerminal' | 'takesOver', boolean> & { diesAfter: number },
): string {
  const parts = [
    how.fromCopy && 'from the copy',
    how.onTerminal && 'on a terminal',
    how.takesOver && 'with --take-over',
    how.diesAfter > 0 && `killed after ${counted(how.diesAfter, 'write')}`,
  ];
  return `${['A person restores ' + backup, ...parts.filter(Boolean)].join(', ')}.`;
}

/** What happens to servers without Kubernetes. */
export const SERVER_STEPS = [
  step('weeks', {
    isOrdinary: true,
    parameters: { count: oneOf(2, 5) },
    async run({ world, site }, { count }) {
      site.isTimerOn = false;
      await world.pass((count * 7 - 1) * DAY);
      site.isTimerOn = true;
      await world.pass(DAY);
      return `${count} weeks pass, and a backup is made at their end.`;
    },
  }),
  step('timersTogether', {
    isOrdinary: true,
    parameters: {
      latencies: fc.uniqueArray(fc.integer({ min: 1, max: 40 }), { minLength: 2, maxLength: 4 }),
    },
    run({ site }, { latencies }) {
      for (const latency of latencies) site.startBackup(site.production, { latency });
      return `The timers of ${latencies.length} machines back up at the same moment.`;
    },
  }),
  step('replaceServer', {
    isOrdinary: true,
    weight: 1,
    async run({ site }) {
      return (await site.replaceServer()) ? 'A server is replaced by one at a new address.' : undefined;
    },
  }),
  step('prune', {
    weight: 1,
    parameters: { diesAfter: oneOf(0, 1, 2, 3), besideBackup: fc.boolean() },
    run({ site }, { diesAfter, besideBackup }) {
      if (Object.keys(site.settings.retention).length === 0) return undefined;
      if (besideBackup) site.startBackup(site.production);
      site.startOn(site.production, ['prune'], { diesAfterWrites: diesAfter || undefined, latency: 7 });
      return (
        `prune runs${besideBackup ? ' beside a backup' : ''}` +
        `${diesAfter ? `, and is killed after ${counted(diesAfter, 'write')}` : ''}.`
      );
    },
  }),
  step('copy', {
    parameters: { diesAfter: oneOf(0, 0, 1, 2, 3, 5) },
    run({ site }, { diesAfter }) {
      if (!site.settings.hasCopy) return undefined;
      site.startCopy({ diesAfterWrites: diesAfter || undefined });
      return `copy runs${diesAfter ? `, and is killed after ${counted(diesAfter, 'write')}` : ''}.`;
    },
  }),
  step('restore', {
    weight: 5,
    parameters: {
      row: oneOf(-1, 0, 1, 2, 4),
      onTerminal: fc.boolean(),
      fromCopy: oneOf(false, false, true),
      takesOver: fc.boolean(),
      diesAfter: oneOf(0, 0, 0, 1, 2, 3, 4, 6),
    },
    async run(scene, parameters) {
      const { row, onTerminal, fromCopy, takesOver, diesAfter } = parameters;
      const bucket = fromCopy ? COPY_BUCKET : scene.site.settings.bucket;
      const backup = row < 0 ? 'latest' : keyInRow(scene, row, bucket);
      if (backup === undefined || scene.model.backups(bucket).length === 0) return undefined;
      const launch = {
        env: { BACKUP_BUCKET: bucket, ...(takesOver && { BACKUP_TAKE_OVER: 'true' }) },
        answers: onTerminal ? CONSENT : undefined,
      };
      await restoreByExecutor(scene, backup, { ...launch, diesAfterWrites: diesAfter || undefined });
      return describeRestore(backup, parameters);
    },
  }),
  step('rebuildServers', {
    parameters: { sameAddresses: fc.boolean() },
    run({ site, model }, { sameAddresses }) {
      const hosts = site.production.servers.map(({ settings }) => settings.host);
      site.destroy(site.production);
      site.production.servers = site.install('production', hosts.length, sameAddresses ? hosts : []).servers;
      model.isDataGone = true;
      return `All servers are lost, and built again empty at ${sameAddresses ? 'the same' : 'new'} addresses.`;
    },
  }),
  step('changeOrigin', {
    weight: 1,
    parameters: { onWorkstation: oneOf('old', 'new', 'none') },
    run({ site }, { onWorkstation }) {
      const origin = `${site.production.origin ?? 'production'}-b`;
      site.production.origin = origin;
      site.originOnWorkstation = { old: site.originOnWorkstation, new: origin, none: undefined }[onWorkstation];
      return (
        `A person changes the origin to ${origin}. ` +
        `The machine that restores has ${onWorkstation === 'none' ? 'none' : `the ${onWorkstation} one`}.`
      );
    },
  }),
  step('accept', {
    isReaction: true,
    run({ site, model }) {
      const key = site.keyToAccept;
      if (key === undefined) return undefined;
      site.accepted = key;
      model.accept();
      return `A person accepts ${key}.`;
    },
  }),
  step('recover', {
    isReaction: true,
    async run(scene) {
      const { world, site, model } = scene;
      const [lost] = model.lost;
      const args = lost === undefined ? model.deleted.slice(-1) : [lost.replace(/\/.*/, '/'), '--recursive', '--yes'];
      if (args.length === 0 || model.isDataGone) return undefined;
      await world.finish(site.startExecutor(['recover', ...args]));
      const count = noteRecovered(scene, [...model.lost, ...model.deleted]);
      return `A person runs recover ${args[0] ?? ''}, and gets ${counted(count, 'secret')} back.`;
    },
  }),
];
