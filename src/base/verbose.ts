import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest, IncomingMessage } from 'node:http';

/**
 * Logs each HTTP request of this process until it is disposed. Queries and headers are left out, since they have
 * credentials.
 */
export function traceRequests(log: (line: string) => void): Disposable {
  const trace = (message: unknown): void => {
    const { request, response, error } = message as {
      readonly request: ClientRequest;
      readonly response?: IncomingMessage;
      readonly error?: NodeJS.ErrnoException;
    };
    // Through a proxy, the path is a whole URL.
    const path = request.path.replace(/\?.*/, '').replace(/^\w+:\/\/[^/]*/, '');
    const host = String(request.getHeader('host') ?? '');
    log(`${request.method} ${host}${path}: ${response?.statusCode ?? error?.code ?? 'aborted'}`);
  };
  const channels = ['http.client.response.finish', 'http.client.request.error'];
  for (const name of channels) subscribe(name, trace);
  return {
    [Symbol.dispose]: () => {
      for (const name of channels) unsubscribe(name, trace);
    },
  };
}

/** The kinds of the errors behind an error. Their messages are left out: those of libraries can quote credentials. */
export function causesOf({ cause }: Error): string[] {
  if (!Error.isError(cause)) return [];
  const { code = '' } = cause as NodeJS.ErrnoException;
  return [`caused by ${cause.name} ${code}`.trim(), ...causesOf(cause)];
}
