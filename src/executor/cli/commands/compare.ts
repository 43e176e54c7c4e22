import { describeCompared } from '../../../recovery/describe-compared.ts';
import { Failure } from '../../../base/failure.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import { compareContents, contentsOf } from '../../inspect/compare.ts';
import type { BackupToOpen } from '../../operations/open-backup.ts';
import { LATEST } from '../../repository/select.ts';
import { backupOpener, withNotesOf } from '../backup-opener.ts';
import { LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { factsOf, openSource, selectFrom, type BackupSource } from '../backup-source.ts';
import { LOCATION_SETTINGS, OPEN_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';

/** `compare`: shows how the contents of two backups differ. */
export const compareCommand: Command = {
  name: 'compare',
  summary: 'show the differences between two backups',
  details:
    'Opens both with --seal-file or unseal keys, and names the secrets engines, auth methods, ' +
    'policies and secrets that were added (+), removed (-) or changed (~) from the older to the newer one. Values are never shown.',
  argument: { name: 'backups...', description: `two IDs, names or snapshot files; one may be ${LATEST}` },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...OPEN_SETTINGS],
  options: [WITHOUT_MANIFEST],
  examples: [
    {
      comment: 'Compare two snapshot files',
      command: 'backup-executor compare ./old.snap ./new.snap --seal-file=/etc/openbao/openbao.hcl',
    },
    {
      comment: 'What has changed since a backup?',
      command:
        'backup-executor compare kqzmtbxw latest --config bao.yaml --seal-file=/etc/openbao/openbao.hcl',
    },
  ],
  run: async (input) => {
    const keys = input.argument.split('\n');
    if (keys.length !== 2) {
      throw new Failure(
        'config',
        `compare takes two backups, not ${input.argument === '' ? 0 : keys.length}`,
        {
          hint: 'backup-executor list shows their IDs.',
        },
      );
    }
    const opener = backupOpener(input);
    const [firstKey = '', secondKey = ''] = keys;
    await using firstSource = await openSource({ ...input, argument: firstKey });
    await using secondSource = await openSource({ ...input, argument: secondKey });
    const first = await backupIn(firstSource, input.signal);
    const second = await backupIn(secondSource, input.signal);
    const [older, newer] = second.facts.started < first.facts.started ? [second, first] : [first, second];
    for (const { facts } of [older, newer]) input.log(`looking into ${nameOf(facts.key)}`);
    const compared = {
      from: older.facts.key,
      to: newer.facts.key,
      ...compareContents(...(await opener.openPair(older, newer, contentsOf))),
    };
    return withNotesOf(opener, { data: { compared }, text: describeCompared(compared) });
  },
};

async function backupIn(source: BackupSource, signal: AbortSignal): Promise<BackupToOpen> {
  return { facts: await factsOf(source, await selectFrom(source, signal), signal), reader: source.reader };
}
