/**
 * Who a server refuses after too many failed logins. Clients retry while their login is lost, and the leader keeps the
 * lockouts in memory, so they outlast every repair.
 */
import * as z from 'zod';
import { asFailure } from '../base/failure.ts';
import type { OpenBaoNode } from './node.ts';

/** The path that lists them, in a namespace and all below it. */
export const LOCKED_USERS_PATH = 'sys/locked-users';
/** The types of the auth methods that lock users out. */
export const LOCKING_TYPES: readonly string[] = ['approle', 'userpass', 'ldap'];

/** One that is locked out. */
export interface LockedUser {
  /** With its final slash; empty for the root namespace. */
  readonly namespace: string;
  /** The accessor of the auth method. */
  readonly accessor: string;
  /** With AppRole, that is the role ID. */
  readonly username: string;
}

const listOf = <T extends z.ZodType>(item: T) =>
  z
    .array(item)
    .nullish()
    .transform((items) => items ?? []);
const methodSchema = z.object({ mount_accessor: z.string(), alias_identifiers: listOf(z.string()) });
const namespaceSchema = z.object({ namespace_path: z.string(), mount_accessors: listOf(methodSchema) });
const responseSchema = z.object({ data: z.object({ by_namespace: listOf(namespaceSchema) }) }).optional();

/** Reads who is locked out; undefined if that cannot be read, as without the permission. */
export async function readLockedUsers(
  node: Pick<OpenBaoNode, 'request'>,
  {
    token,
    signal,
    namespace = '',
  }: { readonly token: string; readonly signal: AbortSignal; readonly namespace?: string },
): Promise<LockedUser[] | undefined> {
  try {
    const response = responseSchema.parse(await node.request('GET', namespace + LOCKED_USERS_PATH, { token, signal }));
    return (response?.data.by_namespace ?? []).flatMap(({ namespace_path: path, mount_accessors: methods }) =>
      methods.flatMap(({ mount_accessor: accessor, alias_identifiers: names }) =>
        names.map((username) => ({ namespace: path, accessor, username })),
      ),
    );
  } catch (error) {
    signal.throwIfAborted();
    // Vault before 1.13 locks nobody out.
    return asFailure(error).httpStatus === 404 ? [] : undefined;
  }
}
