/**
 * Compares only the fields that the live server knows. A server ignores a field that it does not know, so an older one
 * or another product would store a weaker item.
 */
import * as z from 'zod';
import { valuesSchema } from '../../api/recovered.ts';
import type { Values } from '../../archive/opened-backup.ts';
import { withoutEmpty, withoutFields } from '../common/fields.ts';
import { unlessAborted } from '../live/requests.ts';
import type { ItemComparison, ItemTarget } from './kind.ts';
import { oncePer } from './once-per.ts';

const helpSchema = z.object({
  openapi: z.object({
    components: z.object({ schemas: z.record(z.string(), z.object({ properties: valuesSchema.default({}) })) }),
  }),
});

const fieldsByPathOf = oncePer<ItemTarget, Map<string, Promise<ReadonlySet<string>>>>(() => new Map());

/**
 * Compares the fields that the live server has for an item, and names the others that are set.
 * @param path of any such item, relative to the mount
 */
export async function compareKnown(
  target: ItemTarget,
  path: string,
  fields: Values,
  compare: (known: Values) => ItemComparison | Promise<ItemComparison>,
): Promise<ItemComparison> {
  if (target.mayLackFields !== true) return compare(fields);
  const fieldsByPath = fieldsByPathOf(target);
  const reading = fieldsByPath.getOrInsertComputed(path, () => askForFields(target, path));
  const known = await reading;
  const dropped = known.size === 0 ? [] : Object.keys(withoutEmpty(fields)).filter((field) => !known.has(field));
  const comparison = await compare(withoutFields(fields, dropped));
  return dropped.length === 0 ? comparison : { ...comparison, dropped };
}

/**
 * The fields that the server knows at a path, from its help, which every token may read. Without the help, the result
 * is empty, and only the read back shows a loss.
 */
async function askForFields({ live, namespace, mount }: ItemTarget, path: string): Promise<ReadonlySet<string>> {
  const { node, token, signal } = live;
  const response = await node
    .request('GET', namespace + mount + path, { token, signal, query: { help: '1' } })
    .catch(unlessAborted(live));
  const schemas = Object.values(helpSchema.safeParse(response).data?.openapi.components.schemas ?? {});
  return new Set(schemas.flatMap(({ properties }) => Object.keys(properties)));
}
