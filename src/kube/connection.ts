import type { OutgoingHttpHeaders } from 'node:http';
import type { RequestOptions } from 'node:https';
import type { HttpRequest, HttpResponse } from './http.ts';

/** Credentials of a request: node:https options with plain headers. */
export type KubeCredentials = Omit<RequestOptions, 'headers'> & { readonly headers?: OutgoingHttpHeaders };

/** How the API server is reached. */
export interface KubeConnection {
  readonly server: URL;
  /** Authorization and TLS options. Called for each request, since tokens, keys and CAs are rotated. */
  credentials(): Promise<KubeCredentials>;
  /** Sends a request by other means than a direct connection. A `Failure` that it throws is not retried. */
  send?(request: HttpRequest): Promise<HttpResponse>;
}
