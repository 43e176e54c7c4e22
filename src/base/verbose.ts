import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { formatDuration } from './units.ts';

/** A line of `--verbose`. It begins with the seconds since the program started. */
export function debugLine(text: string): string {
  return `debug: [${(performance.now() / 1_000).toFixed(3)} s] ${text}`;
}

/**
 * Logs each HTTP request of this process, with the time until its response began, until it is disposed. Queries and
 * headers are left out, since they have credentials.
 */
export function traceRequests(log: (line: string) => void): Disposable {
  const starts = new WeakMap<ClientRequest, number>();
  const start = (message: unknown): void =>
    void starts.set((message as { readonly request: ClientRequest }).request, performance.now());
  const trace = (message: unknown): void => {
    const { request, response, error } = message as {
      readonly request: ClientRequest;
      readonly response?: IncomingMessage;
      readonly error?: NodeJS.ErrnoException;
    };
    // Through a proxy, the path is a whole URL.
    const path = request.path.replace(/\?.*/, '').replace(/^\w+:\/\/[^/]*/, '');
    const host = String(request.getHeader('host') ?? '');
    const began = starts.get(request);
    const took = began === undefined ? '' : ` after ${formatDuration(performance.now() - began)}`;
    log(`${request.method} ${host}${path}: ${response?.statusCode ?? error?.code ?? 'aborted'}${took}`);
  };
  const channels = Object.entries({
    'http.client.request.created': start,
    'http.client.response.finish': trace,
    'http.client.request.error': trace,
  });
  for (const [name, listener] of channels) subscribe(name, listener);
  return {
    [Symbol.dispose]: () => {
      for (const [name, listener] of channels) unsubscribe(name, listener);
    },
  };
}

/** The kinds of the errors behind an error. Their messages are left out: those of libraries can quote credentials. */
export function causesOf({ cause }: Error): string[] {
  if (!Error.isError(cause)) return [];
  const { code = '' } = cause as NodeJS.ErrnoException;
  return [`caused by ${cause.name} ${code}`.trim(), ...causesOf(cause)];
}
