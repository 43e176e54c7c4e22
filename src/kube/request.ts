import { Failure } from '../base/failure.ts';
import { keyOf, type Kind, type KubeObject, type Ref } from './object.ts';

/** How each verb is sent. `once`: not idempotent, so it is retried only if it was certainly not applied. */
const VERBS = {
  get: { method: 'GET' },
  list: { method: 'GET' },
  watch: { method: 'GET' },
  create: { method: 'POST', type: 'application/json', once: true },
  replace: { method: 'PUT', type: 'application/json', once: true },
  apply: { method: 'PATCH', type: 'application/apply-patch+yaml' },
  patch: { method: 'PATCH', type: 'application/merge-patch+json' },
  delete: { method: 'DELETE', type: 'application/json' },
} as const satisfies Record<string, { method: string; type?: string; once?: true }>;

export type Verb = keyof typeof VERBS;

/** A request to the API server. */
export interface ApiRequest {
  readonly verb: Verb;
  /** For messages: `Secret bao/keys`. */
  readonly about: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: unknown;
}

/** Method, content type and whether it must not be repeated blindly. */
export function httpMethodOf(verb: Verb): {
  readonly method: string;
  readonly type?: string;
  readonly once?: true;
} {
  return VERBS[verb];
}

/**
 * A request about one object, or about all objects of a kind when `ref` has no name.
 * @throws {Failure} `internal` for one object of a namespaced kind without its namespace
 */
export function requestFor(
  verb: Verb,
  kind: Kind<KubeObject>,
  ref: Partial<Ref>,
  subresource?: 'status' | 'token' | 'scale',
): ApiRequest {
  const { namespace, name } = ref;
  const about = name === undefined ? kind.kind : `${kind.kind} ${keyOf({ namespace, name })}`;
  if (kind.namespaced && name !== undefined && namespace === undefined) {
    throw new Failure('internal', `${verb} ${about}: its namespace is missing`);
  }
  const path = [
    kind.apiVersion.includes('/') ? 'apis' : 'api',
    ...kind.apiVersion.split('/'),
    ...(kind.namespaced && namespace !== undefined ? ['namespaces', namespace] : []),
    kind.plural,
    verb === 'create' && subresource === undefined ? undefined : name,
    subresource,
  ];
  const parts = path.filter((part) => part !== undefined).map(encodeURIComponent);
  return { verb, about, path: `/${parts.join('/')}` };
}
