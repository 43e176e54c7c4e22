import { once } from 'node:events';
import { sleep } from '../../src/base/time.ts';

/** The bytes of a request or a response on their way. */
export type Body = AsyncIterable<Buffer>;

/** Something that happens to a body between its two ends. */
export interface BodyFault {
  /** Gives what arrives; an error breaks the connection off. `signal` is aborted when the receiver is gone. */
  readonly apply: (body: Body, signal: AbortSignal) => Body;
  /** Whether another number of bytes arrives, but as a proper end: the length is then not announced. */
  readonly changesLength?: boolean;
}

/** Breaks the connection off after this many bytes. After 0 the receiver does not even see a status. */
export function cutAfter(bytes: number): BodyFault {
  return {
    async *apply(body) {
      yield* first(bytes, body);
      throw new Error(`cut after ${bytes} bytes on purpose`);
    },
  };
}

/** Ends after this many bytes as if that were all. */
export function endAfter(bytes: number): BodyFault {
  return { changesLength: true, apply: (body) => first(bytes, body) };
}

/** Keeps the connection open after this many bytes, but sends nothing more. */
export function stallAfter(bytes: number): BodyFault {
  return {
    async *apply(body, signal) {
      yield* first(bytes, body);
      if (!signal.aborted) await once(signal, 'abort');
      throw new Error('the receiver has disconnected');
    },
  };
}

/**
 * Lets this many bytes pass in a second.
 * The sockets on the way hold some MB, so a sender only feels it after that.
 */
export function throttle(bytesPerSecond: number): BodyFault {
  return {
    async *apply(body, signal) {
      // Small pieces, so that the flow is even. The first one takes the head of the request along.
      const size = Math.min(16_384, Math.ceil(bytesPerSecond / 4));
      for await (const chunk of body) {
        for (let start = 0; start < chunk.length; start += size) {
          const piece = chunk.subarray(start, start + size);
          await sleep((piece.length / bytesPerSecond) * 1_000, signal);
          yield piece;
        }
      }
    },
  };
}

/** Inverts the bits of the byte at this offset. */
export function flipByte(offset: number): BodyFault {
  return {
    async *apply(body) {
      let before = 0;
      for await (const chunk of body) {
        const at = offset - before;
        if (at >= 0 && at < chunk.length) chunk[at] = (chunk[at] ?? 0) ^ 0xff;
        before += chunk.length;
        yield chunk;
      }
    },
  };
}

/** Adds bytes behind the end. */
export function append(text: string): BodyFault {
  return {
    changesLength: true,
    async *apply(body) {
      yield* body;
      yield Buffer.from(text);
    },
  };
}

async function* first(bytes: number, body: Body): Body {
  let left = bytes;
  if (left === 0) return;
  for await (const chunk of body) {
    yield chunk.subarray(0, left);
    left -= Math.min(left, chunk.length);
    if (left === 0) return;
  }
}
