import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { Failure, sentence } from '../../base/failure.ts';
import { OWN_AUTH_PATH } from '../../model/backup-login.ts';
import { namesOf } from '../../model/names.ts';
import { DEFAULT_BACKUP_ROLE, givenAuthPath } from '../model/default-logins.ts';
import type { SendToLeader } from '../model/openbao.ts';
import { findBackupLogin } from '../openbao/backup-login.ts';
import { type RestoredBackupLogin, trustThisKubernetes } from '../openbao/token-issuer-change.ts';
import type { RestoreContext } from './context.ts';

/** Failures that a retry may fix. The restore waits for them, and for no others: its data is in place. */
const TRANSIENT: ReadonlySet<string> = new Set(['server-unreachable', 'server-sealed', 'no-leader', 'server-failed']);

/** Lets backups and administrators log in to data that was backed up in another Kubernetes cluster. */
export async function repairLogins(ctx: RestoreContext): Promise<void> {
  const { operator, cluster, names, openbao, signal } = ctx;
  const tokens = await operator.tokenIssuer.read(names.namespace, signal);
  const action = 'Restore';
  try {
    const changed = await openbao.withSession(async (send) => {
      const login = await backupLogin(ctx, send);
      return login === undefined ? [] : trustThisKubernetes(send, tokens, login);
    });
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

/**
 * The login that the restored backup was made with; its key names the cluster. Undefined if it was made with a token:
 * an auth method of the user may then trust any issuer, although it still has a role for backups.
 */
async function backupLogin(
  { cluster, names, spec, restore }: RestoreContext,
  send: SendToLeader,
): Promise<RestoredBackupLogin | undefined> {
  const key = parseObjectKey(restore.status?.key ?? '');
  const { namespace, cluster: name } = key ?? names;
  const role = spec.backup?.jwtAuthRole ?? DEFAULT_BACKUP_ROLE;
  const { mount } = await findBackupLogin(send, { role, authPath: givenAuthPath(cluster) });
  if (mount !== OWN_AUTH_PATH && !isMadeWithRole(spec, key?.kind)) return undefined;
  const { backupAccount: account } = namesOf({ metadata: { ...cluster.metadata, namespace, name } });
  return { mount, role, namespace, account };
}

function isMadeWithRole({ backup }: ClusterSpec, kind: string | undefined): boolean {
  return kind !== 'pre-restore' && (backup === undefined || backup.jwtAuthRole !== undefined);
}
