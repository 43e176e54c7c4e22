import {
  AccountSASPermissions,
  AccountSASResourceTypes,
  AccountSASServices,
  generateAccountSASQueryParameters,
  StorageSharedKeyCredential,
} from '@azure/storage-blob';
import { ACCOUNT } from '../servers/azurite.ts';
import type { StoreServer } from '../servers/store-server.ts';

/** A shared access signature for an Azurite, with permissions such as `wc` on resource types such as `o`. */
export function signatureFor({ credentials }: StoreServer, permissions: string, resourceTypes: string): string {
  return generateAccountSASQueryParameters(
    {
      expiresOn: new Date(Date.now() + 3_600_000),
      permissions: AccountSASPermissions.parse(permissions),
      services: AccountSASServices.parse('b').toString(),
      resourceTypes: AccountSASResourceTypes.parse(resourceTypes).toString(),
    },
    new StorageSharedKeyCredential(ACCOUNT, credentials['accountKey'] ?? ''),
  ).toString();
}
