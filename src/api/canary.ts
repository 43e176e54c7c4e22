/**
 * The canary is a timestamp that the operator writes into each managed OpenBao, and that a rehearsal reads back from a
 * backup. It is stored in an unused field of the operator's own login configuration, because the operator may not write
 * any secret.
 */
export const CANARY_PATH = 'auth/openbao-operator/config';

const PREFIX = 'openbao-operator canary ';

/** The text of the field `issuer` at {@link CANARY_PATH}. */
export function canaryOf(time: Date): string {
  return `${PREFIX}${time.toISOString()}`;
}

/** When a canary was written; undefined if the text is not a canary. */
export function readCanary(text: unknown): Date | undefined {
  if (typeof text !== 'string' || !text.startsWith(PREFIX)) return undefined;
  const time = new Date(text.slice(PREFIX.length));
  return Number.isNaN(time.getTime()) ? undefined : time;
}
