import type { OpenBaoNode } from '../../openbao/node.ts';

/** The live OpenBao, with the user's token. */
export interface LiveServer {
  readonly node: Pick<OpenBaoNode, 'request' | 'address'>;
  /** Empty where an agent adds its own. */
  readonly token: string;
  /** The user's namespace of OpenBao, with a trailing slash; empty for the root namespace. */
  readonly namespace: string;
  readonly signal: AbortSignal;
}
