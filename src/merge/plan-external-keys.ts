/** An external key works only with its mapping and the connection of that, so these come back with what needs them. */
import { EXTERNAL_KEY_CONFIGS, EXTERNAL_KEY_MAPPINGS } from '../archive/single-entries.ts';
import type { Draft } from './draft.ts';
import type { PlacedNamespace } from './inventory.ts';
import { type Single, singlesOf } from './own-objects.ts';
import { storedFieldsIn } from './stored-fields.ts';

/**
 * Adds the lost mappings that a planned or named engine is granted, or whose connection is named. Then it adds the lost
 * connections of all mappings that come back. Call it after the mounts and the single entries of the namespace.
 */
export function planExternalKeys(draft: Draft, backup: PlacedNamespace): void {
  const { sides, changes } = draft;
  const take = ({ kind, key, path }: Single): void => {
    if (sides.live.survey.held.has(key) || changes.written.has(key) || draft.claimException(path)) return;
    draft.copy(key);
    draft.list({ kind, path });
  };
  const engines = backup.mounts.filter((mount) => draft.rows.includes(mount) || draft.isNamed(mount.path));
  const mappings = singlesOf(sides.backup, backup, EXTERNAL_KEY_MAPPINGS);
  for (const config of singlesOf(sides.backup, backup, EXTERNAL_KEY_CONFIGS)) {
    const own = mappings.filter(({ name }) => name.startsWith(`${config.name}/`));
    const wanted = own.filter(({ key }) => {
      const grants = storedFieldsIn(sides.backup.plaintext(key)).grants ?? {};
      return draft.isNamed(config.path) || engines.some(({ row }) => Object.hasOwn(grants, row.path));
    });
    if (wanted.length > 0 || own.some(({ key }) => changes.written.has(key))) take(config);
    wanted.forEach(take);
  }
}
