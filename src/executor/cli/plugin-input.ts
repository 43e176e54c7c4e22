import type { Readable, Writable } from 'node:stream';
import { LIVE_INPUT } from '../../api/preview.ts';
import type { UnsealKeySource } from '../../api/unseal-keys.ts';

/** Where a comparison gets the live data. */
export interface LiveSource extends Disposable {
  /** Takes the snapshot. Call it at most once. */
  readonly snapshot: () => AsyncIterable<Buffer>;
  /** The unseal keys, if they come the same way as the snapshot. */
  readonly unsealKeys?: UnsealKeySource;
}

/** Reads the first line of the plugin's {@link LIVE_INPUT}. The plugin has already checked the keys in it. */
export async function readPluginInput({
  stdin,
  stdout,
}: {
  readonly stdin: Readable;
  readonly stdout: Writable;
}): Promise<LiveSource> {
  const chunks = (): AsyncIterable<Buffer> => stdin.iterator({ destroyOnReturn: false });
  let line = '';
  for await (const chunk of chunks()) {
    line += chunk.toString();
    if (line.endsWith('\n')) break;
  }
  const keys = line.match(/\S+/g);
  return {
    unsealKeys: (threshold) => Promise.resolve(keys === null ? undefined : { keys, threshold }),
    snapshot: () => {
      stdout.write(LIVE_INPUT.cue);
      return chunks();
    },
    // A connection that is closed with unread data is reset, which may drop the report. The plugin ends its input when
    // it sees that.
    [Symbol.dispose]: () => void stdin.resume(),
  };
}
