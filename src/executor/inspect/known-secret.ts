import { unescape } from 'node:querystring';
import * as z from 'zod';
import { asFailure, Failure } from '../../base/failure.ts';
import { hideSecretValue } from '../../openbao/refusal.ts';
import { apiPath } from '../../recovery/common/paths.ts';
import { requestSandbox, type SandboxLogin } from '../../sandbox/login.ts';
import { locate } from './locate.ts';
import { sandboxTables } from './sandbox-backup.ts';

/**
 * Looks for the known secret: as it is written and percent-decoded, from the root namespace and from the user's.
 * @throws {Failure} `rehearsal-failed` if it is missing, or the error of a read
 */
export async function requireSecret(
  sandbox: SandboxLogin,
  { secret, namespace }: { readonly secret: string; readonly namespace: string },
  closedNamespaces: readonly string[],
): Promise<void> {
  // Earlier releases sent the path as part of a URL, so a version and escapes worked.
  const [, given = secret, version] = /^(.*)\?version=(\d+)$/.exec(secret) ?? [];
  const name = given.replace(/^\/+/, '');
  const paths = [...new Set([name, unescape(name)].flatMap((path) => [path, namespace + path]))];
  const failures: Failure[] = [];
  for (const path of paths) {
    try {
      if (await hasValues(sandbox, path, version)) return;
    } catch (error) {
      sandbox.signal.throwIfAborted();
      failures.push(asFailure(error));
    }
  }
  const closed = closedNamespaces.find((prefix) => paths.some((path) => path.startsWith(prefix)));
  throw secretFailure(secret, closed, failures[0]);
}

const nonEmptySchema = z.object({
  data: z.record(z.string(), z.unknown()).refine((data) => Object.keys(data).length > 0),
});
const versionedSchema = z.object({ data: nonEmptySchema });

/**
 * Whether the sandbox has a secret with values at a path. In KV version 2 only `data/` is read, since settings and
 * metadata show nothing about values.
 */
async function hasValues(sandbox: SandboxLogin, path: string, version: string | undefined): Promise<boolean> {
  const query = version === undefined ? undefined : { version };
  const read = (at: string): Promise<unknown> => requestSandbox(sandbox, 'GET', at, { query }).catch(hideSecretValue);
  const located = await locate(sandboxTables(sandbox), path);
  if (!('location' in located) || located.location.engine === 1)
    return nonEmptySchema.safeParse(await read(path)).success;
  const { location } = located;
  for (const name of new Set([location.name.replace(/^(data|metadata)\//, ''), location.name])) {
    if (name !== '' && versionedSchema.safeParse(await read(apiPath({ ...location, name }, 'data'))).success)
      return true;
  }
  return false;
}

function secretFailure(secret: string, closed: string | undefined, failure: Failure | undefined): Failure {
  if (closed !== undefined) {
    const message = `${secret} cannot be read: the namespace ${closed} is sealed or locked in the backup`;
    return new Failure(failure?.code ?? 'rehearsal-failed', message, {
      hint: 'Name a secret outside that namespace: the sandbox does not have its keys.',
    });
  }
  return (
    failure ??
    new Failure('rehearsal-failed', `has no secret ${secret} with a value`, {
      hint:
        'Correct the path, or restore an older backup if the secret was lost. ' +
        'Write it as for bao kv get, or as in the API.',
    })
  );
}
