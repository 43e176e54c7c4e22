import { formatBytes } from '../../../base/units.ts';
import { requireDescribed } from '../../../snapshot/manifest.ts';
import { BACKUP_ARGUMENT, BEFORE, LATEST_SETTINGS, WITHOUT_MANIFEST } from '../backup-selector.ts';
import { LOCATION_SETTINGS, STORE_SETTINGS, type Command } from '../command.ts';
import { rootKeyWarning, rootSealKeyOf } from '../../operations/root-key.ts';
import { withBackup } from '../with-backup.ts';

/** `verify`: reads a stored backup to its end and verifies it again. */
export const verifyCommand: Command = {
  name: 'verify',
  summary: 'read a stored backup completely and verify it again',
  argument: BACKUP_ARGUMENT,
  settings: [...STORE_SETTINGS, ...LOCATION_SETTINGS, ...LATEST_SETTINGS],
  options: [BEFORE, WITHOUT_MANIFEST],
  examples: [
    { comment: 'Verify the latest backup', command: 'backup-executor verify --config bao.yaml' },
    {
      comment: 'Verify one by its ID from list',
      command: 'backup-executor verify kqzmtbxw --config bao.yaml',
    },
  ],
  run: (input) =>
    withBackup(input, async ({ key, manifest }, repository) => {
      const archive = await repository.verify(key, {
        ...input,
        progress: (read) => input.progress(read, manifest?.bytes),
      });
      if (manifest !== undefined) requireDescribed(manifest, archive);
      const { bytes, sha256, raft, sealKeyId } = archive;
      const warning = rootKeyWarning(archive);
      const rootSealKeyId = rootSealKeyOf(archive);
      return {
        data: { verified: { key, bytes, sha256, raftIndex: raft.index, sealKeyId, rootSealKeyId } },
        brief: warning === undefined ? '' : `note: ${warning}`,
        text: [
          `Verified: ${key}`,
          `  ${formatBytes(bytes)}, sha256 ${sha256}, raft index ${raft.index}`,
          ...(warning === undefined ? [] : [`  note: ${warning}`]),
        ].join('\n'),
      };
    }),
};
