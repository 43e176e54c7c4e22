import type { KubeConnection } from '../../src/kube/connection.ts';
import type { HttpRequest, HttpResponse } from '../../src/kube/http.ts';

/** A connection for the real client, whose requests go to a function instead of the network. */
export function connectionTo(server: (request: HttpRequest) => HttpResponse): KubeConnection {
  return {
    server: new URL('https://kubernetes.invalid'),
    credentials: () => Promise.resolve({}),
    send: (request) => Promise.resolve(server(request)),
  };
}
