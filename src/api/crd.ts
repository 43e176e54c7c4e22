import * as z from 'zod';
import { GROUP } from './cluster/resource.ts';
import { withoutRepeats } from './crd-repeats.ts';

/** A column of `kubectl get`. */
export interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'boolean' | 'date';
  readonly jsonPath: string;
  readonly description?: string;
  /** 1: only with `-o wide`. */
  readonly priority?: number;
}

/** The definition of a custom resource. */
export interface KindDefinition {
  readonly kind: string;
  readonly plural: string;
  readonly shortNames: readonly string[];
  readonly description: string;
  readonly spec: z.ZodType;
  readonly status: z.ZodType;
  readonly columns: readonly Column[];
  /** Whether `kubectl scale` sets `spec.replicas`. Autoscalers cannot, since the scale subresource has no selector. */
  readonly scales?: boolean;
  /** Rules about the whole object, its name included. */
  readonly rules?: readonly { readonly rule: string; readonly message: string }[];
}

type Json = Record<string, unknown>;

const SCALE = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' } as const;

/**
 * The CustomResourceDefinition of a kind.
 * @param options `isBrief` describes the fields of repeated objects only once, since the size of a CRD is limited
 */
export function crdOf(definition: KindDefinition, { isBrief = false } = {}): Json {
  const { kind, plural, shortNames, description, columns, rules, scales = false } = definition;
  const schemaOf = (path: string, schema: z.ZodType): Json =>
    isBrief ? withoutRepeats(structural(schema), path) : structural(schema);
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: 'Namespaced',
      names: { kind, plural, singular: kind.toLowerCase(), shortNames, categories: ['openbao'] },
      versions: [
        {
          name: 'v1alpha1',
          served: true,
          storage: true,
          subresources: { status: {}, ...(scales && { scale: SCALE }) },
          additionalPrinterColumns: columns,
          schema: {
            openAPIV3Schema: {
              type: 'object',
              description,
              properties: {
                apiVersion: { type: 'string' },
                kind: { type: 'string' },
                // The maximum name length, from which the API server estimates the cost of rules.
                metadata: { type: 'object', properties: { name: { type: 'string', maxLength: 253 } } },
                spec: schemaOf('spec', definition.spec),
                status: schemaOf('status', definition.status),
              },
              ...(rules === undefined ? {} : { 'x-kubernetes-validations': rules }),
            },
          },
        },
      ],
    },
  };
}

/** Converts a schema to the structural form that CRDs require. */
function structural(schema: z.ZodType): Json {
  const json = z.toJSONSchema(schema, { target: 'openapi-3.0', io: 'input' }) as Json;
  return fit(json, { inList: false });
}

/**
 * Removes what a structural schema must not have: `additionalProperties` next to declared or preserved fields, formats
 * and keywords unknown to the API server, and defaults inside list items, which GitOps tools would report as permanent
 * drift.
 */
function fit(schema: Json, { inList }: { readonly inList: boolean }): Json {
  const { type, description, additionalProperties, default: standard, ...others } = schema;
  const { properties, items, format, ...rest } = others;
  const preserves = schema['x-kubernetes-preserve-unknown-fields'] === true;
  const fields = Object.entries((properties ?? {}) as Record<string, Json>);
  const fitting: Json = {
    type,
    description,
    default: inList ? undefined : standard,
    ...rest,
    readOnly: undefined,
    format: format === 'date-time' ? format : undefined,
    additionalProperties: preserves || fields.length > 0 ? undefined : additionalProperties,
    items: items === undefined ? undefined : fit(items as Json, { inList: true }),
    properties: properties && Object.fromEntries(fields.map(([name, field]) => [name, fit(field, { inList })])),
  };
  return Object.fromEntries(Object.entries(fitting).filter(([, value]) => !isImplicitBound(value)));
}

/** Whether a bound is missing, or is one of JavaScript's safe-integer bounds, which Zod adds to every integer. */
function isImplicitBound(value: unknown): boolean {
  return value === undefined || (typeof value === 'number' && Math.abs(value) === Number.MAX_SAFE_INTEGER);
}
