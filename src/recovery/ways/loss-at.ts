/** What kind of loss a path in a mount is. */
import { isKv } from '../../api/kv-engine.ts';
import type { Loss, LostMount } from '../../api/named-loss.ts';
import { COMPARED_KINDS } from '../../archive/single-entries.ts';
import { kindsOf } from '../kinds/kinds.ts';

/** The mounts that every namespace has. A partial restore takes only the identities and single entries of them. */
const BUILT_IN = ['sys/', 'identity/', 'cubbyhole/', 'auth/token/'];

/**
 * The loss of a path in a mount.
 * @param within a mount without a path stands for its whole namespace
 * @param rest the path below the mount. That of a folder ends in a slash, and that of the whole mount is empty
 */
export function lossAt(within: LostMount, rest: string): Loss {
  const { namespace, mount, type } = within;
  const whole = namespace + mount;
  const path = namespace + mount + rest;
  const isFolder = path.endsWith('/');
  if (mount === '') return { kind: 'single', path };
  if (isKv({ type })) return { kind: isFolder ? 'folder' : 'secret', path, within };
  const kinds = kindsOf(type).filter(({ folder }) => rest.startsWith(folder) || (isFolder && folder.startsWith(rest)));
  const around = BUILT_IN.includes(mount) ? {} : { within };
  if (kinds.some(({ onlyWithMount }) => onlyWithMount !== undefined)) return { kind: 'folder', path: whole, within };
  if (kinds.length > 0) return { kind: isFolder ? 'folder' : 'item', path, ...around };
  return BUILT_IN.includes(mount) ? inBuiltIn(within, rest) : { kind: 'stored', path, within };
}

function inBuiltIn({ namespace, mount }: LostMount, rest: string): Loss {
  if (mount === 'identity/') return { kind: 'single', path: namespace + mount };
  const path = mount + rest;
  const isSingle = COMPARED_KINDS.some((kind) => path.startsWith(kind.path) && path !== kind.path);
  return { kind: isSingle ? 'single' : 'setting', path: namespace + path };
}
