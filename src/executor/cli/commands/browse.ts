import type { Names } from '../../../api/names.ts';
import { namespaceIn } from '../../../recovery/common/paths.ts';
import { browsedOf, describeBrowsed, placeOf } from '../../../recovery/views/browsed.ts';
import { listNames } from '../../inspect/list-names.ts';
import { LATEST } from '../../repository/select.ts';
import { backupOpener, withNotesOf } from '../backup-opener.ts';
import { BEFORE, LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { readBackupFacts } from '../backup-source.ts';
import { type Command, LOCATION_SETTINGS, OPEN_SETTINGS, STORE_SETTINGS } from '../command.ts';
import { ifUnloadable, withBackup } from '../with-backup.ts';

/** `browse`: lists the names in a backup. */
export const browseCommand: Command = {
  name: 'browse',
  summary: 'list what a backup has, without values',
  details:
    'Opens one backup with --seal-file or unseal keys. ' +
    'Without a path, it lists the namespaces, secrets engines, auth methods and ' +
    'policies, and with one the names below it. Values are never shown. All paths are relative to BAO_NAMESPACE.',
  argument: { kind: 'path', description: 'a namespace, a secrets engine, an auth method or a folder' },
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS, ...OPEN_SETTINGS],
  options: [
    { flags: '--recursive', description: 'list everything below the path' },
    {
      flags: '--backup <backup>',
      description: `ID or name of the backup, or the path of a snapshot file; default: ${LATEST}`,
    },
    BEFORE,
    WITHOUT_MANIFEST,
    {
      flags: '--for-plugin',
      description: 'report the names with the permissions that show them, for kubectl openbao browse',
      isHidden: true,
    },
  ],
  examples: [
    {
      comment: 'What does a snapshot file have?',
      command: 'backup-executor browse --backup ./any.snap --seal-file=/etc/openbao/openbao.hcl',
    },
    {
      comment: 'Which secrets did a folder have before it was deleted?',
      command:
        'backup-executor browse secret/app/ --recursive --config bao.yaml --seal-file=/etc/openbao/openbao.hcl ' +
        '--before 2026-12-18T09:30:00Z',
    },
  ],
  run: async (input) => {
    const { argument, options, env, signal } = input;
    // The plugin has applied its user's namespace.
    const isForPlugin = options.forPlugin === true;
    const place = placeOf(isForPlugin ? '' : namespaceIn(env), argument);
    const scope = { kind: 'names', path: place.path, isRecursive: options.recursive === true } as const;
    const opener = backupOpener(input);
    const wanted = typeof options.backup === 'string' ? options.backup : LATEST;
    const result = await withBackup({ ...input, argument: wanted }, async (selected, reader, source) => {
      const facts = await readBackupFacts(source, selected, signal);
      const listed = await opener
        .open({ facts, reader }, scope, (backup) => listNames(backup, scope))
        .catch(ifUnloadable(source, input));
      const names: Names = { backup: facts.key, made: facts.started.toISOString(), ...listed };
      if (isForPlugin) return { data: { names }, text: 'Add --output=json to get the names.' };
      const browsed = browsedOf(names, place);
      return { data: { browsed }, text: describeBrowsed(browsed) };
    });
    return withNotesOf(opener, result);
  },
};
