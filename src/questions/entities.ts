/** The entities of a backup, and what the templates of policies and roles yield for them. */
import * as z from 'zod';
import { stringsIn } from './ask.ts';
import { labelOfItem, type StoredItem } from './stored-items.ts';

const metadataSchema = z.record(z.string(), z.string()).nullish();
const namedSchema = z.object({
  id: z.string(),
  name: z.string(),
  metadata: metadataSchema,
  custom_metadata: metadataSchema,
});
const aliasesSchema = z
  .array(namedSchema.extend({ mount_accessor: z.string(), mount_path: z.string().optional() }))
  .nullish();

type Named = z.output<typeof namedSchema>;

/** The name of an entity in one auth method. */
export type EntityAlias = NonNullable<z.output<typeof aliasesSchema>>[number];

/** An entity that is not disabled. */
export interface ActiveEntity extends Named {
  readonly label: string;
  readonly namespace: string;
  readonly aliases: readonly EntityAlias[];
  /** Its groups, also those that it is in through other groups. */
  readonly groups: readonly Named[];
  /** Its own policies and those of its groups, each after the path of its namespace. */
  readonly policies: readonly string[];
}

/** The entities among the items that a server has read. A disabled one can do nothing. */
export function activeEntitiesAmong(items: readonly StoredItem[]): ActiveEntity[] {
  const withNoun = (noun: string): StoredItem[] => items.filter(({ kind }) => kind.noun === noun);
  const parse = ({ mount, fields }: StoredItem): Named & Pick<ActiveEntity, 'policies'> => ({
    ...namedSchema.parse(fields),
    policies: stringsIn(fields.policies).map((name) => mount.namespace + name.toLowerCase()),
  });
  const allGroups = new Map(withNoun('group').map((item) => [item.name, parse(item)]));
  return withNoun('entity')
    .filter(({ fields }) => fields.disabled !== true)
    .map((item) => {
      const own = parse(item);
      const groups = stringsIn(item.fields.group_ids).flatMap((id) => allGroups.get(id) ?? []);
      const aliases = aliasesSchema.parse(item.fields.aliases) ?? [];
      return {
        ...own,
        label: labelOfIdentity(item),
        namespace: item.mount.namespace,
        aliases,
        groups,
        policies: [own, ...groups].flatMap(({ policies }) => policies),
      };
    });
}

/**
 * An item for people, like {@link labelOfItem}. A login gives a new entity a random name, so such an entity is called
 * as it logs in: `login anna at auth/oidc/`. The name of an AppRole's alias is its role ID, which is not shown.
 */
export function labelOfIdentity(item: StoredItem): string {
  const isRandom = item.kind.noun === 'entity' && String(item.fields.name).startsWith('entity_');
  const [alias] = (isRandom ? aliasesSchema.parse(item.fields.aliases) : undefined) ?? [];
  const name = alias && loginNameOf(alias);
  if (alias === undefined || name === undefined) return labelOfItem(item);
  return `login ${name}${alias.mount_path ? ` at ${item.mount.namespace}${alias.mount_path}` : ''}`;
}

function loginNameOf({ name, metadata, mount_accessor: accessor }: EntityAlias): string | undefined {
  const { role_name: role, service_account_name: account, service_account_namespace: namespace } = metadata ?? {};
  if (account !== undefined) return namespace === undefined ? account : `${namespace}/${account}`;
  return accessor.startsWith('auth_approle') ? role : name;
}

/** Matches each placeholder of a template. */
export const PLACEHOLDERS = /\{\{(.*?)\}\}/gs;

/** Whether a text has a placeholder. */
export function isTemplate(text: string): boolean {
  return text.includes('{{');
}

/** A template with the values of one entity. */
export interface FilledTemplate {
  readonly text: string;
  /**
   * The kinds of characters in those values, besides small letters, digits and hyphens. Versions differ in which they
   * accept.
   */
  readonly shape: string;
}

/** Fills a template; undefined if a value is missing, for which a server drops the rule. */
export function fillTemplate(template: string, entity: ActiveEntity | undefined): FilledTemplate | undefined {
  const values: (string | undefined)[] = [];
  const text = template.replace(PLACEHOLDERS, (_whole, selector: string) => {
    values.push(entity && valueOf(selector.trim(), entity));
    return values.at(-1) ?? '';
  });
  if (values.includes(undefined)) return undefined;
  const kinds = values.map((value = '') =>
    value === ''
      ? '0'
      : value
          .replace(/[a-z\d-]/g, '')
          .replace(/[A-Z]/g, 'A')
          .replace(/\P{ASCII}/gu, 'u'),
  );
  return { text, shape: kinds.map((each) => [...new Set(each)].sort().join('')).join('a') };
}

const SELECTOR = /^identity\.(?:entity(?:\.aliases\.([^.]+))?|groups\.(id|name)s\.([^.]+))\.(.+)$/s;

function valueOf(selector: string, entity: ActiveEntity): string | undefined {
  const [, accessor, groupField, group, field = ''] = SELECTOR.exec(selector) ?? [];
  if (accessor !== undefined)
    return fieldOf(
      entity.aliases.find((alias) => alias.mount_accessor === accessor),
      field,
    );
  if (groupField !== undefined)
    return fieldOf(
      entity.groups.find((each) => fieldOf(each, groupField) === group),
      field,
    );
  return fieldOf(entity, field);
}

function fieldOf(named: Named | undefined, field: string): string | undefined {
  if (named === undefined) return undefined;
  if (field === 'id' || field === 'name') return named[field];
  const [map, ...key] = field.split('.');
  const value = map === 'metadata' || map === 'custom_metadata' ? named[map]?.[key.join('.')] : undefined;
  return typeof value === 'string' ? value : undefined;
}
