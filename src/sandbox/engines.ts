import * as z from 'zod';
import { programName } from '../api/product.ts';
import type { StateSummary } from '../archive/state.ts';
import { Failure } from '../base/failure.ts';
import { words } from '../base/words.ts';
import type { OpenBaoNode } from '../openbao/node.ts';
import { PROGRAM_SETTING } from './server.ts';

/** Access to an open sandbox. */
export interface SandboxAccess {
  readonly node: Pick<OpenBaoNode, 'request' | 'health'>;
  readonly token: string;
  readonly signal: AbortSignal;
}

/** The secrets engines that a sandbox has mounted. */
export interface MountedEngines {
  /** Their types, by the IDs under which they store their entries. */
  readonly types: Map<string, string>;
  /** Paths of the namespaces that cannot be read, because they are sealed or locked. */
  readonly closedNamespaces: string[];
}

const mountsSchema = z.object({
  data: z.record(z.string(), z.object({ uuid: z.string(), type: z.string() })),
});
const listSchema = z.object({ data: z.object({ keys: z.array(z.string()) }) });

async function readTypes({ node, token, signal }: SandboxAccess, namespace: string): Promise<Map<string, string>> {
  const response = await node.request('GET', `${namespace}sys/mounts`, { token, signal });
  return new Map(Object.values(mountsSchema.parse(response).data).map(({ uuid, type }) => [uuid, type]));
}

/** Reads the mounts of all namespaces. */
export async function readMountedEngines(sandbox: SandboxAccess): Promise<MountedEngines> {
  const { node, token, signal } = sandbox;
  const found: MountedEngines = { types: await readTypes(sandbox, ''), closedNamespaces: [] };
  const open = [''];
  for (const parent of open) {
    // Servers without namespaces reject this request.
    const list = await node
      .request('GET', `${parent}sys/namespaces`, { query: { list: 'true' }, token, signal })
      .catch(() => undefined);
    for (const name of listSchema.safeParse(list).data?.data.keys ?? []) {
      const types = await readTypes(sandbox, parent + name).catch(() => undefined);
      (types === undefined ? found.closedNamespaces : open).push(parent + name);
      types?.forEach((type, id) => found.types.set(id, type));
    }
    signal.throwIfAborted();
  }
  return found;
}

/**
 * A program that does not understand the backup's mount table starts with an empty one, and logs no error.
 * @throws {Failure} `rehearsal-failed` if the sandbox has mounted none of the engines in the backup's root namespace
 */
export async function requireAnyEngine(sandbox: SandboxAccess, { engines = [] }: StateSummary): Promise<void> {
  const wanted = engines.filter(({ namespace }) => namespace === undefined);
  const types = await readTypes(sandbox, '');
  if (wanted.length === 0 || wanted.some(({ id }) => types.has(id))) return;
  const { product, version } = await sandbox.node.health(sandbox.signal);
  throw enginesMissing(programName(product, version), wanted.length, wanted.length);
}

/** The failure for a program that does not see engines of a backup. */
export function enginesMissing(program: string, missing: number, total: number): Failure {
  return new Failure(
    'rehearsal-failed',
    `${program} unsealed the backup, but does not see ${missing} of its ${total} secrets engines`,
    {
      hint: words`Use the product and version that made the backup: set ${PROGRAM_SETTING}.`,
    },
  );
}
