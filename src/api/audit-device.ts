/**
 * What reports and statuses say about an audit device. Its options may hold credentials, so they have only a digest of
 * those.
 */
import * as z from 'zod';
import { digestOf } from '../base/digest.ts';

/** An audit device in a report or a status. */
export const auditDeviceSchema = z.object({
  path: z.string().describe('Name of the device.'),
  type: z.string().optional().describe('Its type, such as file or socket.'),
  digest: z.string().describe('Digest of its settings.'),
  file: z.string().optional().describe('The file that it writes to.'),
  address: z.string().optional().describe('The socket that it writes to.'),
  variables: z.array(z.string()).optional().describe('Environment variables that it reads.'),
  isFromApi: z
    .boolean()
    .optional()
    .describe('Whether it was enabled through the API. No configuration removes such a device.'),
});

/** See {@link auditDeviceSchema}. Its `path` has no closing slash. */
export type AuditDevice = z.output<typeof auditDeviceSchema>;

/** All that OpenBao stores about an audit device, and refuses to change. */
export interface AuditSettings {
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly local: boolean;
  readonly options: Readonly<Record<string, string>> | null;
  /** The kind of a stored entry. Absent in a configuration. */
  readonly table?: string;
}

/** The {@link AuditSettings.table} of a device that a configuration has added. */
const OF_CONFIGURATION = 'audit-config';

/**
 * What may be shown of an audit device. The result is the same for a configuration and for the data that it has led to.
 */
export function summarizeAuditDevice(settings: AuditSettings): AuditDevice {
  const { path, type, description, local, table = OF_CONFIGURATION } = settings;
  const options = settings.options ?? {};
  return {
    path: printable(path.replace(/\/$/, '')),
    type: printable(type),
    digest: digestOf(JSON.stringify([type, description, String(local), Object.entries(options).toSorted()])),
    ...destinationOf(type, options),
    ...(table !== OF_CONFIGURATION && { isFromApi: true }),
  };
}

function destinationOf(
  type: string,
  { file_path: given, path, address, uri = '', headers = '' }: NonNullable<AuditSettings['options']>,
): Pick<AuditDevice, 'file' | 'address' | 'variables'> {
  const file = given ?? path;
  if (type === 'file' && file !== undefined) return { file: printable(file) };
  if (type === 'socket' && address !== undefined) return { address: printable(address) };
  // OpenBao replaces only whole values: the URI, and the strings in the JSON of the headers.
  const references = type === 'http' ? `"${uri}"${headers}`.matchAll(/"env:\/\/([\w.-]+)"/g) : [];
  const variables = [...new Set(Array.from(references, ([, name = '']) => name))];
  return variables.length === 0 ? {} : { variables };
}

function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, '?');
}

/** A device for people, such as `file/ (/var/log/audit.log)`. */
export function describeAuditDevice({ path, type = 'unknown', file, address }: AuditDevice): string {
  return `${path}/ (${file ?? address ?? type})`;
}
