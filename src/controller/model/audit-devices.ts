import { posix } from 'node:path';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { digestOf } from '../../base/digest.ts';
import { isRecord } from '../../base/json.ts';
import { writableMounts } from '../../model/server-pod.ts';

/** An audit device of `spec.configuration`. */
export interface AuditDevice {
  /** Its name in OpenBao, without the closing slash. */
  readonly path: string;
  /** Of all that OpenBao stores about it, and refuses to change. */
  readonly digest: string;
  /** The file that it writes to, if it has one. */
  readonly file: string | undefined;
  /** Whether that file is on a volume that members can write to. */
  readonly isWritable: boolean;
}

type Fields = Readonly<Record<string, unknown>>;

/** The audit devices of a spec. What OpenBao could not read as one is left out. */
export function auditDevicesOf(spec: ClusterSpec): AuditDevice[] {
  const blocks = objectsIn(spec.configuration?.['audit']);
  return blocks.flatMap(devicesIn).map(({ type, path, description = '', local = false, options }) => {
    const settings = entriesIn(options).map(([name, value]) => [name, String(value)] as const);
    const file = type === 'file' ? fileIn(Object.fromEntries(settings)) : undefined;
    return {
      path: String(path).replace(/\/$/, ''),
      digest: digestOf(JSON.stringify([type, description, String(local), settings.toSorted()])),
      file,
      isWritable: file !== undefined && isWritable(spec, file),
    };
  });
}

/** A block has either the fields `type` and `path`, or devices below their type and path. */
function devicesIn(block: Fields): Fields[] {
  if (typeof block['type'] === 'string') return [block];
  return entriesIn(block).flatMap(([type, devices]) =>
    entriesIn(devices).flatMap(([path, device]) =>
      objectsIn(device).map((fields) => ({ type, path, ...fields })),
    ),
  );
}

/** In OpenBao's JSON configuration, a list of objects may stand for an object. */
function objectsIn(value: unknown): Fields[] {
  return [value].flat().filter(isRecord);
}

function entriesIn(value: unknown): [string, unknown][] {
  return objectsIn(value).flatMap((object) => Object.entries(object));
}

function fileIn({ file_path: given, path }: Readonly<Record<string, string>>): string | undefined {
  const file = given ?? path;
  // Devices and pipes of the container, such as /dev/stdout, need no volume.
  return file === undefined || /^(stdout$|discard$|\/dev\/|\/proc\/)/i.test(file) ? undefined : file;
}

/** Whether members can write to a file. */
export function isWritable(spec: ClusterSpec, file: string): boolean {
  const mounts: readonly Fields[] = [...writableMounts(spec), ...(spec.volumeMounts ?? [])];
  const [innermost] = mounts
    .map(({ mountPath, readOnly }) => ({ folder: posix.join('/', String(mountPath), '/'), readOnly }))
    .filter(({ folder }) => posix.join('/', file, '/').startsWith(folder))
    .toSorted((one, other) => other.folder.length - one.folder.length);
  return innermost !== undefined && innermost.readOnly !== true;
}
