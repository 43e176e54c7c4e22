import { clusterPrefix } from '../../../snapshot/keys.ts';
import { storeOf } from '../../config/server.ts';
import { readCatalogue } from '../../repository/catalogue.ts';
import { LATEST_SETTINGS } from '../../repository/select.ts';
import { LOCATION_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';
import { newestOf, summarizeBackups } from '../../maintenance/maintenance.ts';
import { listNotes, listRows } from '../list-rows.ts';
import { locationOf } from '../../config/location.ts';

/** `list`: shows the backups of a cluster. */
export const listCommand: Command = {
  name: 'list',
  summary: 'list the backups of a cluster',
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS],
  run: async ({ settings, now, signal }) => {
    const prefix = clusterPrefix(locationOf(settings));
    const store = await storeOf(settings);
    try {
      const catalogue = await readCatalogue(store, prefix, signal);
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
          rows.length === 0 ? `No backups below ${prefix} in ${store.location}.` : rows.join('\n'),
          ...notes.map((note) => `note: ${note}`),
        ].join('\n'),
      };
    } finally {
      store.close();
    }
  },
};
