import type { RecoveredSecret, RecoveredVersion } from '../../api/recovered.ts';
import type { RecoveredFolder } from '../../api/recovered-folder.ts';
import type { RecoveredItems } from '../../api/recovered-items.ts';
import type { Failure } from '../../base/failure.ts';
import { doubtAboutSecret, flagsFor } from '../../recovery/common/doubts.ts';
import { requireRecoverFlags } from '../../recovery/common/flags.ts';
import { apiPath, secretPath } from '../../recovery/common/paths.ts';
import { isInPlace } from '../../recovery/common/run.ts';
import type { ItemsOutcome, ItemsReport } from '../../recovery/items/outcome.ts';
import { recoverItems } from '../../recovery/items/recover-items.ts';
import { findStillMissing, type RecoveredPart } from '../../recovery/items/still-missing.ts';
import type { EngineAction } from '../../recovery/kv/engine.ts';
import {
  type FolderOutcome,
  type FolderRecovery,
  type FolderReport,
  recoverFolder,
} from '../../recovery/kv/recover-folder.ts';
import { type SecretOutcome, writeVersion } from '../../recovery/kv/recover-secret.ts';
import { chooseVersion, describeSecret } from '../../recovery/kv/versions.ts';
import { liveLocation } from '../../recovery/live/mounts.ts';
import { findEarlierPath, searchAcrossMove } from '../../recovery/live/moved-engine.ts';
import { readPermissions } from '../../recovery/live/permissions.ts';
import { unlessAborted } from '../../recovery/live/requests.ts';
import type { LiveServer } from '../../recovery/live/server.ts';
import { withOtherWays } from '../../recovery/ways/offers.ts';
import type { CommandProgress } from '../jobs/wait-for-job.ts';
import { type ClusterBackups, failureFor, type RecoverOptions, search } from './recover-search.ts';

/** The JSON output of `recover` for one secret. It has no values. */
export interface Recovered
  extends
    SecretOutcome,
    Omit<
      RecoveredSecret,
      | 'versions'
      | 'metadata'
      | 'mountId'
      | 'clusterId'
      | 'mountRequiresCas'
      | 'name'
      | 'isUndisputed'
      | 'isRestoredSearched'
      | 'mounts'
      | 'namespaceIds'
      | 'program'
    > {
  readonly versions: readonly (Omit<RecoveredVersion, 'data'> & { readonly keys: readonly string[] })[];
}

/** The terminal that `recover` works with. */
export interface RecoveryTerminal extends CommandProgress {
  readonly process: Pick<NodeJS.Process, 'env' | 'stdin' | 'stderr'>;
}

/** The end of a recovery. */
export interface RecoveryEnd {
  readonly report: Recovered | FolderReport | ItemsReport;
  readonly failure?: Failure | undefined;
}

/** What a run works with once its search has found something. */
interface Run extends FolderRecovery {
  readonly source: ClusterBackups;
  readonly options: RecoverOptions;
  readonly terminal: RecoveryTerminal;
}

/**
 * Searches for a path, and hands what it finds to the code for that sort of result. Nothing of a backup is shown until
 * the live server confirms that the token may read it.
 * @throws {Failure} `server-forbidden` if it may not, whether or not a backup has the path
 */
export async function recoverInto(
  live: LiveServer,
  source: ClusterBackups,
  typed: RecoverOptions & { readonly path: string },
  terminal: RecoveryTerminal,
): Promise<RecoveryEnd> {
  const path = secretPath(live.namespace, typed.path);
  const permissions = await readPermissions(live);
  const {
    found,
    flags: options,
    searched,
  } = await searchAcrossMove({
    path,
    typed: typed.path,
    flags: typed,
    search: (each) => search(source, each, typed),
    findEarlier: (miss) => findEarlierPath(live, path, miss, terminal.log).catch(unlessAborted(live)),
  });
  const run: Run = {
    live,
    permissions,
    source,
    options,
    terminal,
    commandFor: source.commandFor ?? flagsFor,
    searchIn: (backup) => search(source, searched, { ...options, backup, before: undefined }),
  };
  if ('folder' in found) return intoFolder(run, found.folder);
  if ('items' in found) return intoItems(run, found.items);
  if ('secret' in found) return { report: await intoSecret(run, found.secret) };
  source.onMiss?.();
  const failure = await failureFor(run, found.miss, path, options);
  throw await withOtherWays(failure, found.miss, options, { session: run, namespace: live.namespace });
}

async function intoFolder(run: Run, folder: RecoveredFolder): Promise<FolderOutcome> {
  const outcome = await recoverFolder(run, folder, run.options, run.terminal);
  const { engineAction } = outcome.report;
  const isBack = outcome.failure === undefined && isInPlace(outcome.report);
  if (isBack && engineAction !== undefined && folder.name === '') await showNextStep(run, folder, engineAction);
  return outcome;
}

async function intoItems(run: Run, found: RecoveredItems): Promise<ItemsOutcome> {
  const outcome = await recoverItems(run, found, run.options, run.terminal);
  const { engineAction, written } = outcome.report;
  const isEngine =
    found.enable !== undefined && found.path === found.namespace + found.mount && isInPlace(outcome.report);
  if (outcome.failure === undefined && isEngine && written > 0 && engineAction !== undefined)
    await showNextStep(run, found, engineAction);
  return outcome;
}

/** After an engine is back, shows what is still missing, and only then offers to accept its loss. */
async function showNextStep(
  { live, source, options, terminal }: Run,
  recovered: RecoveredPart,
  action: EngineAction,
): Promise<void> {
  const step = source.stepAfterEngine?.(action === 'enable');
  if (step === undefined) return;
  for (const line of await findStillMissing(live, recovered, options)) terminal.log(line);
  step();
}

async function intoSecret(run: Run, secret: RecoveredSecret): Promise<Recovered> {
  requireRecoverFlags(run.options, { mayBeItem: false });
  const { live, permissions, options, terminal, commandFor } = run;
  const { path } = secret;
  await permissions.requireRead(apiPath(await liveLocation(live, secret), 'data'), path);
  terminal.log(`\n${describeSecret(secret)}`);
  const version = chooseVersion(secret, options.secretVersion);
  const doubt = doubtAboutSecret(secret, options, commandFor);
  if (doubt !== undefined) throw doubt;
  const outcome = await writeVersion({ live, permissions }, secret, version, { ...options, ...terminal });
  const { namespace, mount, engine, backup, made, damaged, moved, rolledBackTo, destroyedVersion } = secret;
  const versions = secret.versions.map(({ data, ...one }) => ({ ...one, keys: Object.keys(data) }));
  return {
    path,
    namespace,
    mount,
    engine,
    backup,
    made,
    damaged,
    moved,
    rolledBackTo,
    destroyedVersion,
    unreadableVersions: secret.unreadableVersions,
    lostIn: secret.lostIn,
    passedOver: secret.passedOver,
    created: secret.created,
    earlier: secret.earlier,
    versions,
    ...outcome,
  };
}
