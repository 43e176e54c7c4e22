import { ConfigMap, type Pod, Secret, ServiceAccount } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import type { ApiServer } from '../api-server.ts';
import { valueAt } from '../json.ts';
import type { TokenSigner } from '../tokens.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Volume = NonNullable<PodSpec['volumes']>[number];
type Source = NonNullable<NonNullable<Volume['projected']>['sources']>[number];

/** The spec of one container. */
export type ContainerSpec = PodSpec['containers'][number];

/** What a pod's volumes and variables are made from. */
export interface InputSources {
  readonly api: ApiServer;
  readonly tokens: TokenSigner;
  /** A Secret as the kubelet knows it. */
  readonly secret: (name: string) => Stored<Secret> | undefined;
}

/** A Secret, ConfigMap or ServiceAccount that a pod needs, and that does not exist. */
export class MissingInput extends Error {}

/**
 * The files of a container, by their paths.
 * @throws {MissingInput}
 */
export function filesOf(sources: InputSources, pod: Stored<Pod>, container: ContainerSpec): Record<string, Buffer> {
  const files = (container.volumeMounts ?? []).flatMap(({ name, mountPath }) => {
    const { secret, configMap, downwardAPI, projected } =
      pod.spec?.volumes?.find((volume) => volume.name === name) ?? {};
    const parts = projected?.sources ?? [
      { secret: secret && { ...secret, name: secret.secretName }, configMap, downwardAPI },
    ];
    const contents = parts.flatMap((part) => contentsOf(sources, pod, part));
    return contents.map(([file, content]) => [`${mountPath}/${file}`, content] as const);
  });
  return Object.fromEntries(files);
}

function contentsOf(sources: InputSources, pod: Stored<Pod>, source: Source): [string, Buffer][] {
  const { api, secret } = sources;
  const { namespace } = pod.metadata;
  if (source.serviceAccountToken) return [tokenFile(sources, pod, source.serviceAccountToken)];
  const fields = source.downwardAPI?.items;
  if (fields) return fields.map(({ path, fieldRef }) => [path, Buffer.from(fieldOf(pod, fieldRef?.fieldPath ?? ''))]);
  const wanted = source.secret ?? source.configMap;
  if (wanted?.name === undefined) return [];
  const object = source.secret ? secret(wanted.name) : api.get(ConfigMap, { namespace, name: wanted.name });
  return entriesOf(object, wanted);
}

function tokenFile(
  { api, tokens }: InputSources,
  { metadata, spec }: Stored<Pod>,
  wanted: NonNullable<Source['serviceAccountToken']>,
): [string, Buffer] {
  const { path, audience = '', expirationSeconds = 3_600 } = wanted;
  const account = { namespace: metadata.namespace, name: spec?.serviceAccountName ?? 'default' };
  if (!api.get(ServiceAccount, account)) throw new MissingInput(`"${account.name}" not found`);
  return [path, Buffer.from(tokens.sign(account, [audience], expirationSeconds))];
}

function entriesOf(
  object: Stored<Secret | ConfigMap> | undefined,
  { name, optional, items }: NonNullable<Source['secret']>,
): [string, Buffer][] {
  const data = object?.data ?? {};
  const names = items ?? Object.keys(data).map((key) => ({ key, path: key }));
  if (optional !== true && (object === undefined || names.some(({ key }) => !(key in data))))
    throw new MissingInput(`"${name ?? ''}" not found`);
  const encoding = object?.kind === Secret.kind ? 'base64' : 'utf8';
  return names.flatMap(({ key, path }) => (data[key] === undefined ? [] : [[path, Buffer.from(data[key], encoding)]]));
}

/**
 * The variables of a container.
 * @throws {MissingInput}
 */
export function variablesOf(
  { secret }: InputSources,
  pod: Stored<Pod>,
  container: ContainerSpec,
): Record<string, string> {
  const env: Record<string, string> = {};
  for (const { name, value = '', valueFrom: { fieldRef, secretKeyRef: ref } = {} } of container.env ?? []) {
    if (ref !== undefined) {
      const entries = entriesOf(secret(ref.name ?? ''), { ...ref, items: [{ key: ref.key, path: name }] });
      for (const [, content] of entries) env[name] = content.toString();
    } else if (fieldRef !== undefined) env[name] = fieldOf(pod, fieldRef.fieldPath);
    else env[name] = value.replaceAll(/\$\((\w+)\)/g, (whole, other: string) => env[other] ?? whole);
  }
  return env;
}

function fieldOf(pod: Stored<Pod>, path: string): string {
  const [fields = '', key] = path.split(/\['|'\]/);
  return (valueAt(pod, [...fields.split('.'), ...(key === undefined ? [] : [key])]) as string | undefined) ?? '';
}
