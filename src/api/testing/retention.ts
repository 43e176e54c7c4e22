import { OWN_VERSION, seriesOf } from '../same-version.ts';

/** The variable in which the operator passes these limits. */
export function limitsVariable(limits: object): Record<string, string> {
  return { BACKUP_OPERATOR_RETENTION: JSON.stringify({ [seriesOf(OWN_VERSION)]: limits }) };
}
