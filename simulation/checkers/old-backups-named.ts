import type { Scene } from '../model/scene.ts';
import { folderOf } from '../world/site.ts';
import type { Checker } from './checker.ts';

/**
 * If `kubectl openbao recover` does not find a secret that backups under an earlier prefix have, it names that prefix.
 */
export const oldBackupsNamed: Checker = {
  name: 'old-backups-named',
  start: (scene, violated) => ({
    observe(observation) {
      if (observation.type !== 'run' || observation.run.program !== 'plugin') return;
      const {
        args: [command, secret = ''],
        exitCode,
        process,
      } = observation.run;
      if (command !== 'recover' || exitCode === 0) return;
      const prefixes = earlierPrefixesWith(scene, secret);
      if (prefixes.length > 0 && !prefixes.some((prefix) => (process.stdout + process.stderr).includes(prefix)))
        violated(
          'by-recover',
          `recover does not find ${secret}, and does not name ${prefixes.join(' or ')}, whose backups have it`,
        );
    },
  }),
};

/**
 * The prefixes under which backups have a secret; none if the present folder has the secret, or has no backup to
 * search.
 */
function earlierPrefixesWith({ model, site }: Scene, secret: string): string[] {
  const keys = model.allBackups().flatMap(({ key, snapshot }) => (snapshot.secrets.has(secret) ? key : []));
  if (model.backups().length === 0 || keys.some((key) => key.startsWith(folderOf(site.settings)))) return [];
  return [...new Set(keys.map((key) => key.split('/', 1).join()))];
}
