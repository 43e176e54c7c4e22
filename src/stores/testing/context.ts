import { type StoreContext, StoreTransport } from '../common/transport.ts';
import type { StoreAccess } from '../store.ts';

/** What `openStore` gives to a provider, for a target without a proxy. `timeout` is in milliseconds. */
export function contextFor(credentials: StoreAccess['credentials'] = {}, timeout = 1_000): StoreContext {
  return { credentials, timeout, transport: new StoreTransport({}, { credentials: {}, timeout }) };
}
