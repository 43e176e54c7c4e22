import { existsSync, readFileSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { SERVER_ENV, SPACE_FACTOR } from '../../api/cluster/rehearsal.ts';
import type { SettingName, Settings } from '../../api/settings.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { formatBytes } from '../../base/units.ts';
import type { BackupFacts } from '../../snapshot/facts.ts';
import { programName } from '../../sandbox/engines.ts';
import { sealIn, type Seal } from '../../sandbox/seal-configuration.ts';
import type { SandboxSettings } from '../operations/open-backup.ts';

/** Settings of commands that start a sandbox. */
export const SANDBOX_SETTINGS = [
  'serverBinary',
  'sealFile',
  'pluginDir',
  'workDir',
] as const satisfies SettingName[];

/** Variables that clouds give to a pod with a workload identity, and those that lead through a proxy. A seal needs them as the store does. */
const SHARED_ENV = [
  /^AWS_(ROLE_ARN|WEB_IDENTITY_TOKEN_FILE|(DEFAULT_)?REGION|STS_REGIONAL_ENDPOINTS|CONTAINER_\w+)$/,
  /^AZURE_(CLIENT_ID|TENANT_ID|FEDERATED_TOKEN_FILE|AUTHORITY_HOST)$/,
  /^ALIBABA_CLOUD_(ROLE_ARN|OIDC_\w+)$/,
  /^GOOGLE_APPLICATION_CREDENTIALS$/,
  /^(HTTPS?|NO)_PROXY$/i,
];

/**
 * Reads the settings of a sandbox.
 * @param manifest of the backup, whose seal decides whether the sandbox can be unsealed, and whose size has to fit
 * @throws {Failure} `config`
 */
export function sandboxSettings(
  settings: Settings,
  env: NodeJS.ProcessEnv,
  manifest?: BackupFacts,
): SandboxSettings {
  const { serverBinary, sealFile, pluginDir, workDir: folder = tmpdir() } = settings;
  requireSpace(folder, manifest);
  const canOpen = sealFile !== undefined && manifest?.seal.type !== 'shamir';
  return {
    program: serverBinary ?? findProgram(env.PATH ?? '', manifest),
    maker: manifest && programName(manifest.product, manifest.openbao.version),
    folder,
    seal: canOpen ? readSeal(sealFile, pluginDir) : undefined,
    env: serverEnvironment(env),
  };
}

/** A sandbox must not fill a disk that it may share with a running OpenBao. */
function requireSpace(folder: string, manifest: BackupFacts | undefined): void {
  let free: number;
  try {
    const { bavail, bsize } = statfsSync(folder);
    free = bavail * bsize;
  } catch (error) {
    throw new Failure('config', `--work-dir: ${messageOf(error)}`, {
      cause: error,
      hint: 'Name a folder that exists.',
    });
  }
  const needed = SPACE_FACTOR * (manifest?.bytes ?? 0);
  if (needed <= free) return;
  throw new Failure(
    'config',
    `--work-dir: a sandbox for this backup needs ${formatBytes(needed)}, but ${folder} has ${formatBytes(free)} free`,
    { hint: 'Name a folder on a larger volume. In Kubernetes, the sandbox uses the disk of its node.' },
  );
}

function serverEnvironment(env: NodeJS.ProcessEnv): SandboxSettings['env'] {
  const all = Object.entries(env).map(([name, value = '']) => [name, value] as const);
  return Object.fromEntries([
    ...all.filter(([name]) => SHARED_ENV.some((shared) => shared.test(name))),
    ...all.flatMap(([name, value]) =>
      name.startsWith(SERVER_ENV) ? [[name.slice(SERVER_ENV.length), value] as const] : [],
    ),
  ]);
}

/** Prefers the product that made the backup. */
function findProgram(path: string, manifest: BackupFacts | undefined): string {
  const found = (manifest?.product === 'vault' ? ['vault', 'bao'] : ['bao', 'vault'])
    .flatMap((name) => path.split(delimiter).map((folder) => join(folder, name)))
    .find((file) => existsSync(file));
  if (found !== undefined) return found;
  throw new Failure('config', '--server-binary is missing, and neither bao nor vault is on the PATH', {
    hint: 'Install the version of OpenBao that the cluster runs: the sandbox needs only its program.',
  });
}

function readSeal(file: string, pluginDir: string | undefined): Seal {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    throw new Failure('config', `--seal-file: ${messageOf(error)}`, { cause: error });
  }
  const seal = sealIn(parseJson(text));
  if (seal === undefined) {
    throw new Failure('config', `--seal-file: ${file} has no seal in JSON`, {
      hint: 'Write it like {"seal": [{"transit": {"address": "…"}}]}, with the settings that the servers have.',
    });
  }
  if (pluginDir === undefined) return seal;
  return { ...seal, pluginSettings: { ...seal.pluginSettings, plugin_directory: pluginDir } };
}
