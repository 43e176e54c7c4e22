import dns from 'node:dns';

/**
 * Makes every host name below `.test` mean this machine, for the process that imports this file.
 *
 * Stores that are addressed as `bucket.host` need names, and tests should not need entries in /etc/hosts. Only the
 * look-up is replaced; connection, certificate check, signature and server are the real ones. For a process of its own:
 * `NODE_OPTIONS=--import=<url of this file>`, which {@link LOOPBACK_NAMES} contains.
 */
export const LOOPBACK_NAMES = `--import=${import.meta.url}`;

const lookup = dns.lookup as (host: string, ...rest: unknown[]) => void;

dns.lookup = ((host: string, ...rest: unknown[]) => {
  lookup(host.endsWith('.test') ? '127.0.0.1' : host, ...rest);
}) as typeof dns.lookup;
