import { describeCompared } from '../../../recovery/describe-compared.ts';
import { Failure } from '../../../base/failure.ts';
import type { BackupManifest } from '../../../snapshot/manifest.ts';
import { openRepository } from '../../config/repository.ts';
import { SANDBOX_SETTINGS, sandboxSettings } from '../../config/sandbox.ts';
import { compareContents, contentsOf, type Contents } from '../../inspect/compare.ts';
import { sandboxOpener } from '../../operations/open-backup.ts';
import type { Repository } from '../../repository/repository.ts';
import { LATEST, selectBackup } from '../../repository/select.ts';
import { LATEST_SETTINGS, selectorOf } from '../backup-selector.ts';
import { LOCATION_SETTINGS, STORE_SETTINGS, type Command, type CommandInput } from '../command.ts';

/** `compare`: shows how the contents of two backups differ. */
export const compareCommand: Command = {
  name: 'compare',
  summary: 'show the differences between two backups',
  details:
    'Opens both, one after the other, in a sandbox (an OpenBao without a network), and names the secrets engines, auth methods, ' +
    'policies and secrets that were added (+), removed (-) or changed (~) from the older to the newer one. Values are never shown.',
  argument: { name: 'keys...', description: `keys of two objects; one may be ${LATEST}` },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...SANDBOX_SETTINGS],
  run: async (input) => {
    const { settings, env, log, signal } = input;
    const keys = input.argument.split('\n');
    if (keys.length !== 2) {
      throw new Failure(
        'config',
        `compare takes the keys of two backups, not ${input.argument === '' ? 0 : keys.length}`,
        {
          hint: 'backup-executor list shows the keys.',
        },
      );
    }
    // Fail early if a setting is wrong.
    sandboxSettings(settings, env);
    await using repository = await openRepository(settings);
    const [firstKey = '', secondKey = ''] = keys;
    const first = await manifestOf(repository, input, firstKey);
    const second = await manifestOf(repository, input, secondKey);
    const [older, newer] = second.started < first.started ? [second, first] : [first, second];
    const withSandbox = sandboxOpener(repository, (each) => sandboxSettings(settings, env, each), signal);
    const read = (manifest: BackupManifest): Promise<Contents> => {
      log(`looking into ${manifest.key}`);
      return withSandbox(manifest, contentsOf);
    };
    const compared = {
      from: older.key,
      to: newer.key,
      ...compareContents(await read(older), await read(newer)),
    };
    return { data: { compared }, text: describeCompared(compared) };
  },
};

async function manifestOf(repository: Repository, input: CommandInput, key: string): Promise<BackupManifest> {
  const { manifest } = await selectBackup(repository, selectorOf({ ...input, argument: key }), input.signal);
  if (manifest === undefined) throw new Failure('internal', `${key}: was selected without its manifest`);
  return manifest;
}
