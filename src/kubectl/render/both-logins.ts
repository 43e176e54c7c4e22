import { action, commandOf } from '../../advice/actions.ts';
import { isExternal, type OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Stored } from '../../kube/object.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { EXECUTOR_COMMANDS } from '../../printed/executor.ts';

/**
 * The commands that end a restore: they prove the login of an administrator, and that of scheduled backups.
 * @param flags of kubectl that lead to the cluster, already quoted
 */
export function describeLoginProofs(resource: Stored<OpenBaoCluster>, flags: readonly string[]): string {
  const cluster = resource.metadata.name;
  const administrator = isExternal(resource)
    ? [
        '  Log in as an administrator. If no login works, see:',
        `    ${EXECUTOR_COMMANDS.help({ command: 'generate-root' })}`,
      ]
    : [
        '  Log in as an administrator. If that is refused, add --emergency:',
        `    ${commandOf(action('logIn', { cluster }), flags)}`,
      ];
  const backups = [
    '  Once the data is right, back up. That uses the login of scheduled backups:',
    `    ${commandOf(action('backUp', { cluster }), flags)}`,
  ];
  const hasBackups = shownSpecOf(resource).backup !== undefined;
  return [
    'All logins are now those of the backup. Prove that they work:',
    ...administrator,
    ...(hasBackups ? backups : []),
  ].join('\n');
}
