/** Which fields of a target go together: as CEL rules for the API server, and as checks for the executor. */
import { field, type Words, words } from '../base/words.ts';
import type { CelRule } from './schema.ts';
import { controlCharacterIn, plainName } from './setting-parsers.ts';
import type { Target } from './target.ts';
import { CLOUD_PROVIDERS, type Provider, TARGET_ROWS, type TargetRow, valueAt } from './target-fields.ts';

/** A field that is wrong, why, and what to write instead. */
export interface TargetProblem {
  readonly field: string;
  readonly description: string;
  readonly hint?: Words;
}

/** The first field that is missing for the provider, or that contradicts another one. */
export function conflictIn(target: Target): TargetProblem | undefined {
  for (const { path, providers, required, excludes } of TARGET_ROWS) {
    const isSet = valueAt(target, path) !== undefined;
    if (!isSet && required && providers?.includes(target.provider)) {
      return { field: path, description: `is required for provider ${target.provider}` };
    }
    if (isSet && isExcludedIn(target, excludes)) return { field: path, description: excludes.message };
  }
  return undefined;
}

function isExcludedIn(target: Target, excludes: TargetRow['excludes']): excludes is NonNullable<TargetRow['excludes']> {
  return excludes !== undefined && valueAt(target, excludes.path) === excludes.value;
}

/** The first field that names the place of backups with a control character. A restore cannot use such backups. */
export function controlCharacterProblem(target: object): TargetProblem | undefined {
  for (const { path, parse } of TARGET_ROWS) {
    const value = valueAt(target, path);
    const description = parse === plainName && typeof value === 'string' && controlCharacterIn(value);
    if (description) return { field: path, description };
  }
  return undefined;
}

/** The first field that is set although the provider does not support it. */
export function unsupportedIn(target: Target): Required<TargetProblem> | undefined {
  const { provider } = target;
  const row = TARGET_ROWS.find(
    (each) => each.providers?.includes(provider) === false && valueAt(target, each.path) !== each.default,
  );
  if (row === undefined) return undefined;
  const instead = row.instead?.[provider];
  return {
    field: subjectOf(row),
    description: `has no effect with provider ${provider}`,
    hint: instead
      ? words`Set ${field(`target.${instead.path}`)} to ${instead.to}.`
      : words`Remove it, or set ${field('target.provider')} to ${row.providers?.join(' or ') ?? ''}.`,
  };
}

/** The CEL rules for a target with these fields. */
export function targetRules(rows = TARGET_ROWS): CelRule[] {
  const rules = rows.flatMap((row) => [...requiredRules(row), ...providerRules(row), ...exclusionRules(row)]);
  // The fields of an optional group have the same rule.
  return [...new Map(rules.map((each) => [each.rule, each])).values()];
}

/** Rewrites a rule for a target whose defaults are not filled in. */
export function withoutDefaults({ rule, ...rest }: CelRule): CelRule {
  const guarded = rule.replace(/has\((self\.\w+)\.\w+\)/g, '(has($1) && $&)');
  const filled = guarded.replace(/self\.(\w+)(?= [!=]= )/g, (access, path: string) => {
    const standard = TARGET_ROWS.find((row) => row.path === path)?.default;
    return standard === undefined ? access : `(has(${access}) ? ${access} : ${JSON.stringify(standard)})`;
  });
  return { rule: filled, ...rest };
}

/**
 * The path that rules and messages name. `assumeRole` has no default, so CEL cannot look into it; it counts as a whole.
 */
function subjectOf({ path }: TargetRow): string {
  return path.replace(/^(assumeRole)\..*/, '$1');
}

function requiredRules({ path, providers = [], required }: TargetRow): CelRule[] {
  return (required ? providers : []).map((provider) => ({
    rule: `self.provider != '${provider}' || has(self.${path})`,
    message: `${path} is required for provider ${provider}`,
    fieldPath: `.${path}`,
  }));
}

function providerRules(row: TargetRow): CelRule[] {
  const { providers = CLOUD_PROVIDERS, withoutCelRule } = row;
  const supported: readonly Provider[] = providers;
  const [other, ...others] = CLOUD_PROVIDERS.filter((provider) => !supported.includes(provider));
  if (other === undefined || withoutCelRule) return [];
  const path = subjectOf(row);
  // The API server fills in defaults before it checks rules.
  const isUnset = row.default === undefined ? `!has(self.${path})` : `self.${path} == ${JSON.stringify(row.default)}`;
  const names = providers.join(' or ');
  const instead = others.length === 0 ? row.instead?.[other] : undefined;
  return [
    {
      rule: [...providers.map((provider) => `self.provider == '${provider}'`), isUnset].join(' || '),
      message: instead
        ? `${path} is not for provider ${other}: set ${instead.path} to ${instead.to}`
        : `${path} is only for provider ${names}: set provider to ${names}, or leave it out`,
      fieldPath: `.${path}`,
    },
  ];
}

function exclusionRules({ path, excludes }: TargetRow): CelRule[] {
  if (excludes === undefined) return [];
  const other = `self.${excludes.path}`;
  const rule = `!has(self.${path}) || !has(${other}) || ${other} != '${excludes.value}'`;
  return [{ rule, message: excludes.message, fieldPath: `.${path}` }];
}
