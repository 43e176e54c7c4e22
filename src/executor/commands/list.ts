import { clusterPrefix } from '../../snapshot/keys.ts';
import { storeOf } from '../access.ts';
import { readCatalogue } from '../catalogue.ts';
import { LATEST_SETTINGS } from '../choose.ts';
import { PLACE_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';
import { newestOf, takeStock } from '../housekeeping.ts';
import { listNotes, listRows } from '../list-rows.ts';
import { placeOf } from '../place.ts';

/** `list`: shows the backups of a cluster. */
export const listCommand: Command = {
  name: 'list',
  summary: 'list the backups of a cluster',
  settings: [...STORE_SETTINGS, ...PLACE_SETTINGS, ...LATEST_SETTINGS],
  run: async ({ settings, now, signal }) => {
    const prefix = clusterPrefix(placeOf(settings));
    const store = await storeOf(settings);
    try {
      const catalogue = await readCatalogue(store, prefix, signal);
      const { backups } = catalogue;
      const viewer = { now: now(), origin: settings.origin, accepted: settings.acceptedBackup };
      const rows = listRows(catalogue, viewer);
      const notes = listNotes(catalogue, viewer);
      return {
        data: {
          inventory: takeStock(backups, now(), { ...viewer, unusable: catalogue.unusable }),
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
