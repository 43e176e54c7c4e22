import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';

/**
 * Restarts the idle timeout of a socket while the kernel is still delivering what was written to it.
 *
 * Node sees progress only when the kernel accepts more bytes. The kernel buffers megabytes, which take a slow network
 * longer than the timeout to deliver. Without Linux's `/proc` this does nothing.
 * @param timeout the idle timeout in milliseconds
 * @param onDelivered called when the peer has acknowledged bytes. A queue that only grows, as on a dead line, does not
 * count.
 */
export function extendWhileSending(socket: Socket, timeout: number, onDelivered?: () => void): void {
  let queued = 0;
  let written = 0;
  const sample = async (): Promise<void> => {
    if (queued === 0 && socket.bytesWritten === written) return;
    written = socket.bytesWritten;
    const before = queued;
    queued = await unacknowledgedBytes(socket);
    if (queued !== before && socket.timeout) socket.setTimeout(socket.timeout);
    if (queued < before && !socket.destroyed) onDelivered?.();
  };
  const timer = setInterval(() => void sample(), timeout / 4).unref();
  socket.once('close', () => clearInterval(timer));
}

/** Bytes that the peer has not acknowledged yet; 0 if that is unknown. Never rejects. */
async function unacknowledgedBytes({ localPort, remotePort, remoteFamily }: Socket): Promise<number> {
  if (localPort === undefined || remotePort === undefined) return 0;
  const table = await readFile(`/proc/net/tcp${remoteFamily === 'IPv6' ? '6' : ''}`, 'latin1').catch(() => '');
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');
  // Columns: local address:port, remote address:port, state (01 is established), send queue:receive queue.
  const row = new RegExp(`:${hex(localPort)} \\w+:${hex(remotePort)} 01 (\\w+):`).exec(table);
  return Number.parseInt(row?.[1] ?? '0', 16);
}
