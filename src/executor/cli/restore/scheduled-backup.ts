import { EXECUTOR_COMMANDS } from '../../../printed/executor.ts';

/** How to run the scheduled backup now. A restore cannot know what starts it, so this names both ways of the manual. */
export const RUN_SCHEDULED_BACKUP =
  'Use the command in your crontab, or with systemd: ' + EXECUTOR_COMMANDS.startService();
