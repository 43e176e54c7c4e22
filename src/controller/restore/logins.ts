import { Failure, sentence } from '../../base/failure.ts';
import { namesOf } from '../../model/names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { DEFAULT_BACKUP_ROLE } from '../model/default-logins.ts';
import { trustThisKubernetes, type BackupLogin } from '../openbao/token-issuer-change.ts';
import type { RestoreContext } from './context.ts';

/** Failures that a retry may fix. The restore waits for them, and for no others: its data is in place. */
const TRANSIENT: ReadonlySet<string> = new Set([
  'server-unreachable',
  'server-sealed',
  'no-leader',
  'server-failed',
]);

/** Lets backups and administrators log in to data that was backed up in another Kubernetes cluster. */
export async function repairLogins(ctx: RestoreContext): Promise<void> {
  const { operator, cluster, names, openbao, signal } = ctx;
  const tokens = await operator.tokenIssuer.read(names.namespace, signal);
  const action = 'Restore';
  try {
    const changed = await openbao.withSession((send) => trustThisKubernetes(send, tokens, backupLogin(ctx)));
    for (const mount of changed) {
      const note = `auth/${mount}: now trusts this Kubernetes cluster instead of the one that was backed up`;
      operator.events.record(cluster, { type: 'Normal', reason: 'TokenIssuerUpdated', action, note });
    }
  } catch (error) {
    if (!(error instanceof Failure) || TRANSIENT.has(error.code)) throw error;
    const note = `JWT logins may still trust the Kubernetes cluster that was backed up: ${sentence(error)}`;
    operator.events.record(cluster, { type: 'Warning', reason: 'TokenIssuerKept', action, note });
  }
}

/** The key of the backup names the cluster that made it. */
function backupLogin({ cluster, names, spec, restore }: RestoreContext): BackupLogin {
  const { namespace, cluster: name } = parseObjectKey(restore.status?.key ?? '') ?? names;
  const { authPath = 'jwt', jwtAuthRole: role = DEFAULT_BACKUP_ROLE } = spec.backup ?? {};
  const { backupAccount: account } = namesOf({ metadata: { ...cluster.metadata, namespace, name } });
  return { mount: authPath.replace(/\/$/, ''), role, namespace, account };
}
