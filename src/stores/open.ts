import { targetSchema, type Provider, type Target } from '../api/target.ts';
import { Failure } from '../base/failure.ts';
import { Transport } from './common/transport.ts';
import type { ObjectStore, StoreAccess } from './store.ts';

/** An option of the target that only some providers support. */
interface LimitedOption {
  readonly field: string;
  readonly providers: readonly Provider[];
  /** Whether the target sets it to anything but the default. */
  readonly isSet: (target: Target) => boolean;
  /** What to do instead with another provider. */
  readonly instead?: Partial<Record<Provider, string>>;
}

const DEFAULT_REGION = targetSchema.shape.region.parse(undefined);
const DEFAULT_CHECKSUM = targetSchema.shape.checksum.parse(undefined);

const LIMITED_OPTIONS: readonly LimitedOption[] = [
  {
    field: 'endpoint',
    providers: ['s3', 'gcs', 'azure'],
    isSet: ({ endpoint }) => endpoint !== undefined,
  },
  { field: 'region', providers: ['s3'], isSet: ({ region }) => region !== DEFAULT_REGION },
  { field: 'usePathStyle', providers: ['s3'], isSet: ({ usePathStyle }) => usePathStyle },
  { field: 'roleArn', providers: ['s3'], isSet: ({ roleArn }) => roleArn !== undefined },
  { field: 'assumeRole', providers: ['s3'], isSet: ({ assumeRole }) => assumeRole !== undefined },
  {
    field: 'serverSideEncryption',
    providers: ['s3'],
    isSet: ({ serverSideEncryption }) => serverSideEncryption !== undefined,
  },
  {
    field: 'kmsKey',
    providers: ['s3', 'gcs'],
    isSet: ({ kmsKey }) => kmsKey !== undefined,
    instead: { azure: 'Set target.azure.encryptionScope to a scope with that key.' },
  },
  {
    field: 'storageClass',
    providers: ['s3', 'gcs', 'azure'],
    isSet: ({ storageClass }) => storageClass !== undefined,
  },
  { field: 'tags', providers: ['s3', 'azure'], isSet: ({ tags }) => tags !== undefined },
  {
    field: 'requesterPays',
    providers: ['s3'],
    isSet: ({ requesterPays }) => requesterPays,
    instead: { gcs: 'Set target.gcs.project to the project that pays.' },
  },
  { field: 'checksum', providers: ['s3'], isSet: ({ checksum }) => checksum !== DEFAULT_CHECKSUM },
  { field: 'proxy', providers: ['s3', 'gcs', 'azure'], isSet: ({ proxy }) => proxy !== undefined },
  { field: 'gcs.project', providers: ['gcs'], isSet: ({ gcs }) => gcs.project !== undefined },
  {
    field: 'gcs.impersonateServiceAccount',
    providers: ['gcs'],
    isSet: ({ gcs }) => gcs.impersonateServiceAccount !== undefined,
  },
  {
    field: 'azure.storageAccount',
    providers: ['azure'],
    isSet: ({ azure }) => azure.storageAccount !== undefined,
  },
  { field: 'azure.container', providers: ['azure'], isSet: ({ azure }) => azure.container !== undefined },
  {
    field: 'azure.encryptionScope',
    providers: ['azure'],
    isSet: ({ azure }) => azure.encryptionScope !== undefined,
  },
];

/**
 * Opens the store that a target names. Nothing is sent to the store yet, and only the SDK in use is loaded.
 *
 * The proxy and the `caCert` apply to this store and its login only.
 * @throws {Failure} `config` for an option that the provider does not support, and for credentials that do not fit it
 */
export async function openStore(target: Target, access: StoreAccess): Promise<ObjectStore> {
  refuseUnsupported(target);
  if (target.provider === 'file') return new (await import('./file/store.ts')).FileStore(target, access);
  const context = { ...access, transport: new Transport(target, access) };
  switch (target.provider) {
    case 's3':
      return new (await import('./s3/store.ts')).S3Store(target, context);
    case 'gcs':
      return new (await import('./gcs/store.ts')).GcsStore(target, context);
    case 'azure':
      return new (await import('./azure/store.ts')).AzureStore(target, context);
  }
}

function refuseUnsupported(target: Target): void {
  const { provider } = target;
  const unsupported = LIMITED_OPTIONS.find(
    (option) => !option.providers.includes(provider) && option.isSet(target),
  );
  if (unsupported === undefined) return;
  throw new Failure('config', `target.${unsupported.field}: has no effect with provider ${provider}`, {
    hint:
      unsupported.instead?.[provider] ??
      `Remove it, or set target.provider to ${unsupported.providers.join(' or ')}.`,
  });
}
