import { Failure } from './failure.ts';

/**
 * Refuses a path of OpenBao that a URL cannot carry unchanged. Escaping does not help with `.` and `..`: URL parsers resolve them
 * anyway, so the request would reach another path than the one that was checked.
 * @throws {Failure} `config`
 */
export function requirePlainPath(path: string): void {
  if (path.split('/').some((segment) => segment === '.' || segment === '..')) {
    throw new Failure('config', `${path}: a path of OpenBao must not have the segment . or ..`, {
      hint: 'Write the full path without them.',
    });
  }
}
