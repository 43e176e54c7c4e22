/** Decides which aliases of the backup come back. At its start, a server merges two entities that share one. */
import type { Draft } from '../draft.ts';
import type { PlacedMount, PlacedNamespace } from '../inventory.ts';
import { textField } from './buckets.ts';
import { aliasPathOf, aliasSlotOf, IDENTITY_FIELDS, identityPathOf } from './fields.ts';
import type { StrayEntities } from './strays.ts';

const { id: ID, owner: OWNER, accessor: ACCESSOR, name: NAME } = IDENTITY_FIELDS.alias;

/** The live aliases of all entities, or of all groups, in a namespace. */
export class LiveAliases {
  readonly #draft: Draft;
  readonly #namespace: PlacedNamespace;
  readonly #of: 'entity' | 'group';
  readonly #ids: ReadonlySet<string>;
  readonly #slots: ReadonlySet<string>;
  readonly #byLogin: ReadonlyMap<string, Buffer>;
  /** The backup's auth methods, by their accessors. */
  readonly #methods: ReadonlyMap<string, PlacedMount>;

  /** @param namespace that of the backup */
  constructor(draft: Draft, namespace: PlacedNamespace, of: 'entity' | 'group', live: readonly Buffer[]) {
    this.#draft = draft;
    this.#namespace = namespace;
    this.#of = of;
    this.#ids = new Set(live.map((alias) => textField(alias, ID)));
    this.#slots = new Set(live.map((alias) => aliasSlotOf(this.#of, alias)));
    this.#methods = new Map(namespace.mounts.map((mount) => [mount.row.accessor, mount]));
    this.#byLogin = new Map(live.map((alias) => [this.#loginOf(alias), alias]));
  }

  /** Whether an alias of the backup is of an auth method that is left out. */
  isExcepted(alias: Buffer): boolean {
    const method = this.#methods.get(textField(alias, ACCESSOR));
    return method !== undefined && this.#draft.claimException(method.path);
  }

  /** Whether an alias of the backup is gone and not left out, and its owner has got no other in its place. */
  lacks(alias: Buffer): boolean {
    const isLeftOut = this.#draft.claimException(this.#pathOf(alias)) || this.isExcepted(alias);
    return !isLeftOut && !this.#ids.has(textField(alias, ID)) && !this.#slots.has(aliasSlotOf(this.#of, alias));
  }

  /**
   * Plans an alias that comes back.
   * @param owner the path of its entity or group
   * @param strays the entities that give way to it
   */
  add(alias: Buffer, owner: string, strays: StrayEntities | undefined): void {
    const of = this.#of;
    const namespace = this.#namespace.path;
    const item = {
      kind: 'alias',
      path: this.#pathOf(alias),
      id: textField(alias, ID),
      owner,
      login: this.#describe(alias),
    } as const;
    const other = this.#byLogin.get(this.#loginOf(alias));
    const ownerId = other ? textField(other, OWNER) : '';
    const stray = other && strays?.remove(ownerId);
    const replaces = stray && { path: identityPathOf(namespace, 'entity', stray), id: ownerId };
    this.#draft.list({ ...item, ...(replaces && { replaces }) });
    if (other === undefined || replaces) return;
    const taken = { of, ownerId, accessor: textField(other, ACCESSOR) };
    const by = { kind: 'alias', namespace, name: textField(other, ID), alias: taken } as const;
    this.#draft.obstacles.push({ path: owner, reason: 'Taken', by });
  }

  /** The auth method and the name of an alias as one text, which compares as that method will after the restore. */
  #loginOf(alias: Buffer): string {
    const accessor = textField(alias, ACCESSOR);
    const name = textField(alias, NAME);
    const { sides, rows } = this.#draft;
    const old = this.#methods.get(accessor);
    const method = old && !rows.includes(old) ? (sides.live.mounts.get(old.row.uuid) ?? old) : old;
    return `${accessor}/${method?.row.config.case_sensitive_alias === true ? name : name.toLowerCase()}`;
  }

  #pathOf(alias: Buffer): string {
    return aliasPathOf(this.#namespace.path, this.#of, alias);
  }

  /** Who logs in with an alias, and where. Its name is not shown if it is a role ID, or may be one. */
  #describe(alias: Buffer): string {
    const method = this.#methods.get(textField(alias, ACCESSOR));
    if (method === undefined) return 'a name at an auth method that the backup lacks';
    return `${method.row.type === 'approle' ? 'a role' : textField(alias, NAME)} at ${method.path}`;
  }
}
