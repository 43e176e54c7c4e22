import { messageOf } from '../../../src/base/failure.ts';
import { retry } from '../../../src/base/time.ts';
import type { HttpResponse } from '../../servers/http.ts';
import { OpenBaoClient } from '../../servers/openbao-client.ts';

/** An OpenBao that is reached through forwarded ports. */
export class ForwardedOpenBao extends OpenBaoClient {
  /** Retries while a member restarts. All requests here are idempotent. */
  override sendToLeader(...request: Parameters<OpenBaoClient['sendToLeader']>): Promise<HttpResponse> {
    const breaks = /ECONNRESET|hang up|before secure TLS connection/;
    return retry(() => super.sendToLeader(...request), {
      attempts: 5,
      firstDelay: 500,
      shouldRetry: (error) => breaks.test(messageOf(error)),
    });
  }
}
