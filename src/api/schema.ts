import * as z from 'zod';
import { Failure } from '../base/failure.ts';

/** One rule in the Common Expression Language, which the API server checks before it stores an object. */
export interface CelRule {
  readonly rule: string;
  /** What is wrong, what is allowed, and the fix. */
  readonly message: string;
  /** Words the message with the value. If it cannot be evaluated, the server shows `message`. */
  readonly messageExpression?: string;
  /** The field that the message refers to, if not the one with the rule: `.azure.storageAccount`. */
  readonly fieldPath?: string;
}

/** Adds rules to a schema; they become `x-kubernetes-validations` of the CRD. */
export function withRules<T extends z.ZodType>(schema: T, ...rules: CelRule[]): T {
  const meta = schema.meta();
  const before = (meta?.['x-kubernetes-validations'] ?? []) as CelRule[];
  return schema.meta({ ...meta, 'x-kubernetes-validations': [...before, ...rules] });
}

/** An object whose fields belong to Kubernetes or OpenBao and are checked there. */
export function foreign(description: string): z.ZodOptional<z.ZodRecord<z.ZodString, z.ZodUnknown>> {
  return z
    .record(z.string(), z.unknown())
    .optional()
    .meta({ description: description, 'x-kubernetes-preserve-unknown-fields': true });
}

/**
 * A name that code decides by. Any string is valid, since an earlier release may have stored it, but the compiler
 * allows only `Known` in assignments and comparisons.
 */
export function knownName<Known extends string>(): z.ZodType<Known> {
  return z.string() as z.ZodType as z.ZodType<Known>;
}

/** An amount as Kubernetes writes it: 500m, 1.5Gi. */
const AMOUNT = /^[0-9]+(\.[0-9]+)?([numkMGTPE]|[KMGTPE]i|[eE][0-9]+)?$/;

/** Quantities by resource name, as in a quota. */
export function amounts(description: string): z.ZodOptional<z.ZodRecord<z.ZodString, z.ZodString>> {
  return z.record(z.string(), z.string().regex(AMOUNT)).optional().describe(description);
}

/**
 * Requests and limits of a container. Validated here, since Kubernetes reports an invalid quantity like an internal
 * error.
 */
export function resources(description: string): ReturnType<typeof foreign> {
  const listed = {
    type: 'object',
    // Untyped, since both 0.5 and "500m" are valid. The pattern applies only to strings.
    additionalProperties: {
      pattern: AMOUNT.source,
      'x-kubernetes-preserve-unknown-fields': true,
    },
  };
  const claims = { type: 'array', items: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const properties = { requests: listed, limits: listed, claims };
  return z.record(z.string(), z.unknown()).optional().meta({ description, properties });
}

/** Labels, annotations and the like. */
export function textMap(description: string): z.ZodOptional<z.ZodRecord<z.ZodString, z.ZodString>> {
  return z.record(z.string(), z.string()).optional().describe(description);
}

/** A non-empty string. */
export function nonEmptyText(description: string): z.ZodString {
  return z.string().min(1, 'must not be empty').describe(description);
}

/**
 * A string that matches a pattern valid in both JavaScript and RE2. It is a rule, since for a `pattern` the API server
 * would show the expression instead of `message`.
 */
export function shaped(form: RegExp, message: string, limit = 100): z.ZodString {
  const schema = z
    .string()
    .max(limit)
    .refine((text) => form.test(text), message);
  return withRules(schema, { rule: `self.matches(r"${form.source}")`, message });
}

/** A duration as the executor's flags take it: Go's form, with days and weeks. */
export function duration(description: string): z.ZodString {
  return shaped(
    /^([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h|d|w))+$/,
    'is not a duration: write it like 168h, 7d, 1h30m or 45s. There is no unit for months or years',
  ).describe(description);
}

/** A duration that OpenBao or a CEL rule reads. They know no days. */
export function goDuration(description: string): z.ZodString {
  return shaped(
    /^([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+$/,
    'is not a duration: write it like 168h, 1h30m or 45s',
  ).describe(description);
}

/**
 * A reference to a Secret in the same namespace. `namespace` is declared only to reject it: an unknown field would be
 * dropped silently, and the wrong Secret read.
 */
export function secretRef(
  description: string,
): z.ZodObject<{ name: z.ZodString; namespace: z.ZodOptional<z.ZodString> }> {
  const schema = z.object({
    name: nonEmptyText('Name of the Secret.'),
    namespace: z.string().optional().describe('Must not be set.'),
  });
  return withRules(schema.describe(description), {
    rule: '!has(self.__namespace__)',
    message: 'the Secret must be in the same namespace as this resource: leave namespace out',
  });
}

/**
 * The `spec` of a stored object with all defaults.
 * @throws {Failure} `config`, naming the first wrong field
 */
export function parseSpec<T>(schema: z.ZodType<T>, spec: unknown): T {
  const result = schema.safeParse(spec ?? {});
  if (result.success) return result.data;
  const issue = result.error.issues[0];
  throw new Failure('config', `spec.${issue?.path.join('.') ?? ''}: ${issue?.message ?? 'is not valid'}`);
}
