import { backupAgainstLive, LIVE, LIVE_INPUT } from '../../../api/preview.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { Failure } from '../../../base/failure.ts';
import { note, words } from '../../../base/words.ts';
import { LIST_COMMAND } from '../../../printed/executor.ts';
import { describeCompared } from '../../../recovery/views/describe-compared.ts';
import { withWaysBack } from '../../../recovery/views/describe-losses.ts';
import { compareContents } from '../../inspect/compare.ts';
import { contentsOf } from '../../inspect/contents.ts';
import type { BackupToOpen } from '../../operations/open-backup.ts';
import { LATEST } from '../../repository/select.ts';
import { backupOpener, withNotesOf } from '../backup-opener.ts';
import { LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { type BackupSource, isFile, openSource, readBackupFacts, selectFrom } from '../backup-source.ts';
import { withGarbageCollection } from '../collect-garbage.ts';
import {
  type Command,
  type CommandInput,
  type CommandResult,
  LOCATION_SETTINGS,
  OPEN_SETTINGS,
  SERVER_SETTINGS,
  STORE_SETTINGS,
} from '../command.ts';
import { compareWithLive, liveSourceOf } from '../compare-live.ts';
import { wayReaderOf } from '../way-reader.ts';
import { ifUnloadable } from '../with-backup.ts';

/** Bytes between two garbage collections. It is small, since two backups are read while only one is counted. */
const COLLECTION_BYTES = 2 ** 20;

/** `compare`: shows how the contents of two backups differ, or those of a backup and the live data. */
export const compareCommand: Command = {
  name: 'compare',
  summary: 'show the differences between two backups, or with the live data',
  details:
    'Opens both with --seal-file or unseal keys, and names the secrets engines, auth methods, policies, secrets, ' +
    'keys and identities that were added (+), removed (-) or changed (~) from the older to the newer one. ' +
    'It ends with the commands that bring back what is missing. ' +
    'Values are never shown. ' +
    `With ${LIVE} in place of one backup, it shows what a restore of the other would change. ` +
    'That needs a login that may read a snapshot.',
  argument: {
    kind: 'backups',
    description: `two IDs, names or snapshot files; one may be ${LATEST}, and one ${LIVE}`,
  },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...OPEN_SETTINGS, ...SERVER_SETTINGS],
  options: [
    WITHOUT_MANIFEST,
    {
      flags: LIVE_INPUT.flag,
      description: 'read the unseal keys and the live data from kubectl openbao',
      isHidden: true,
    },
  ],
  examples: [
    {
      comment: 'Compare two snapshot files',
      command: 'backup-executor compare ./old.snap ./new.snap --seal-file=/etc/openbao/openbao.hcl',
    },
    {
      comment: 'What has changed since a backup?',
      command: 'backup-executor compare kqzmtbxw latest --config bao.yaml --seal-file=/etc/openbao/openbao.hcl',
    },
    {
      comment: 'What would a restore of it change?',
      command: 'backup-executor compare kqzmtbxw live --config bao.yaml --seal-file=/etc/openbao/openbao.hcl',
    },
  ],
  run: async (input) => {
    const keys = input.argument.split('\n');
    if (keys.length !== 2) {
      throw new Failure('config', `compare takes two backups, not ${input.argument === '' ? 0 : keys.length}`, {
        hint: words`To see their IDs: ${LIST_COMMAND}`,
      });
    }
    const backup = backupAgainstLive(keys, input.settings);
    if (backup !== undefined) return await againstLive({ ...input, argument: backup });
    const opener = backupOpener({ ...input, progress: withGarbageCollection(input.progress, COLLECTION_BYTES) });
    const [firstKey = '', secondKey = ''] = keys;
    await using firstSource = await openSource({ ...input, argument: firstKey });
    await using secondSource = await openSource({ ...input, argument: secondKey });
    const first = await backupIn(firstSource, input.signal);
    const second = await backupIn(secondSource, input.signal);
    const [older, newer] = second.facts.started < first.facts.started ? [second, first] : [first, second];
    for (const { facts } of [older, newer]) input.log(`looking into ${nameOf(facts.key)}`);
    const stored = firstSource.repository === undefined ? secondSource : firstSource;
    const contents = await opener.openPair(older, newer, contentsOf).catch(ifUnloadable(stored, input));
    const compared = {
      from: older.facts.key,
      to: newer.facts.key,
      ...compareContents(...contents),
    };
    const text = withWaysBack(describeCompared(compared), compared, wayReaderOf(input, older.facts));
    return withNotesOf(opener, { data: { compared }, text });
  },
};

async function againstLive(input: CommandInput): Promise<CommandResult> {
  if (isFile(LIVE)) input.log(note(`${LIVE} means the running servers: for the file, write ./${LIVE}`));
  using live = await liveSourceOf(input);
  await using source = await openSource(input);
  const backup = await backupIn(source, input.signal);
  return await compareWithLive(input, backup, live).catch(ifUnloadable(source, input));
}

async function backupIn(source: BackupSource, signal: AbortSignal): Promise<BackupToOpen> {
  return {
    facts: await readBackupFacts(source, await selectFrom(source, signal), signal),
    reader: source.reader,
  };
}
