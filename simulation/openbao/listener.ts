import type { MemorySocket } from '../machine/socket.ts';
import { type Fields, type Request, type Response, routeOf } from './messages.ts';
import type { OpenBao } from './openbao.ts';
import type { Server } from './server.ts';

/** Milliseconds after which a server that applies a snapshot looks at a waiting request again. */
const BUSY_PAUSE_MS = 500;

/**
 * Serves HTTP/1.1 on a connection in memory, so that the programs use their real clients. Node's server would refuse
 * the method LIST.
 * @param onResponse called before each response is sent
 */
export function serve(
  socket: MemorySocket,
  { openbao, server }: { readonly openbao: OpenBao; readonly server: Server },
  onResponse: (request: Request, response: Response) => void,
): void {
  const handle = (request: Request): void => {
    if (server.isStopped) return void socket.destroy();
    if (server.isRestoring) return void socket.client.after(BUSY_PAUSE_MS, () => handle(request), false);
    const response = openbao.respond(server, request);
    onResponse(request, response);
    if (socket.writable) socket.write(encode(response));
  };
  let received: Buffer = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    const isFirst = received.length === 0;
    received = isFirst ? chunk : Buffer.concat([received, chunk]);
    const start = received.indexOf('\r\n\r\n') + 4;
    const head = received.toString('latin1', 0, start);
    if (received.length < start + Number(headerIn(head, 'content-length') ?? 0)) {
      if (isFirst && headerIn(head, 'expect') !== undefined) socket.write('HTTP/1.1 100 Continue\r\n\r\n');
      return;
    }
    const request = decode(head, received.subarray(start));
    received = Buffer.alloc(0);
    handle(request);
  });
}

function headerIn(head: string, name: string): string | undefined {
  return new RegExp(`^${name}: (.*)$`, 'im').exec(head)?.[1];
}

function decode(head: string, content: Buffer): Request {
  const [, verb = '', target = '', search] = /^(\S+) \/v1\/([^ ?]*)(\S*)/.exec(head) ?? [];
  const query = Object.fromEntries(new URLSearchParams(search));
  const request = { ...routeOf(verb, target, query), query, token: headerIn(head, 'x-vault-token') };
  if (target.startsWith('sys/storage/raft/snapshot')) return { ...request, upload: content };
  return { ...request, body: content.length === 0 ? {} : (JSON.parse(content.toString()) as Fields) };
}

function encode({ status, body, location }: Response): Buffer {
  const isArchive = Buffer.isBuffer(body);
  const content = isArchive ? body : Buffer.from(body === undefined ? '' : JSON.stringify(body));
  const headers = [
    `HTTP/1.1 ${status} -`,
    `content-type: application/${isArchive ? 'gzip' : 'json'}`,
    `content-length: ${content.length}`,
    ...(location === undefined ? [] : [`location: ${location}`]),
  ];
  return Buffer.concat([Buffer.from(`${headers.join('\r\n')}\r\n\r\n`), content]);
}
