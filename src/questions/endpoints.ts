/** The endpoints of mounts, as a server documents them. */
import * as z from 'zod';
import { unlessInterrupted } from '../base/failure.ts';
import { isRefusedFor } from '../openbao/refusal.ts';
import { samplePathsOf } from '../policies/path-patterns.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import { requestSandbox, type SandboxLogin } from '../sandbox/login.ts';
import { askSandbox } from './ask.ts';

/** One path of a mount. */
export interface MountEndpoint {
  /** Within the mount, as in a rule: `+` for a parameter, and `*` for a last one, which may have slashes. */
  readonly pattern: string;
  /** The types of the fields of its requests, by their names: `string`, `array`. */
  readonly fields: ReadonlyMap<string, string | undefined>;
  /** The documented defaults of those fields. Absent unless it can be both read and written, as settings can. */
  readonly defaults?: ReadonlyMap<string, unknown>;
}

/** The endpoints of one mount of each type, by {@link typeOfMount}. */
export type EndpointsByType = ReadonlyMap<string, readonly MountEndpoint[]>;

const operationSchema = z.object({
  operationId: z.string().optional(),
  requestBody: z
    .object({ content: z.record(z.string(), z.object({ schema: z.object({ $ref: z.string() }) })) })
    .optional(),
});
const operation = operationSchema.optional().catch(undefined);
const fieldsSchema = z.object({
  properties: z
    .record(z.string(), z.object({ type: z.string().optional(), default: z.unknown().optional() }))
    .optional(),
});
const helpSchema = z.object({
  openapi: z.object({
    paths: z.record(z.string(), z.object({ get: operation, post: operation })),
    components: z.object({ schemas: z.record(z.string(), fieldsSchema.catch({})).optional() }).optional(),
  }),
});

/** Equal for mounts with the same plugin. */
export function typeOfMount({ table, type }: MountInSandbox): string {
  return `${table}/${type}`;
}

/** The endpoints of a mount; undefined if the server does not document them. */
export async function readEndpoints(
  sandbox: SandboxLogin,
  mount: MountInSandbox,
): Promise<MountEndpoint[] | undefined> {
  const { data: help } = helpSchema.safeParse(
    await requestSandbox(sandbox, 'HELP', mount.path).catch(unlessInterrupted),
  );
  if (help === undefined) return undefined;
  const { paths, components: { schemas = {} } = {} } = help.openapi;
  return (
    Object.entries(paths)
      // Vault Community documents the endpoints of Vault Enterprise, and refuses them.
      .filter(([, { get, post }]) => (get ?? post)?.operationId?.startsWith('enterprise-stub') !== true)
      .map(([path, { get, post }]) => {
        const reference = Object.values(post?.requestBody?.content ?? {})[0]?.schema.$ref ?? '';
        const { properties = {} } = schemas[reference.replace(/.*\//, '')] ?? {};
        const pattern = path
          .replace(/^\/|\/$/g, '')
          .replace(/[^/]*\{[^/]*/g, '+')
          .replace(/\+$/, '*');
        const all = Object.entries(properties);
        return {
          pattern,
          fields: new Map(all.map(([name, { type }]) => [name, type])),
          ...(get && post && { defaults: new Map(all.map(([name, field]) => [name, field.default])) }),
        };
      })
  );
}

/** Reads the endpoints of the first mount of each type. A type that is not documented is missing in the result. */
export async function readEndpointsByType(
  sandbox: SandboxLogin,
  mounts: readonly MountInSandbox[],
): Promise<EndpointsByType> {
  const byType = new Map<string, readonly MountEndpoint[]>();
  for (const [type, [first]] of Map.groupBy(mounts, typeOfMount)) {
    const endpoints = first && (await readEndpoints(sandbox, first));
    if (endpoints !== undefined) byType.set(type, endpoints);
  }
  return byType;
}

/**
 * The endpoints of the old server that the new one lacks. Versions document the same path in different forms, so the
 * new server is asked for each.
 */
export async function findRemovedEndpoints(
  sandbox: SandboxLogin,
  mounts: readonly MountInSandbox[],
  { before, after }: Readonly<Record<'before' | 'after', EndpointsByType>>,
): Promise<EndpointsByType> {
  const removed = new Map<string, MountEndpoint[]>();
  for (const [type, [{ path } = { path: '' }]] of Map.groupBy(mounts, typeOfMount)) {
    const present = new Set(after.get(type)?.map(({ pattern }) => pattern));
    for (const endpoint of (before.get(type) ?? []).filter(({ pattern }) => !present.has(pattern))) {
      const [sample = ''] = samplePathsOf(endpoint.pattern);
      const answers = [];
      for (const form of [sample, `${sample}/`]) answers.push(await askSandbox(sandbox, 'HELP', path + form));
      if (answers.every(({ refused }) => isRefusedFor(refused, 'unsupported-path')))
        removed.set(type, [...(removed.get(type) ?? []), endpoint]);
    }
  }
  return removed;
}

/**
 * Whether any request of a server has a field with this name.
 * @param type limits that to the mounts of one {@link typeOfMount}
 */
export function hasField(endpoints: EndpointsByType, name: string, type?: string): boolean {
  const all = type === undefined ? [...endpoints.values()].flat() : (endpoints.get(type) ?? []);
  return all.some(({ fields }) => fields.has(name));
}
