import type { Fields } from '../../../simulation/openbao/messages.ts';
import type { RawResponse } from '../../openbao/forwarded.ts';
import { OpenBaoNode } from '../../openbao/node.ts';
import type { CannedResponse } from '../../openbao/testing/replay-server.ts';

/** A request as the client sends it. */
export interface SentRequest {
  /** The first part of the host name. */
  readonly server: string;
  readonly method: string;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly token: string | undefined;
  readonly body: Fields;
}

/** The real client, whose requests go to a function instead of the network. */
export class DirectNode extends OpenBaoNode {
  readonly #server: string;
  readonly #respond: (request: SentRequest) => CannedResponse | Error;

  /** @param respond returns an error for a fault of the network */
  constructor(address: string, respond: (request: SentRequest) => CannedResponse | Error) {
    super({ timeout: 5_000 }, address);
    this.#server = new URL(address).hostname.split('.')[0] ?? '';
    this.#respond = respond;
  }

  protected override send(
    { method, path, query = {}, headers }: Parameters<OpenBaoNode['begin']>[0],
    content: Buffer | undefined,
  ): Promise<RawResponse> {
    const token = headers['x-vault-token'] as string | undefined;
    const fields = JSON.parse(content?.toString() ?? '{}') as Fields;
    const response = this.#respond({ server: this.#server, method, path, query, token, body: fields });
    if (response instanceof Error) return Promise.reject(this.connectionFailure(response));
    const { status = 200, body = '' } = response;
    return Promise.resolve({ status, body: typeof body === 'string' ? body : JSON.stringify(body) });
  }
}
