import { describeCompared } from '../../../recovery/describe-compared.ts';
import { Failure } from '../../../base/failure.ts';
import type { BackupManifest } from '../../../snapshot/manifest.ts';
import type { ObjectStore } from '../../../stores/store.ts';
import { storeOf } from '../../config/server.ts';
import { selectBackup, selectorOf, LATEST, LATEST_SETTINGS } from '../../repository/select.ts';
import { LOCATION_SETTINGS, STORE_SETTINGS, type Command, type CommandInput } from '../command.ts';
import { compareContents, contentsOf } from '../../inspect/compare.ts';
import { SANDBOX_SETTINGS, sandboxSettings } from '../../config/sandbox.ts';
import { sandboxOpener } from '../../operations/recover.ts';

/** `compare`: tells how the contents of two backups differ. */
export const compareCommand: Command = {
  name: 'compare',
  summary: 'tell which names differ between two backups',
  details:
    'Opens both, one after the other, in a copy of OpenBao that has no network, and names the secrets engines, auth methods, ' +
    'policies and secrets that were added (+), removed (-) or changed (~) from the older to the newer one. Values are never shown.',
  argument: { name: 'keys...', description: `keys of two objects; one may be ${LATEST}` },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...SANDBOX_SETTINGS],
  run: async (input) => {
    const { settings, env, log } = input;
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
    // What is missing is to be told before the store is opened.
    sandboxSettings(settings, env);
    const store = await storeOf(settings);
    try {
      const chosen = [];
      for (const key of keys) chosen.push(await manifestOf(store, input, key));
      const [older, newer] = chosen.toSorted((a, b) => a.started.getTime() - b.started.getTime()) as [
        BackupManifest,
        BackupManifest,
      ];
      const contents = [];
      for (const manifest of [older, newer]) {
        log(`looking into ${manifest.key}`);
        contents.push(await sandboxOpener(input, store)(manifest, contentsOf));
      }
      const [before, after] = contents as [(typeof contents)[number], (typeof contents)[number]];
      const compared = { from: older.key, to: newer.key, ...compareContents(before, after) };
      return { data: { compared }, text: describeCompared(compared) };
    } finally {
      store.close();
    }
  },
};

async function manifestOf(store: ObjectStore, input: CommandInput, key: string): Promise<BackupManifest> {
  const { manifest } = await selectBackup(store, selectorOf({ ...input, argument: key }), input.signal);
  if (manifest === undefined) throw new Failure('internal', `${key}: was chosen without its manifest`);
  return manifest;
}
