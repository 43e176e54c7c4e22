import { describeUpgradeRehearsal, differingAnswers } from '../../../api/upgrade-rehearsal.ts';
import { words } from '../../../base/words.ts';
import { namespaceIn } from '../../../recovery/common/paths.ts';
import { upgradePrograms } from '../../config/upgrade-programs.ts';
import { rehearseUpgrade } from '../../operations/rehearse/upgrade.ts';
import { readBackupFacts } from '../backup-source.ts';
import type { CommandInput, CommandResult } from '../command.ts';
import { sandboxSettingsFor } from '../sandbox-settings.ts';
import { withBackup } from '../with-backup.ts';

/** `rehearse --upgrade-to`: lists what a new version answers differently from the one that made a backup. */
export function runUpgradeRehearsal(input: CommandInput, program: string): Promise<CommandResult> {
  const { settings, env, signal } = input;
  const settingsFor = sandboxSettingsFor({ ...input, settings: { ...settings, serverBinary: program } });
  return withBackup(input, async (backup, reader, source) => {
    const facts = await readBackupFacts(source, backup, signal);
    const programs = await upgradePrograms(input, program, facts);
    const { result, withoutOld } = await rehearseUpgrade({
      ...input,
      ...programs,
      facts,
      reader,
      // The command for a container has only one program.
      settings: { ...(await settingsFor(facts, reader)), containerCommand: undefined },
      mayLendSeal: settings.jobName !== undefined,
      secret: settings.knownSecret,
      namespace: namespaceIn(env),
    });
    const failure =
      withoutOld?.with({ message: words`no answers were compared: ${withoutOld.words}` }) ?? differingAnswers(result);
    const text = describeUpgradeRehearsal(result, settings.jobName !== undefined);
    return { data: { upgradeRehearsal: result }, text, ...(failure && { failure }) };
  });
}
