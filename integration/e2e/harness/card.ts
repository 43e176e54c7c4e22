import { randomUUID } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { IMAGES } from '../../../emulators/images.ts';
import { VERSIONS } from '../../../emulators/versions.ts';
import { run } from '../../../scripts/run.ts';

/** What a user needs besides the recovery card. */
export interface CardKit {
  /** Values of the Secret with the credentials of the bucket. */
  readonly credentials: Readonly<Record<string, string>>;
  /** Path of the file that `seal-key save` wrote. */
  readonly keyFile: string;
  /** ID of the backup to restore. */
  readonly backup: string;
  /** The node whose network leads to the store, and a line of /etc/hosts for the store. */
  readonly network: { readonly node: string; readonly hosts: string };
  /** A token from before the backup, in place of the login. */
  readonly token: string;
  readonly secret: string;
}

/**
 * Runs the commands of a recovery card with Docker, as they are printed but for each `…`, the name of the container and
 * its network.
 * @returns what the last one prints: the secret
 */
export async function followCard(card: string, kit: CardKit): Promise<string> {
  const name = `card-${randomUUID()}`;
  const folder = await mkdtemp(join(tmpdir(), 'card-'));
  const script = card
    .slice(card.indexOf('# 1.'))
    .replace(/\\\n\s*/g, '')
    .replace(/^(?:printf %s '…' >|cp …) credentials\/(.+)$/gm, 'cp kit-$1 credentials/$1')
    .replaceAll("}' … |", `}' ${kit.keyFile} |`)
    .replace('executor restore …', `executor restore ${kit.backup}`)
    .replace(/^docker exec -it bao bao login.*\n/m, '')
    .replace('docker exec bao bao kv get …', `docker exec -e BAO_TOKEN=${kit.token} bao bao kv get ${kit.secret}`)
    .replace('-p 127.0.0.1:8200:8200', `--network container:${kit.network.node}`)
    .replace('docker run', 'docker run --pull=never -v "$PWD/hosts:/etc/hosts"')
    // Only the node knows another image of OpenBao by the official name.
    .replace(`openbao/openbao:${VERSIONS.openbao}`, IMAGES.openbao)
    .replace(/(?<=--name |container:|docker top )bao\b|bao(?= bao )/g, name);
  try {
    for (const [key, value] of Object.entries(kit.credentials)) await writeFile(join(folder, `kit-${key}`), value);
    await writeFile(join(folder, 'hosts'), `${kit.network.hosts}\n`);
    return await run('bash', ['-ec', script], { cwd: folder, signal: AbortSignal.timeout(300_000) });
  } finally {
    // The server has written its data as root.
    await run('docker', ['exec', name, 'rm', '-rf', 'data']).catch(() => undefined);
    await run('docker', ['rm', '--force', name]);
    await rm(folder, { recursive: true });
  }
}
