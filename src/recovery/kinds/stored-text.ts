import { type MountStorage, UnreadableEntry } from '../../archive/opened-backup.ts';

/** An entry of a mount; empty if it is missing or damaged. */
export async function textOf(storage: MountStorage, key: string): Promise<string> {
  try {
    return (await storage.read(key))?.toString() ?? '';
  } catch (error) {
    if (error instanceof UnreadableEntry) return '';
    throw error;
  }
}
