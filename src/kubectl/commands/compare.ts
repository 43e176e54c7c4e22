import type { Command } from 'commander';
import type { Candidate } from '../../api/candidates.ts';
import { readCompared } from '../../api/difference.ts';
import { backupAgainstLive, LIVE } from '../../api/preview.ts';
import { unsealKeySource } from '../../api/unseal-keys.ts';
import { nameOf } from '../../archive/backup-names.ts';
import { Failure } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import { SNAPSHOT_PATH } from '../../openbao/snapshot.ts';
import { withProduct } from '../../recovery/live/identity.ts';
import { readPermissions } from '../../recovery/live/permissions.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import { describeCompared } from '../../recovery/views/describe-compared.ts';
import { withWaysBack } from '../../recovery/views/describe-losses.ts';
import { describePreview } from '../../recovery/views/describe-preview.ts';
import { SNAPSHOT_HINT } from '../../recovery/views/unread.ts';
import { readServers } from '../../recovery/ways/live-state.ts';
import { sourceOf } from '../../recovery/ways/offers.ts';
import type { WayReader } from '../../ways-back/describe.ts';
import { execInSandboxPod, type ExecOptions, unreadableResult } from '../jobs/exec-executor.ts';
import { type CopyFlag, copyOption, keyWith } from '../jobs/use-copy.ts';
import { withLiveServer } from '../live/session.ts';
import { streamLiveSnapshot } from '../live/snapshot.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterArgument, type Context, newCommand } from './context.ts';
import {
  type AsOfFlag,
  asOfOption,
  executorAsOfFlags,
  type OpenFlags,
  sandboxOption,
  unsealKeysOption,
} from './flags.ts';
import { administratorLogin } from './recover-login.ts';
import { repeatCommand } from './repeat.ts';

type CompareFlags = AsOfFlag & CopyFlag & OpenFlags;

const HELP: HelpText = {
  details:
    'Lists the secrets engines, auth methods, policies, secrets, keys and identities that were added (+), ' +
    'removed (-) or changed (~), and the commands that bring back what is missing. ' +
    `With ${LIVE} in place of one backup, it shows what a restore of the other would change in the running OpenBao. ` +
    `Values are never shown. Your token needs read on ${SNAPSHOT_PATH}. ` +
    'Without a token, it logs in as the administrator.',
  examples: [
    { comment: 'What has changed since a backup?', command: 'kubectl openbao compare kqzmtbxw latest' },
    { comment: 'What would a restore of it change?', command: 'kubectl openbao compare kqzmtbxw live' },
  ],
};

/** `kubectl openbao compare`. */
export function compareCommand(context: Context): Command {
  return newCommand('compare', 'show the differences between two backups, or with the live data', HELP)
    .argument('<BACKUP>', 'ID or name of a backup, or latest')
    .argument('<OTHER>', `ID or name of the other backup, or ${LIVE}`)
    .addArgument(clusterArgument())
    .addOption(asOfOption())
    .addOption(copyOption())
    .addOption(unsealKeysOption())
    .addOption(sandboxOption())
    .action(async function (one: string, other: string, name: string | undefined, options: CompareFlags) {
      const flags = executorAsOfFlags(options);
      const isLive = backupAgainstLive([one, other], options) !== undefined;
      const unsealKeys = unsealKeySource(options.unsealKeysFile, context.process, context);
      const access = await context.connect('change');
      const cluster = await findAppliedCluster(access, name, context);
      const operands = [one, other].map((backup) => (backup === LIVE ? LIVE : keyWith(cluster, options, backup)));
      const commandFor = ({ key, id = key }: Candidate): string => {
        const backups = [one, other].map((backup) => (backup === 'latest' ? id : backup));
        return repeatCommand('readCandidate', this, access, { operands: [...backups, cluster.metadata.name] });
      };
      const { process, log, signal } = context;
      const { copy, sandbox } = options;
      const compare = (snapshot?: ExecOptions['liveSnapshot']) =>
        execInSandboxPod(access, cluster, ['compare', ...flags, '--', ...operands], {
          log,
          signal,
          copy,
          sandbox,
          unsealKeys,
          commandFor,
          liveSnapshot: snapshot,
        });
      const findLogin = () => administratorLogin(access, cluster, { log, signal });
      await withLiveServer(access, cluster, { env: process.env, log, signal, findLogin }, async (live) => {
        await requireAllNames(live);
        const servers = await readServers(await withProduct(live), undefined);
        const readerOf = (key: string): WayReader => ({ servers, source: sourceOf(key, options, live) });
        if (isLive) {
          const { preview = unreadableResult(), keys } = await compare((done) => streamLiveSnapshot(live, done));
          context.output({ preview, keys }, () =>
            withWaysBack(describePreview(preview, nameOf(preview.backup), keys), preview, readerOf(preview.backup)),
          );
        } else {
          const compared = readCompared((await compare()).compared) ?? unreadableResult();
          context.output(compared, () => withWaysBack(describeCompared(compared), compared, readerOf(compared.from)));
        }
      });
    });
}

/** @throws {Failure} `server-forbidden` for users who may not see all names */
async function requireAllNames(live: LiveServer): Promise<void> {
  const permissions = await readPermissions(live);
  if (await permissions.allow('read', SNAPSHOT_PATH)) return;
  throw new Failure('server-forbidden', 'your token may not see the names of all secrets', {
    hint: SNAPSHOT_HINT,
  });
}
