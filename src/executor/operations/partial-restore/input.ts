import type { PartialSelection } from '../../../api/partial-restore.ts';
import type { WayReader } from '../../../ways-back/describe.ts';
import type { Repository } from '../../repository/repository.ts';
import type { SandboxSettings, SettingsFor } from '../open-settings.ts';
import type { RestoreInput } from '../restore/restore.ts';

/** What a partial restore works with. */
export interface PartialInput extends RestoreInput {
  readonly selection: PartialSelection;
  readonly wayReader: WayReader;
  readonly allowsLostWrites: boolean;
  /** The store that gets its records. A drill has none. */
  readonly destination: Repository | undefined;
  /** Whether it ends with a backup. After a Job, the operator makes that. */
  readonly endsWithBackup: boolean;
  readonly origin: string | undefined;
  /** Version of this program, for the manifest of that backup. */
  readonly version: string;
  readonly settingsFor: SettingsFor<SandboxSettings>;
  /** Where the two snapshots are kept, as encrypted as they come. */
  readonly folder: string;
  readonly now: () => Date;
}
