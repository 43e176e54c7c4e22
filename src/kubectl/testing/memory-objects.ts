import type { KubeClient } from '../../kube/client.ts';
import { KubeFailure } from '../../kube/failure.ts';
import type { Kind, KubeObject, Ref, Stored } from '../../kube/object.ts';

type AnyKind = Kind<KubeObject>;
type Given = { readonly metadata: { readonly name: string } };

/** The objects of one namespace, with the API server's rules for creating, replacing and deleting them. */
export class MemoryObjects {
  /** Writes that succeed from now on; those after them are refused. */
  writesLeft = Infinity;
  readonly #objects = new Map<string, Stored<KubeObject> & { readonly immutable?: boolean }>();
  #uids = 0;

  /** An object as it is now. */
  get<T extends KubeObject>({ kind }: Kind<T>, name: string): Stored<T> | undefined {
    return this.#objects.get(`${kind} ${name}`) as Stored<T> | undefined;
  }

  /** Stores an object, whatever was there. */
  put<T extends Given>({ kind }: AnyKind, object: T): T {
    const metadata = { namespace: 'team', uid: String(this.#uids++), ...object.metadata };
    const stored = { ...object, kind, metadata };
    this.#objects.set(`${kind} ${metadata.name}`, stored as never);
    return stored;
  }

  /** Removes an object. */
  delete({ kind }: AnyKind, name: string): boolean {
    return this.#objects.delete(`${kind} ${name}`);
  }

  /** A client. Its patches change only metadata, and its lists ignore selectors. */
  client(): KubeClient {
    const find = (kind: AnyKind, { name }: Given['metadata']) => this.#objects.get(`${kind.kind} ${name}`);
    return {
      get: (kind: AnyKind, ref: Ref) => Promise.resolve(find(kind, ref)),
      list: ({ kind }: AnyKind) =>
        Promise.resolve([...this.#objects.values()].filter((one) => one.kind === kind)),
      create: (kind: AnyKind, object: Given) =>
        this.#write(find(kind, object.metadata) === undefined, () => this.put(kind, object)),
      replace: (kind: AnyKind, object: Given) =>
        this.#write(find(kind, object.metadata)?.immutable !== true, () => this.put(kind, object)),
      patch: (kind: AnyKind, ref: Ref, { metadata }: { readonly metadata: object }) =>
        this.#write(true, () => this.put(kind, { ...find(kind, ref), metadata: { ...ref, ...metadata } })),
      delete: (kind: AnyKind, ref: Ref, { uid }: { readonly uid: string }) =>
        this.#write(find(kind, ref)?.metadata.uid === uid, () => this.delete(kind, ref.name)),
    } as unknown as KubeClient;
  }

  #write<T>(isAllowed: boolean, change: () => T): Promise<T> {
    this.writesLeft -= 1;
    if (isAllowed && this.writesLeft >= 0) return Promise.resolve(change());
    return Promise.reject(KubeFailure.refused('write', { code: 409 }));
  }
}
