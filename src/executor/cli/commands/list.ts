import { openRepository } from '../../config/repository.ts';
import { newestOf, summarizeBackups } from '../../repository/inventory.ts';
import { LATEST_SETTINGS } from '../backup-selector.ts';
import { LOCATION_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';
import { listNotes, listRows } from '../list-rows.ts';

/** `list`: shows the backups of a cluster. */
export const listCommand: Command = {
  name: 'list',
  summary: 'list the backups of a cluster',
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS],
  run: async ({ settings, now, signal }) => {
    await using repository = await openRepository(settings);
    const catalogue = await repository.list(signal);
    const { backups } = catalogue;
    const viewer = { now: now(), origin: settings.origin, accepted: settings.acceptedBackup };
    const rows = listRows(catalogue, viewer);
    const notes = listNotes(catalogue, viewer);
    return {
      data: {
        inventory: summarizeBackups(backups, now(), { ...viewer, unusable: catalogue.unusable }),
        recent: newestOf(backups, now(), settings.origin),
        backups,
        unusable: catalogue.unusable.map(({ key, reason }) => ({ key, reason })),
        notes,
      },
      text: [
        rows.length === 0 ? `No backups below ${repository.prefix} in ${repository.url}.` : rows.join('\n'),
        ...notes.map((note) => `note: ${note}`),
      ].join('\n'),
    };
  },
};
