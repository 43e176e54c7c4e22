import type { Secret } from './kinds.ts';

/**
 * A value of a Secret as text. A blank value counts as missing: it usually comes from a command that printed nothing.
 */
export function textIn({ data }: Pick<Secret, 'data'>, key: string): string | undefined {
  const text = Buffer.from(data?.[key] ?? '', 'base64').toString('utf8');
  return text.trim() === '' ? undefined : text;
}
