import type { Json } from '../json.ts';
import { type AnyObject, Refusal } from '../objects.ts';
import { initialized, normalized } from './defaults.ts';
import { kindProblems } from './kind-rules.ts';
import { metadataProblems } from './metadata-rules.ts';
import { type Fault, faultsIn, schemaOf } from './schemas.ts';

/**
 * An object as it is stored.
 * @param before undefined for a new one
 * @throws {Refusal} if it is invalid, or changes what is immutable
 */
export function admitted(given: AnyObject, before: AnyObject | undefined): AnyObject {
  const object = normalized(before === undefined ? initialized(given) : given, before);
  const problems = [
    ...metadataProblems(object, before),
    ...kindProblems(object, before),
    ...faultsOf(object.kind, object, before).map(describe),
  ];
  if (problems.length > 0) throw invalid(object.kind, object.metadata.name, problems.join(', '));
  return object;
}

/** The refusal of an invalid object. */
export function invalid(kind: string, name: string, problem: string): Refusal {
  return new Refusal(422, 'Invalid', `${kind} "${name}" is invalid: ${problem}`);
}

/**
 * Checks what is applied to a custom resource.
 * @throws {Refusal} for an unknown field or a wrong type, as a server error
 */
export function requireTypedPatch(kind: string, patch: Json, before: AnyObject | undefined): void {
  const fault = faultsOf(kind, patch, before).find(({ cause }) => cause === 'unknown field' || cause === 'wrong type');
  if (fault !== undefined) throw new Refusal(500, '', `failed to create typed patch object: ${describe(fault)}`);
}

/** `fieldValidation=Strict`, for custom resources. @throws {Refusal} for an unknown field */
export function requireKnownFields(kind: string, object: Json): void {
  const unknown = faultsOf(kind, object, undefined).filter(({ cause }) => cause === 'unknown field');
  const fields = unknown.map(({ path }) => `unknown field "${path}"`).join(', ');
  if (unknown.length > 0) throw new Refusal(400, 'BadRequest', `strict decoding error: ${fields}`);
}

function faultsOf(kind: string, object: Json, before: AnyObject | undefined): Fault[] {
  const schema = schemaOf(kind);
  return schema === undefined ? [] : faultsIn(object, schema, before);
}

function describe({ path, cause }: Fault): string {
  return `${path}: ${cause}`;
}
