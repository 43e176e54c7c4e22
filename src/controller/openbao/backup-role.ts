import * as z from 'zod';
import type { Finding } from '../../api/condition.ts';
import { subjectOf } from '../../model/backup-login.ts';
import type { SendToLeader } from '../model/openbao.ts';

const names = z.union([z.string().transform((one) => [one]), z.array(z.string())]);
const roleSchema = z.object({
  data: z.object({
    bound_audiences: z.array(z.string()).nullish(),
    bound_subject: z.string().nullish(),
    bound_claims: z.record(z.string(), names.catch([])).nullish(),
    bound_claims_type: z.string().nullish(),
    token_policies: names.nullish(),
  }),
});
/** A role of a JWT auth method. */
export type JwtRole = z.output<typeof roleSchema>['data'];

/** Condition for whether backups can log in to OpenBao. It is one part of what makes them ready. */
export const BACKUP_LOGIN = 'BackupLogin';

/** The condition while nothing is known about the login that backups use now. */
export function loginNotAsked(message = 'the login of backups has not been checked yet'): Finding<'BackupLogin'> {
  return { type: BACKUP_LOGIN, status: 'Unknown', reason: 'NotAsked', message };
}

/** The identity with which backups log in. */
export interface BackupIdentity {
  readonly audience: string;
  readonly namespace: string;
  /** Name of their ServiceAccount. */
  readonly account: string;
}

/** Where backups log in. */
export interface RolePlace {
  /** Path of a JWT auth method, below `auth/`. */
  readonly mount: string;
  readonly role: string;
}

/** Reads a role; undefined if it or its auth method is missing. */
export async function readBackupRole(send: SendToLeader, { mount, role }: RolePlace): Promise<JwtRole | undefined> {
  return roleSchema.safeParse(await send('GET', `auth/${mount}/role/${encodeURIComponent(role)}`)).data?.data;
}

/** Whether the role that backups log in with exists and takes their tokens. */
export function roleFinding(found: JwtRole | undefined, { mount, role }: RolePlace, backups: BackupIdentity): Finding {
  const type = BACKUP_LOGIN;
  if (found === undefined) {
    const message =
      `spec.backup.jwtAuthRole: OpenBao has no role ${role} at auth/${mount}. ` +
      'See "The login of backups" in the manual';
    return { type, status: 'False', reason: 'RoleMissing', message };
  }
  const { audience } = backups;
  const audiences = found.bound_audiences ?? [];
  if (audiences.length > 0 && !audiences.includes(audience)) {
    const message =
      `role ${role} accepts the audience ${audiences.join(', ')}, but backup tokens have ${audience}. ` +
      `Add ${audience} to its ` +
      `bound_audiences, or set OPENBAO_JWT_AUDIENCE on the operator to ${audiences[0] ?? ''}`;
    return { type, status: 'False', reason: 'AudienceMismatch', message };
  }
  const other = otherBinding(found, backups);
  if (other !== undefined) {
    const message =
      `role ${role} is bound to ${other}, but backups log in as ${subjectOf(backups)}. Bind it to that subject. ` +
      'This happens after ' +
      'restoring a cluster with another name or namespace';
    return { type, status: 'False', reason: 'SubjectMismatch', message };
  }
  return {
    type,
    status: 'True',
    reason: 'RoleFits',
    message: `backups can log in as ${role} at auth/${mount}`,
  };
}

/** The other identity that a role is bound to; undefined if backups can log in. */
function otherBinding(role: JwtRole, backups: BackupIdentity): string | undefined {
  const { bound_subject: subject, bound_claims: claims, bound_claims_type: comparison } = role;
  if (subject && subject !== subjectOf(backups)) return subject;
  if (comparison === 'glob') return undefined;
  const ours = { namespace: backups.namespace, 'serviceaccount/name': backups.account };
  return Object.entries(ours)
    .map(([claim, name]) => ({ claim, name, bound: claims?.[`/kubernetes.io/${claim}`] ?? [] }))
    .filter(({ name, bound }) => bound.length > 0 && !bound.includes(name))
    .map(({ claim, bound }) => `${claim} ${bound.join(' or ')}`)
    .at(0);
}
