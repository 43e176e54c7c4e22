import type { HttpRequest, HttpResponse } from '../../../src/kube/http.ts';
import { host } from './host.ts';

/** Takes the place of the connections to the API server. */
export class HttpClient {
  /** Sends one request. */
  send(request: HttpRequest): Promise<HttpResponse> {
    const { process, outside } = host();
    return process.request(() => {
      request.signal?.throwIfAborted();
      return outside.kubernetes(process, request);
    });
  }

  /** Does nothing: there is no connection to close. */
  close(): void {
    // Watches end with their process.
  }
}
