import { describeCompared } from '../../../recovery/describe-compared.ts';
import { Failure } from '../../../base/failure.ts';
import { nameOf } from '../../../archive/backup-names.ts';
import type { BackupFacts } from '../../../archive/facts.ts';
import { compareContents, contentsOf, type Contents } from '../../inspect/compare.ts';
import { sandboxOpener, type SettingsFor } from '../../operations/open-backup.ts';
import { LATEST } from '../../repository/select.ts';
import { LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { factsOf, openSource, selectFrom, type BackupSource } from '../backup-source.ts';
import {
  LOCATION_SETTINGS,
  SANDBOX_SETTINGS,
  STORE_SETTINGS,
  type Command,
  type CommandInput,
} from '../command.ts';
import { sandboxSettingsFor } from '../sandbox-settings.ts';

/** `compare`: shows how the contents of two backups differ. */
export const compareCommand: Command = {
  name: 'compare',
  summary: 'show the differences between two backups',
  details:
    'Opens both, one after the other, in a sandbox (an OpenBao without a network), and names the secrets engines, auth methods, ' +
    'policies and secrets that were added (+), removed (-) or changed (~) from the older to the newer one. Values are never shown.',
  argument: { name: 'backups...', description: `two IDs, names or snapshot files; one may be ${LATEST}` },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...SANDBOX_SETTINGS],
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
    const settingsFor = sandboxSettingsFor(input);
    const [firstKey = '', secondKey = ''] = keys;
    await using firstSource = await openSource({ ...input, argument: firstKey });
    await using secondSource = await openSource({ ...input, argument: secondKey });
    const first = await sideOf(firstSource, settingsFor, input);
    const second = await sideOf(secondSource, settingsFor, input);
    const [older, newer] = second.started < first.started ? [second, first] : [first, second];
    const compared = {
      from: older.key,
      to: newer.key,
      ...compareContents(await older.read(), await newer.read()),
    };
    return { data: { compared }, text: describeCompared(compared) };
  },
};

/** One of the two backups. */
interface Side extends Pick<BackupFacts, 'key' | 'started'> {
  readonly read: () => Promise<Contents>;
}

async function sideOf(source: BackupSource, settingsFor: SettingsFor, input: CommandInput): Promise<Side> {
  const { log, signal } = input;
  const facts = await factsOf(source, await selectFrom(source, signal), signal);
  const withBackup = sandboxOpener(source.reader, settingsFor, input);
  const read = (): Promise<Contents> => {
    log(`looking into ${nameOf(facts.key)}`);
    return withBackup(facts, { kind: 'everything' }, contentsOf);
  };
  return { key: facts.key, started: facts.started, read };
}
