import type { Target } from '../api/target.ts';
import { unsupportedIn } from '../api/target-rules.ts';
import { Failure } from '../base/failure.ts';
import { field, words } from '../base/words.ts';
import { StoreTransport } from './common/transport.ts';
import type { ObjectStore, StoreAccess } from './store.ts';

/**
 * Opens the store that a target names. Nothing is sent to the store yet, and only the SDK in use is loaded.
 *
 * The proxy and the `caCert` apply to this store and its login only.
 * @throws {Failure} `config` for an option that the provider does not support, and for credentials that do not fit it
 */
export async function openStore(target: Target, access: StoreAccess): Promise<ObjectStore> {
  const store = await openLive(target, access);
  if (access.asOf === undefined) return store;
  return new (await import('./as-of-store.ts')).AsOfStore(store, access.asOf);
}

async function openLive(target: Target, access: StoreAccess): Promise<ObjectStore> {
  const unsupported = unsupportedIn(target);
  if (unsupported) {
    const { field: path, description, hint } = unsupported;
    throw new Failure('config', words`${field(`target.${path}`)}: ${description}`, { hint });
  }
  if (target.provider === 'file') return new (await import('./file/store.ts')).FileStore(target, access);
  const context = { ...access, transport: new StoreTransport(target, access) };
  switch (target.provider) {
    case 's3':
      return new (await import('./s3/store.ts')).S3Store(target, context);
    case 'gcs':
      return new (await import('./gcs/store.ts')).GcsStore(target, context);
    case 'azure':
      return new (await import('./azure/store.ts')).AzureStore(target, context);
  }
}
