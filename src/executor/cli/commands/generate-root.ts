import process from 'node:process';
import { unsealKeySource } from '../../../api/unseal-keys.ts';
import { Failure } from '../../../base/failure.ts';
import { requireNewFile, writeNewFile } from '../../../base/new-file.ts';
import { joinWords, toned, words } from '../../../base/words.ts';
import { withLeader } from '../../../openbao/leader.ts';
import { BAO } from '../../../printed/bao.ts';
import { clusterAccess } from '../../config/server.ts';
import { generateRoot } from '../../operations/generate-root.ts';
import { type Command, CONNECTION_SETTINGS } from '../command.ts';

/**
 * `generate-root`: a root token from the recovery or unseal keys. `bao operator generate-root` needs a login from
 * OpenBao 2.6 on.
 */
export const generateRootCommand: Command = {
  name: 'generate-root',
  summary: 'get a root token with recovery or unseal keys, if no login works',
  details:
    'Asks for the keys on a terminal, or reads them from --unseal-keys-file, and sends them to the active server. ' +
    'After a restore ' +
    'these are the keys that the cluster had when the backup was made. ' +
    'From OpenBao 2.5.3 and Vault 2.0 on, the servers need a ' +
    'setting for this, which the command names. ' +
    'The token never expires: revoke it when an administrator can log in again.',
  settings: [...CONNECTION_SETTINGS, 'unsealKeysFile'],
  options: [{ flags: '--file <path>', description: 'new file for the token, which only you can read' }],
  examples: [
    {
      comment: 'Enter the keys, and get a root token',
      command: 'backup-executor generate-root --config bao.yaml --file root.token',
    },
  ],
  run: async ({ settings, options: { file }, env, log, signal }) => {
    if (typeof file !== 'string')
      throw new Failure('config', '--file: is missing', { hint: 'Name a new file for the token.' });
    requireNewFile(file);
    const cluster = clusterAccess(settings, { env, log, needsAddress: true });
    await withLeader(cluster, { mustBeOnly: true, signal }, async (leader) => {
      const token = await generateRoot(
        leader,
        (use) => unsealKeySource(settings.unsealKeysFile, process, { log, signal }, use),
        signal,
      );
      try {
        writeNewFile(file, `${token}\n`);
      } catch (error) {
        // A root token that is lost would stay valid for ever.
        await leader.request('POST', 'auth/token/revoke-self', { token }).catch(() => undefined);
        throw error;
      }
    });
    const lines = [
      words`${toned('good', 'Generated a root token:')} ${file}`,
      "  It never expires. Repair an administrator's login with it, and then:",
      `  1. Revoke it, and delete the file: ${BAO.revokeOwnToken()}`,
      "  2. If you have changed the servers' configuration for this, change it back, and restart them.",
    ];
    return { data: {}, text: joinWords(lines, '\n') };
  },
};
