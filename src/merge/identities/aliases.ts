/** Decides which aliases of the backup come back. At its start, a server merges two entities that share one. */
import type { Draft } from '../draft.ts';
import type { PlacedNamespace } from '../inventory.ts';
import { textField } from './buckets.ts';
import { IDENTITY_FIELDS } from './fields.ts';

const { id: ID, owner: OWNER, accessor: ACCESSOR, name: NAME } = IDENTITY_FIELDS.alias;

/**
 * The auth method and the name of an alias as one text. The name is in lower case, since servers compare names without
 * their case.
 */
const loginOf = (alias: Buffer): string => `${textField(alias, ACCESSOR)}/${textField(alias, NAME).toLowerCase()}`;

/** The live aliases of all entities, or of all groups, in a namespace. */
export class LiveAliases {
  readonly #draft: Draft;
  readonly #namespace: PlacedNamespace;
  readonly #of: 'entity' | 'group';
  readonly #ids: ReadonlySet<string>;
  readonly #slots: ReadonlySet<string>;
  readonly #byLogin: ReadonlyMap<string, Buffer>;
  /** The paths of the backup's auth methods, by their accessors. */
  readonly #methods: ReadonlyMap<string, string>;

  /** @param namespace that of the backup */
  constructor(draft: Draft, namespace: PlacedNamespace, of: 'entity' | 'group', live: readonly Buffer[]) {
    this.#draft = draft;
    this.#namespace = namespace;
    this.#of = of;
    this.#ids = new Set(live.map((alias) => textField(alias, ID)));
    this.#slots = new Set(live.map((alias) => this.#slotOf(alias)));
    this.#byLogin = new Map(live.map((alias) => [loginOf(alias), alias]));
    this.#methods = new Map(namespace.mounts.map(({ row, path }) => [row.accessor, path]));
  }

  /** Whether an alias of the backup is of an auth method that is left out. */
  isExcepted(alias: Buffer): boolean {
    const method = this.#methods.get(textField(alias, ACCESSOR));
    return method !== undefined && this.#draft.claimException(method);
  }

  /** Whether an alias of the backup is gone, and its owner has got no other in its place. */
  lacks(alias: Buffer): boolean {
    return !this.#ids.has(textField(alias, ID)) && !this.#slots.has(this.#slotOf(alias)) && !this.isExcepted(alias);
  }

  /**
   * Plans an alias that comes back. Its name is not shown: that of an AppRole is the role ID.
   * @param owner the path of its entity or group
   */
  add(alias: Buffer, owner: string): void {
    const [of, namespace, id] = [this.#of, this.#namespace.path, textField(alias, ID)];
    this.#draft.list({ kind: 'alias', path: `${namespace}identity/${of}-alias/id/${id}`, id });
    const other = this.#byLogin.get(loginOf(alias));
    if (other === undefined) return;
    const taken = { of, ownerId: textField(other, OWNER), accessor: textField(other, ACCESSOR) };
    const by = { kind: 'alias', namespace, name: textField(other, ID), alias: taken } as const;
    this.#draft.obstacles.push({ path: owner, reason: 'Taken', by });
  }

  /** The place that an alias takes at its owner. A group can have one alias, and an entity one for each auth method. */
  #slotOf(alias: Buffer): string {
    return `${textField(alias, OWNER)}/${this.#of === 'entity' ? textField(alias, ACCESSOR) : ''}`;
  }
}
