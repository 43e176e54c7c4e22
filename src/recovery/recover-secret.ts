import type { RecoveredSecret, RecoveredVersion } from '../api/recovered.ts';
import { Failure } from '../base/failure.ts';
import { writePrivateFile } from '../base/new-file.ts';
import { confirm } from '../base/prompt.ts';
import { undeleteCommand } from './kv-commands.ts';
import { apiPath } from './kv-path.ts';
import { isSameTime, isSameValues } from './kv-settings.ts';
import { identifyServer, requireConsentToOverwrite, type Consent } from './live/identity.ts';
import { readCurrent, writeBack, writeMetadata, type CurrentSecret } from './live/kv.ts';
import { closeMetadataGap, readMetadataGap } from './live/metadata.ts';
import type { Permissions } from './live/permissions.ts';
import type { LiveServer } from './live/server.ts';
import { whyFileOnly } from './odd-secrets.ts';
import type { FolderFlags, FolderTerminal } from './recover-folder.ts';
import { describeKeys, SAME_VALUES } from './versions.ts';

interface Session {
  readonly live: LiveServer;
  readonly permissions: Permissions;
}

/**
 * Writes a version to `file`, or shows what the live server has, asks, and writes it there.
 * @returns whether anything was written
 */
export async function writeVersion(
  session: Session,
  secret: RecoveredSecret,
  version: RecoveredVersion,
  { file, yes, otherCluster, process, log, signal }: Pick<FolderFlags, 'file'> & Consent & FolderTerminal,
): Promise<boolean> {
  const { live } = session;
  const name = version.version === undefined ? 'the value in the backup' : `version ${version.version}`;
  const settings = Object.keys(secret.metadata).join(', ');
  if (file !== undefined) {
    writePrivateFile(file, version.data);
    log(`\n${file}: has ${name}${settings && `, but not its metadata (${settings})`}`);
    return true;
  }
  requireWritable(secret, version);
  const current = await readCurrent(live, secret);
  const server = await identifyServer(live, secret.clusterId);
  log(`\n${server.description}\n${describeCurrent(secret, current)}`);
  // Another write of a wrong value could push the right one out of max_versions.
  if (isSameValues(secret.engine, current.data, version.data))
    return addMetadata(session, secret, { yes, process, log, signal });
  if (hasValues(current)) requireConsentToOverwrite(server, { yes, otherCluster });
  if (!(await agreesToWrite(name, `make ${name} the latest one there`, { yes, process, log, signal })))
    return false;
  if (current.version === 0 && settings !== '')
    log(`Its metadata (${settings}) ${await restoreMetadata(session, secret)}`);
  const made = await writeBack(live, secret, version, current);
  log(`${secret.path}: ${name} is back${made === undefined ? '' : ` as version ${made}`}`);
  return true;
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
async function addMetadata(
  { live, permissions }: Session,
  secret: RecoveredSecret,
  terminal: Consent & FolderTerminal,
): Promise<boolean> {
  const gap = await readMetadataGap(live, secret);
  const settings = Object.keys(secret.metadata).join(', ');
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

/** @returns false without `--yes` and a terminal */
async function agreesToWrite(
  name: string,
  action: string,
  { yes, process, log, signal }: Consent & FolderTerminal,
): Promise<boolean> {
  if (yes === true) return true;
  if (!process.stdin.isTTY) {
    log(`Nothing was written. To bring ${name} back, add --yes; to get its values, --file.`);
    return false;
  }
  const asks = `Type yes to ${action}`;
  await confirm({ prompt: asks, expected: 'yes', otherwise: 'nothing was written' }, process, signal);
  return true;
}

/** @returns the result, as the end of a sentence */
async function restoreMetadata({ live, permissions }: Session, secret: RecoveredSecret): Promise<string> {
  const dataPath = apiPath(secret, 'data');
  // Do not leave metadata behind for a secret that cannot be written.
  if (!(await permissions.allow('create', dataPath)))
    return `is not restored: your token may not create ${dataPath}.`;
  return {
    written: 'is back.',
    exists: 'is not restored: the running OpenBao has other metadata, which stays.',
    forbidden: `is not restored: your token needs read and create on ${apiPath(secret, 'metadata')}.`,
  }[await writeMetadata(live, secret)];
}

function describeCurrent(
  secret: RecoveredSecret,
  { version, time, isDestroyed, unreadable, data }: CurrentSecret,
): string {
  if (unreadable === 'damaged') return 'The running OpenBao fails to read this secret.';
  if (unreadable === 'error-key') return 'The running OpenBao has: error';
  if (data !== undefined) {
    const number = version === undefined ? '' : ` version ${version}`;
    return `The running OpenBao has${number}: ${describeKeys(data)}`;
  }
  if (!version) return 'The running OpenBao does not have this secret.';
  const deleted = `In the running OpenBao it was deleted after version ${version}.`;
  if (isDestroyed === true || secret.versions.some((each) => isSameTime(each.time, time))) return deleted;
  return `${deleted} The backup does not have that version. To get it back instead: ${undeleteCommand(secret, version)}`;
}
