import type { Product } from '../../api/product.ts';
import type { OpenBaoNode } from '../../openbao/node.ts';

/** The connection to the live OpenBao. */
export interface LiveNode extends Pick<OpenBaoNode, 'request' | 'address'> {
  /** After an unexpected response: whether an election may be its cause, so that it can still change. */
  mayBeElecting?(): Promise<boolean>;
}

/** The live OpenBao, with the user's token. */
export interface LiveServer {
  readonly node: LiveNode;
  /** Empty where an agent adds its own. */
  readonly token: string;
  /** The user's namespace of OpenBao, with a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  /** Undefined if the server does not show it. */
  readonly product?: Product | undefined;
  /** For the plugin: the OpenBaoCluster of the server. */
  readonly cluster?: { readonly name: string; readonly isExternal: boolean } | undefined;
  readonly signal: AbortSignal;
}

/** A secrets engine, an auth method, or `sys/`. */
export interface Place {
  /** With a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  /** Its API path in that namespace, such as `transit/` or `auth/approle/`. */
  readonly mount: string;
}
