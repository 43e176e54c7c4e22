import { randomBytes } from 'node:crypto';
import { authority } from '../../../../src/base/testing/certificates.ts';
import { TestNamespace } from '../namespace.ts';
import { AWS_DOMAIN, storeObjects } from './manifests.ts';

/** What suites have to know of the stores that they share. */
export interface SharedStores {
  readonly namespace: string;
  /** The authority of their certificates, as PEM. */
  readonly ca: string;
  readonly azureAccountKey: string;
}

/** The variable that passes the stores to the suites' processes. */
const VARIABLE = 'E2E_STORES';

/**
 * Starts the stores for all suites of this run, in a namespace of their own, and does not wait until they are ready.
 */
export async function startStores(): Promise<void> {
  const space = await TestNamespace.create('stores');
  const ca = await authority();
  const azureAccountKey = randomBytes(64).toString('base64');
  const stores: SharedStores = { namespace: space.name, ca: ca.pem, azureAccountKey };
  const certificate = await ca.issue(`*.${space.name}.svc`, `*.${AWS_DOMAIN}`, '127.0.0.1');
  await space.apply(...storeObjects({ ...stores, certificate }));
  process.env[VARIABLE] = JSON.stringify(stores);
  space.client.close();
}

/** Removes the stores. */
export async function endStores(): Promise<void> {
  const space = await TestNamespace.adopt(sharedStores().namespace);
  await space[Symbol.asyncDispose]();
}

/** The stores of this run. */
export function sharedStores(): SharedStores {
  const text = process.env[VARIABLE];
  if (text === undefined) throw new Error('the stores are started by the global set-up of the tier e2e');
  return JSON.parse(text) as SharedStores;
}
