import type http from 'node:http';
import type net from 'node:net';

/** The most bytes that the HTTP client gets at a time. */
const SIZE = 2 ** 17;

/** The bytes of a full TLS record. */
const RECORD = 2 ** 14;

/**
 * Makes each connection of an agent read into one buffer, and pass on together what arrives in one turn of the event
 * loop. By default each TLS record of 16 KiB gets new memory and goes through every stream, which costs about as much
 * CPU time as verifying it. Node's HTTP client only listens for `data`, and copies what it keeps.
 */
export function reuseReadBuffer(agent: http.Agent): void {
  const connect = agent.createConnection.bind(agent);
  agent.createConnection = (options, done) => {
    const buffer = Buffer.allocUnsafeSlow(SIZE);
    let start = 0;
    let end = 0;
    const flush = (): void => {
      const bytes = buffer.subarray(start, end);
      start = end;
      if (bytes.length > 0 && connection?.destroyed === false) connection.emit('data', bytes);
    };
    const onread: net.OnReadOpts = {
      // Node asks for the next buffer after each callback, so only there may `end` change.
      buffer: () => buffer.subarray(end),
      callback: (length) => {
        if (start === end) setImmediate(flush);
        end += length;
        // A short read may be the last one before the server closes or resets the connection.
        if (end === SIZE || length < RECORD) flush();
        if (end === SIZE) {
          start = 0;
          end = 0;
        }
        // The client pauses the connection itself.
        return true;
      },
    };
    const connection = connect({ ...options, onread } as http.ClientRequestArgs, done);
    return connection?.on('end', flush);
  };
}
