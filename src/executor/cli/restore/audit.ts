/** Holds the audit devices of a backup against the servers' configuration, before a restore. */
import { type AuditConflict, conflictOf, describeAuditConflict, otherName } from '../../../api/audit-conflicts.ts';
import {
  type AuditDevice,
  type AuditSettings,
  describeAuditDevice,
  summarizeAuditDevice,
} from '../../../api/audit-device.ts';
import { auditSettingsIn } from '../../../api/configured-audit.ts';
import { needsUnsealing } from '../../../archive/fit.ts';
import { Failure } from '../../../base/failure.ts';
import { flag, joinWords, type Words, words } from '../../../base/words.ts';
import { openCore } from '../../../reader/core.ts';
import { isKeyFile } from '../../config/sandbox-keys.ts';
import { readServerConfiguration } from '../../config/sandbox-seal.ts';
import type { RestorePlan } from '../../operations/restore/plan.ts';
import type { CommandInput } from '../command.ts';
import type { KeyTrial } from './try-keys.ts';

const RISK = 'No server becomes the leader unless it can open one of them, and its configuration contradicts none.';
/** The options that hold no credential. */
const SHOWN_OPTIONS =
  /^(file_path|path|mode|format|prefix|log_raw|hmac_accessor|elide_list_responses|address|socket_type|write_timeout|facility|tag|skip_test)$/;

/** The audit devices that the servers declare, by one source. */
interface Declared {
  /** Names the source in a sentence. */
  readonly where: string;
  readonly devices: readonly AuditSettings[];
}

/**
 * Checks the devices against the given configuration, and against that with which the leader runs.
 * @param isShamir whether unseal keys open the backup
 * @returns the devices and what was checked, one sentence or device each; empty for a backup without any
 * @throws {Failure} `restore-refused` if no server could lead with the backup
 */
export function checkAuditDevices(input: CommandInput, plan: RestorePlan, trial: KeyTrial, isShamir: boolean): Words[] {
  const stored = trial.opened?.auditDevices;
  if (stored === undefined) {
    const unread = `The backup has audit devices, which were not read. ${RISK}`;
    const how = words`${unread} To check them, add ${flag(isShamir ? 'unseal-keys-file' : 'seal-file')}.`;
    return plan.archive.hasAuditDevices === true ? [trial.opened === undefined ? how : unread] : [];
  }
  if (stored.length === 0) return [];
  const sources = [inFile(input), ofLeader(plan, trial)].filter((each) => each !== undefined);
  for (const source of sources) requireNoConflict(stored, source);
  const checked =
    sources.length === 0
      ? words`${RISK} That was not checked: give the servers' whole configuration as ${flag('seal-file')}.`
      : `They fit ${sources.map(({ where }) => where).join(' and ')}. ` +
        'Not checked: whether every server can write to one of them.';
  return [
    words`The backup has these audit devices. ${checked}`,
    ...stored.map((device) => `- ${describeAuditDevice(device)}${device.isFromApi ? ', enabled through the API' : ''}`),
  ];
}

/** A file with only a seal does not show that the servers have no audit device. */
function inFile({ settings: { sealFile } }: CommandInput): Declared | undefined {
  if (sealFile === undefined || isKeyFile(sealFile)) return undefined;
  const configuration = readServerConfiguration(sealFile);
  const devices = auditSettingsIn(configuration);
  return devices.length > 0 || 'listener' in configuration ? { where: sealFile, devices } : undefined;
}

/** A leader stores the devices of the configuration that it has loaded. */
function ofLeader({ liveEntries }: RestorePlan, { opened }: KeyTrial): Declared | undefined {
  const live = liveEntries && opened?.proven && openCore(liveEntries, opened.proven.input.keys);
  const devices = live?.auditSettings.filter((each) => summarizeAuditDevice(each).isFromApi !== true);
  return devices && { where: 'the configuration that the leader has loaded', devices };
}

function requireNoConflict(stored: readonly AuditDevice[], { where, devices }: Declared): void {
  const taken = [...stored, ...devices.map(summarizeAuditDevice)];
  const found = devices.flatMap((settings): { settings: AuditSettings; conflict: AuditConflict }[] => {
    const conflict = conflictOf(summarizeAuditDevice(settings), stored);
    return conflict === undefined ? [] : [{ settings, conflict }];
  });
  if (found.length === 0) return;
  const causes = found.map(({ conflict }) => describeAuditConflict(conflict, where)).join('; ');
  // A server refuses new settings under an old name too, so only a new name fits both the live data and the backup.
  const stanzas = found.map(({ settings, conflict }) => stanzaOf(settings, otherName(conflict.configured, taken)));
  throw new Failure('restore-refused', `nothing was restored: no server could lead with this backup: ${causes}`, {
    hint: [
      'On every server, put this in the place of that stanza, and restart the server or send it SIGHUP:',
      ...stanzas,
    ].join('\n'),
  });
}

function stanzaOf({ type, description, local, options }: AuditSettings, name: string): string {
  const quoted = (text: string): string => JSON.stringify(text);
  const lines = Object.entries(options ?? {}).map(([option, value]) =>
    SHOWN_OPTIONS.test(option) ? `    ${option} = ${quoted(value)}` : `    # and ${quoted(option)}, as it is now`,
  );
  return [
    `audit ${quoted(type)} ${quoted(name)} {`,
    ...(description === '' ? [] : [`  description = ${quoted(description)}`]),
    ...(local ? ['  local = true'] : []),
    '  options {',
    ...lines,
    '  }',
    '}',
  ].join('\n');
}

/** Names the audit devices as a cause, if the servers have not come back with a backup that has some. */
export function withAuditAsCause(failure: Failure, { archive, steps }: RestorePlan): Failure {
  if (archive.hasAuditDevices !== true || needsUnsealing(steps.kinds)) return failure;
  const cause =
    "If the servers' logs mention audit, they cannot set up the audit devices of the backup. Create the folders of " +
    'those, or give each audit stanza of the configuration a new name, and restart the servers.';
  return failure.with({ hint: joinWords([cause, failure.hintWords ?? ''], '\n') });
}
