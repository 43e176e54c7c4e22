import * as z from 'zod';

const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });

/** The names in a response to LIST; those that end in a slash are folders. */
export function keysIn(response: unknown): readonly string[] {
  return listSchema.safeParse(response).data?.data.keys ?? [];
}
