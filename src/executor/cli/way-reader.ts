import type { BackupFacts } from '../../archive/facts.ts';
import { namespaceIn } from '../../recovery/common/paths.ts';
import type { WayReader } from '../../ways-back/describe.ts';
import { isFile } from './backup-source.ts';
import type { CommandInput } from './command.ts';
import { nameIn } from './command-words.ts';

/** Leads the commands of the ways back to a backup of this run, and to servers like those that have made it. */
export function wayReaderOf({ settings, options, env }: CommandInput, { key, product, seal }: BackupFacts): WayReader {
  const isJob = settings.jobName !== undefined;
  return {
    // The operator gives a Job a token only if its user has named one.
    servers: { product, isShamir: seal.type === 'shamir', isExternal: isJob && settings.jwtRole === undefined },
    source: {
      backup: isFile(key) ? key : nameIn(settings, key),
      asOf: typeof options.asOf === 'string' ? options.asOf : undefined,
      withoutManifest: options.withoutManifest,
      userNamespace: isJob ? undefined : namespaceIn(env),
    },
  };
}
