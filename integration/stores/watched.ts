import type { TargetInput } from '../../src/api/target.ts';
import { FaultProxy } from '../faults/proxy.ts';
import type { StoreServer } from '../servers/store-server.ts';

/** A new bucket behind a proxy. */
export interface Watched extends AsyncDisposable {
  readonly proxy: FaultProxy;
  /** Leads through the proxy, with parts of 5 MiB. */
  readonly target: TargetInput;
}

/** Makes a bucket behind a proxy that records its requests. */
export async function watched(server: StoreServer): Promise<Watched> {
  const proxy = await FaultProxy.start(server.address);
  const target = server.target(await server.newBucket(), { endpoint: proxy.address, partSize: 5 * 2 ** 20 });
  return { proxy, target, [Symbol.asyncDispose]: () => proxy[Symbol.asyncDispose]() };
}
