import { addAbortSignal, Readable } from 'node:stream';
import type { DeleteOptions } from '../../src/kube/client.ts';
import type { HttpRequest, HttpResponse } from '../../src/kube/http.ts';
import { KubeEvent } from '../../src/kube/kinds.ts';
import type { Kind, KubeObject, Ref } from '../../src/kube/object.ts';
import type { Verb } from '../../src/kube/request.ts';
import { invalid, requireKnownFields } from './admission/admission.ts';
import type { ApiServer, Given } from './api-server.ts';
import { managedFieldsOf } from './field-managers.ts';
import { type Json, merged } from './json.ts';
import { ALL_KINDS, Refusal } from './objects.ts';
import { requireSelectable } from './selectors.ts';
import { ISSUER, type TokenSigner } from './tokens.ts';
import type { Client, Watches } from './watches.ts';

/** The parts of a cluster that requests reach. */
export interface ControlPlane {
  readonly api: ApiServer;
  readonly watches: Watches;
  readonly tokens: TokenSigner;
  /** What the containers of a pod have printed. */
  readonly logOf: (pod: Ref) => string;
}

/** A request in brief. */
export interface Summary {
  readonly verb: Verb;
  /** Empty for a path without objects. */
  readonly kind: string;
  /** Empty for a list and a creation. */
  readonly name: string;
}

/** A request about the objects of one kind. */
interface Call {
  readonly kind: Kind<KubeObject>;
  readonly ref: Ref;
  readonly subresource: string | undefined;
  readonly query: Readonly<Record<string, string | undefined>>;
  readonly body: Json;
}

const PATH = /^\/apis?\/(?:[^/]+\/)?v\d\w*\/(?:namespaces\/([^/]+)\/(?=.))?([^/]+)(?:\/([^/]+))?(?:\/([^/]+))?$/;
/** The JSON text of each object that was served. Most objects are read far more often than they change. */
const TEXTS = new WeakMap<object, { readonly owners: object; readonly text: string }>();
const MIN_TOKEN_SECONDS = 600;
const EVERYTHING = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }];

/** The response of the API server to a request. Everybody may do everything: permissions are not simulated. */
export function respond(plane: ControlPlane, request: HttpRequest, client: Client): HttpResponse {
  return refusing(() => {
    const result = handle(plane, request, client);
    if (!(result instanceof Readable)) return responseWith(200, result);
    return {
      status: 200,
      headers: {},
      body: request.signal ? addAbortSignal(request.signal, result) : result,
    };
  });
}

/** The response of `serve`, or that for the {@link Refusal} that it throws. */
export function refusing(serve: () => HttpResponse): HttpResponse {
  try {
    return serve();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const { code, reason, message, fields } = error;
    const details = fields.length === 0 ? undefined : { causes: fields.map((field) => ({ field })) };
    return responseWith(code, { kind: 'Status', code, reason: reason || undefined, message, details });
  }
}

/** Whether a request changes objects. */
export function isWrite({ method, url }: Pick<HttpRequest, 'method' | 'url'>): boolean {
  return method !== 'GET' && !/\/(token|selfsubject\w*reviews)$/.test(url.pathname);
}

/** What a request asks for. */
export function summaryOf(request: HttpRequest): Summary {
  const { kind, ref } = targetOf(request.url);
  const verbs: Json = {
    GET: ref.name === '' ? 'list' : 'get',
    POST: 'create',
    PUT: 'replace',
    DELETE: 'delete',
  };
  const verb = (verbs[request.method] ?? (isApply(request) ? 'apply' : 'patch')) as Verb;
  return { verb, kind: kind?.kind ?? '', name: ref.name };
}

function targetOf({
  pathname,
}: URL): Pick<Call, 'ref' | 'subresource'> & { readonly kind: Kind<KubeObject> | undefined } {
  const [, namespace, plural, name = '', subresource] = PATH.exec(decodeURIComponent(pathname)) ?? [];
  return { kind: ALL_KINDS.find((one) => one.plural === plural), ref: { namespace, name }, subresource };
}

function isApply({ headers }: HttpRequest): boolean {
  return String(headers['content-type']).includes('apply-patch');
}

function responseWith(status: number, body: unknown): HttpResponse {
  // In object mode the text is not converted to bytes and back.
  const stream = new Readable({ objectMode: true });
  stream.push(typeof body === 'string' ? body : JSON.stringify(body));
  stream.push(null);
  return { status, headers: {}, body: stream };
}

function handle(plane: ControlPlane, request: HttpRequest, client: Client): unknown {
  const { pathname, searchParams } = request.url;
  const { kind, ref, subresource } = targetOf(request.url);
  if (kind === undefined) return readOther(plane, pathname);
  const body = request.body ? (JSON.parse(request.body.toString()) as Json) : {};
  const call = { kind, ref, subresource, query: Object.fromEntries(searchParams), body };
  if (request.method !== 'GET') return write(plane, call, request);
  if (ref.name !== '') return readOne(plane, call);
  return /^\/api\/.*\/events$/.test(pathname) ? readCoreEvents(plane, call) : readAll(plane, call, client);
}

function readOther({ tokens }: ControlPlane, path: string): unknown {
  const responses: Json = {
    '/version': { major: '1', minor: '34', gitVersion: 'v1.34.3' },
    '/.well-known/openid-configuration': { issuer: ISSUER },
    '/openid/v1/jwks': tokens.jwks,
    '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews': { status: { resourceRules: EVERYTHING } },
    '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews': { status: { allowed: true } },
    '/apis/authentication.k8s.io/v1/selfsubjectreviews': { status: { userInfo: { username: 'admin' } } },
  };
  if (path in responses) return responses[path];
  throw new Refusal(404, 'NotFound', 'the server could not find the requested resource');
}

function readAll({ api, watches }: ControlPlane, { kind, ref, query }: Call, client: Client): unknown {
  const selection = { namespace: ref.namespace, labels: query.labelSelector, fields: query.fieldSelector };
  requireSelectable(kind.kind, selection.fields);
  if (query.watch === 'true') return watches.open(kind.kind, selection, Number(query.resourceVersion), client);
  return { metadata: { resourceVersion: String(api.version) }, items: api.list(kind, selection) };
}

/** Lists events as the older API does, which has other names for their fields. */
function readCoreEvents({ api }: ControlPlane, { ref: { namespace }, query }: Call): unknown {
  const items = api.list(KubeEvent, { namespace, labels: query.labelSelector }).map((event) => {
    const { regarding: involvedObject, note: message, deprecatedLastTimestamp: lastTimestamp, ...same } = event;
    return { ...same, involvedObject, message, lastTimestamp };
  });
  return { metadata: { resourceVersion: String(api.version) }, items };
}

function readOne({ api, logOf }: ControlPlane, { kind, ref, subresource }: Call): unknown {
  const object = api.get(kind, ref);
  if (object === undefined) throw new Refusal(404, 'NotFound', `${kind.plural} "${ref.name}" not found`);
  if (subresource === 'log') return logOf(ref);
  const owners = api.ownersOf(object);
  const known = TEXTS.get(object);
  if (known?.owners === owners) return known.text;
  const text = JSON.stringify({
    ...object,
    metadata: { ...object.metadata, managedFields: managedFieldsOf(owners) },
  });
  TEXTS.set(object, { owners, text });
  return text;
}

function write(plane: ControlPlane, call: Call, request: HttpRequest): unknown {
  const { method } = request;
  const { api } = plane;
  const { kind, ref, subresource, query, body } = call;
  if (subresource === 'token') return createToken(plane, call);
  if (query.fieldValidation === 'Strict') requireKnownFields(kind.kind, body);
  const options = {
    manager: query.fieldManager ?? 'unknown',
    subresource: subresource === 'status' ? subresource : undefined,
  } as const;
  const object = merged(body, { metadata: { namespace: ref.namespace } }) as Given;
  if (method === 'POST') return api.create(kind, object, options);
  if (method === 'PUT') return api.replace(kind, object, options);
  if (method === 'DELETE') return api.delete(kind, ref, deleteOptionsIn(body));
  return isApply(request) ? api.apply(kind, object, options) : api.patch(kind, ref, body, options);
}

function deleteOptionsIn({ preconditions, propagationPolicy, gracePeriodSeconds }: Json): DeleteOptions {
  return merged(preconditions ?? {}, { dependents: propagationPolicy, gracePeriodSeconds });
}

function createToken(plane: ControlPlane, call: Call): unknown {
  readOne(plane, call);
  const { audiences = [ISSUER], expirationSeconds } = call.body.spec as {
    audiences?: string[];
    expirationSeconds: number;
  };
  if (expirationSeconds < MIN_TOKEN_SECONDS)
    throw invalid(
      'TokenRequest',
      call.ref.name,
      'spec.expirationSeconds: may not specify a duration less than 10 minutes',
    );
  return {
    spec: { audiences },
    status: { token: plane.tokens.sign(call.ref, audiences, expirationSeconds) },
  };
}
