/** The parts of a backup that a sandbox has loaded, and that do not work there. */
import * as z from 'zod';
import { knownName } from './schema.ts';

/** What a rehearsal asks for. Each is the noun that people read. */
export type PartKind =
  | 'namespace'
  | 'secrets engine'
  | 'auth method'
  | 'policy'
  | 'password policy'
  | 'catalog'
  | 'database connection'
  | 'audit device'
  | 'group'
  | 'backup of keys';

/** A part that does not work, in a report. */
export const partFaultSchema = z.object({
  kind: knownName<PartKind>(),
  /** Its path or name, after that of its namespace. */
  name: z.string(),
  problem: z.string(),
});

/** See {@link partFaultSchema}. */
export type PartFault = Readonly<z.output<typeof partFaultSchema>>;

/** A fault for people. */
export function describePartFault({ kind, name, problem }: PartFault): string {
  return `${kind} ${name}: ${problem}`;
}
