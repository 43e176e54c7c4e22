/**
 * A stand-in for `systemctl`, made from the units of docs/systemd. It limits a service's user, groups and capabilities,
 * but not its files or system calls.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const FOLDER = join(import.meta.dirname, '../../docs/systemd');

function valuesIn(unit: string, name: string): string[] {
  const text = readFileSync(join(FOLDER, unit), 'utf8').replaceAll('\\\n', '');
  return text.match(new RegExp(`(?<=^${name}=).+`, 'gm')) ?? [];
}

/** The file with the secrets of the services. */
export const [ENVIRONMENT_FILE = ''] = valuesIn('backup-executor.service', 'EnvironmentFile');

/** Runs a service with only its own variables and groups, as its user or, on a machine without that, as root. */
function scriptOf(service: string): string {
  const valueOf = (name: string): string => valuesIn(service, name).join();
  const variables = valuesIn(service, 'EnvironmentFile').map((file) =>
    file.startsWith('-') ? `[ ! -e ${file.slice(1)} ] || . ${file.slice(1)}` : `. ${file}`,
  );
  const groups = ['$user', ...valuesIn(service, 'SupplementaryGroups')].join();
  const capabilities =
    valueOf('CapabilityBoundingSet')
      .toLowerCase()
      .match(/(?<=cap_)\w+/g) ?? [];
  return [
    ...variables,
    `user=$(id -un ${valueOf('User')} 2>/dev/null || echo root)`,
    `[ $user = root ] || limit=--bounding-set=${['-all', ...capabilities].join(',+')}`,
    `cd /; setpriv --no-new-privs $limit --reuid=$user --regid=$user --groups=${groups} ${valueOf('ExecStart')}`,
  ].join('; ');
}

const starts = readdirSync(FOLDER)
  .filter((unit) => unit.endsWith('.service'))
  .map((service) => `'start ${service}') env -i PATH=/usr/local/bin:/usr/bin sh -ac '${scriptOf(service)}' ;;`);

/** The script that stands in for `systemctl`. The output of a service goes to the file `journal`. */
export const SYSTEMCTL = `#!/bin/sh
case "$*" in
  ${starts.join('\n  ')}
  daemon-reload) ;;
  'enable --now '*.timer) cd /etc/systemd/system && ls "$3" "\${3%.timer}.service" ;;
  *) false ;;
esac </dev/null >/var/tmp/journal 2>&1 || exit 1`;
