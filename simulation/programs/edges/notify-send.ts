import { host } from './host.ts';

/** Takes the place of the timing of retries. It is empty, since there are none. */
export const TIMING = {};

/** Takes the place of the request to a URL for success or failure. */
export function send({ url }: { readonly url: URL }): Promise<void> {
  const { process, outside } = host();
  return process.request(() => outside.notify(process, url));
}
