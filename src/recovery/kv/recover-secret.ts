import { cliOf } from '../../api/product.ts';
import type { RecoveredSecret, RecoveredVersion } from '../../api/recovered.ts';
import { Failure } from '../../base/failure.ts';
import { writePrivateFile } from '../../base/new-file.ts';
import { confirm } from '../../base/prompt.ts';
import { warning } from '../../base/words.ts';
import { BAO } from '../../printed/bao.ts';
import { whyFileOnly } from '../common/odd-names.ts';
import { apiPath, secretPath } from '../common/paths.ts';
import type { RecoverTerminal } from '../common/run.ts';
import { identifyServer, requireConsentToOverwrite } from '../live/identity.ts';
import { resolvePath } from '../live/mounts.ts';
import type { LiveSession } from '../live/permissions.ts';
import { explainMissingPlace, type SourcedFlags } from '../ways/offers.ts';
import { describeServer } from './describe-folder.ts';
import { type Destination, destinationAt, inPlace, reportedTo, warnOfApiPath } from './destination.ts';
import { type CurrentSecret, readCurrent, writeBack } from './live-secret.ts';
import { closeMetadataGap, readMetadataGap, writeMetadata } from './metadata.ts';
import { isSameTime, isSameValues } from './settings.ts';
import { describeKeys, SAME_VALUES } from './versions.ts';

/** A secret of a backup, with the location of its destination. */
type Target = RecoveredSecret & Destination;

/** The flags for one secret, and where it is reported. */
type Options = SourcedFlags & RecoverTerminal;

/** The end of the recovery of one secret. */
export interface SecretOutcome {
  /** With `--to`: the destination, from the root namespace. */
  readonly to?: string;
  /** Whether a version was written to the running OpenBao or to a file. */
  readonly written: boolean;
}

const REPLACES = {
  1: 'that is another secret, and KV version 1 does not keep the values that a write replaces',
  2: 'that is another secret, which would get a new version',
};

/** Writes a version to `file`, or shows what the live server has at its path or at `to`, asks, and writes it there. */
export async function writeVersion(
  session: LiveSession,
  secret: RecoveredSecret,
  version: RecoveredVersion,
  options: Options,
): Promise<SecretOutcome> {
  const { live } = session;
  const { file, to, log } = options;
  if (file !== undefined) {
    const settings = settingsOf(secret);
    writePrivateFile(file, version.data);
    log(`\n${file}: has ${nameOf(version)}${settings && `, but not its metadata (${settings})`}`);
    return { written: true };
  }
  const destination =
    to === undefined ? inPlace(secret) : destinationAt(secret, await resolvePath(live, secretPath(live.namespace, to)));
  warnOfApiPath(destination, secret).forEach((line) => log(line));
  const target = { ...secret, ...destination, program: cliOf(live.product) };
  const ownPaths = [apiPath(secret, 'data')];
  const written = await writeToServer(session, target, version, options).catch(
    explainMissingPlace(session, { ...secret, type: 'kv' }, { flags: options, ownPaths }),
  );
  return { ...reportedTo(destination), written };
}

async function writeToServer(
  session: LiveSession,
  secret: Target,
  version: RecoveredVersion,
  options: Options,
): Promise<boolean> {
  const { live } = session;
  const { log } = options;
  const name = nameOf(version);
  requireWritable(secret, version);
  const current = await readCurrent(live, secret);
  const server = await identifyServer(live, secret.clusterId);
  log(`\n${describeServer(server, secret)}\n${describeCurrent(secret, current)}`);
  const settings = settingsOf(secret);
  if (secret.engine === 1 && settings !== '')
    log(warning(`its metadata (${settings}) is left out: KV version 1 has none`));
  // Another write of a wrong value could push the right one out of max_versions.
  if (isSameValues(secret.engine, current.data, version.data)) return addMetadata(session, secret, options);
  requireConsentToReplace(secret, current, options);
  if (isTaken(secret, current)) log(warning(REPLACES[secret.engine]));
  if (hasValues(current)) requireConsentToOverwrite(server, options);
  if (!(await agreesToWrite(name, `make ${name} the latest one there`, options))) return false;
  if (current.version === 0 && settings !== '')
    log(`Its metadata (${settings}) ${await restoreMetadata(session, secret)}`);
  const made = await writeBack(live, secret, version, current);
  log(`${secret.path}: ${name} is back${made === undefined ? '' : ` as version ${made}`}`);
  return true;
}

function nameOf({ version }: RecoveredVersion): string {
  return version === undefined ? 'the value in the backup' : `version ${version}`;
}

function settingsOf({ metadata }: RecoveredSecret): string {
  return Object.keys(metadata).join(', ');
}

/**
 * Whether the live server has a secret at the destination that is not the one of the backup. A deleted one has versions
 * to lose too.
 */
function isTaken({ isUnrelated }: Target, current: CurrentSecret): boolean {
  return isUnrelated && (hasValues(current) || Boolean(current.version));
}

/**
 * Refuses to replace another secret on `--yes` alone. That flag is given before the other secret is shown, which may be
 * in no backup.
 */
function requireConsentToReplace(secret: Target, current: CurrentSecret, { yes, overwrite }: Options): void {
  if (!isTaken(secret, current) || yes !== true || overwrite === true) return;
  throw new Failure('config', `${secret.path}: nothing was written: another secret is at this path`, {
    hint: 'Check --to. To replace that secret, add --overwrite, or leave out --yes to be asked.',
  });
}

function hasValues({ data, unreadable }: CurrentSecret): boolean {
  return data !== undefined || unreadable !== undefined;
}

function requireWritable({ path, engine, name }: RecoveredSecret, { data }: RecoveredVersion): void {
  const reason = whyFileOnly(engine, name, data);
  if (reason === undefined) return;
  throw new Failure('server-failed', `${path}: nothing was written: ${reason}`, {
    hint: 'To get its values, add --file.',
  });
}

/** For a secret that has the values already: writes the metadata that an earlier run had to leave out. */
async function addMetadata({ live, permissions }: LiveSession, secret: Target, terminal: Options): Promise<boolean> {
  const gap = await readMetadataGap(live, secret);
  const settings = settingsOf(secret);
  if (gap?.state !== 'withoutMetadata' || !(await permissions.allow('update', apiPath(secret, 'metadata')))) {
    const other = gap === undefined ? '' : ` Its metadata (${settings}) differs, and stays.`;
    terminal.log(`Nothing was written. ${SAME_VALUES}${other}`);
    return false;
  }
  terminal.log(`It has the values of the backup, but not its metadata (${settings}).`);
  if (!(await agreesToWrite('its metadata', 'write its metadata there', terminal))) return false;
  await closeMetadataGap(live, secret, gap);
  terminal.log(`${secret.path}: its metadata is back`);
  return true;
}

/**
 * @returns false without `--yes` and a terminal
 * @throws {Failure} `config` in that case with `--to`, which asks for a write
 */
async function agreesToWrite(
  name: string,
  action: string,
  { yes, to, process, log, signal }: Options,
): Promise<boolean> {
  if (yes === true) return true;
  if (!process.stdin.isTTY && to === undefined) {
    log(`Nothing was written. To bring ${name} back, add --yes; to get its values, --file.`);
    return false;
  }
  const asks = `Type yes to ${action}`;
  await confirm({ prompt: asks, expected: 'yes', otherwise: 'nothing was written' }, process, signal);
  return true;
}

/** @returns the result, as the end of a sentence */
async function restoreMetadata({ live, permissions }: LiveSession, secret: Target): Promise<string> {
  const dataPath = apiPath(secret, 'data');
  // Do not leave metadata behind for a secret that cannot be written.
  if (!(await permissions.allow('create', dataPath))) return `is not restored: your token may not create ${dataPath}.`;
  return {
    written: 'is back.',
    exists: 'is not restored: the running OpenBao has other metadata, which stays.',
    forbidden: `is not restored: your token needs read and create on ${apiPath(secret, 'metadata')}.`,
  }[await writeMetadata(live, secret)];
}

function describeCurrent(secret: Target, { version, time, isDestroyed, unreadable, data }: CurrentSecret): string {
  if (unreadable === 'damaged') return 'The running OpenBao fails to read this secret.';
  if (unreadable === 'error-key') return 'The running OpenBao has: error';
  if (data !== undefined) {
    const number = version === undefined ? '' : ` version ${version}`;
    return `The running OpenBao has${number}: ${describeKeys(data)}`;
  }
  if (!version) return 'The running OpenBao does not have this secret.';
  const deleted = `In the running OpenBao it was deleted after version ${version}.`;
  if (secret.isUnrelated || isDestroyed === true) return deleted;
  if (secret.versions.some((each) => isSameTime(each.time, time))) return deleted;
  return (
    `${deleted} The backup does not have that version. ` +
    `To get it back instead: ${BAO.undelete({ ...secret, version })}`
  );
}
