import * as z from 'zod';
import { Failure } from '../base/failure.ts';

/** One rule in the Common Expression Language, which the API server checks before it stores an object. */
export interface CelRule {
  readonly rule: string;
  /** What is wrong, what is allowed, and the fix. */
  readonly message: string;
  /** The field that the message is about, where it is not the one that has the rule: `.azure.storageAccount`. */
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

/** An amount as Kubernetes writes it: 500m, 1.5Gi. */
const AMOUNT = /^[0-9]+(\.[0-9]+)?([numkMGTPE]|[KMGTPE]i|[eE][0-9]+)?$/;

/** Amounts by name, such as a quota has them. */
export function amounts(description: string): z.ZodOptional<z.ZodRecord<z.ZodString, z.ZodString>> {
  return z.record(z.string(), z.string().regex(AMOUNT)).optional().describe(description);
}

/** Requests and limits of a container. Kubernetes answers a wrong amount with an error that looks like one of its own. */
export function resources(description: string): ReturnType<typeof foreign> {
  const listed = {
    type: 'object',
    // Untyped, since 0.5 is as good as "500m": the pattern is only for texts.
    additionalProperties: {
      pattern: AMOUNT.source,
      'x-kubernetes-preserve-unknown-fields': true,
    },
  };
  return foreign(description).meta({ properties: { requests: listed, limits: listed } });
}

/** Labels, annotations and the like. */
export function textMap(description: string): z.ZodOptional<z.ZodRecord<z.ZodString, z.ZodString>> {
  return z.record(z.string(), z.string()).optional().describe(description);
}

/** Text that, where it is given, is not empty. */
export function nonEmptyText(description: string): z.ZodString {
  return z.string().min(1, 'must not be empty').describe(description);
}

/**
 * Text of a certain form, which both JavaScript and RE2 understand.
 *
 * A rule, not a `pattern`: for that the API server would show the expression in place of `message`.
 */
export function shaped(form: RegExp, message: string, limit = 100): z.ZodString {
  const schema = z
    .string()
    .max(limit)
    .refine((text) => form.test(text), message);
  return withRules(schema, { rule: `self.matches(r"${form.source}")`, message });
}

/** A duration as Go writes it. */
export function duration(description: string): z.ZodString {
  return shaped(
    /^([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+$/,
    'is not a duration: write it like 168h, 1h30m or 45s',
  ).describe(description);
}

/**
 * The name of a Secret beside the resource that refers to it.
 *
 * `namespace` is declared only to be refused: a field that the schema does not know would be dropped in silence, and
 * the Secret of the wrong namespace be read.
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
