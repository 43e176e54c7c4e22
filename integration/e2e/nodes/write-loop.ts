/**
 * Runs in a pod, as an application would: writes a new secret four times a second, each on a new connection and without
 * a retry. For each it prints its number, when it was sent and answered, and the HTTP status, or 0 without one.
 */
import { readFileSync } from 'node:fs';
import { request } from 'node:https';

const INTERVAL_MS = 250;
const TIMEOUT_MS = 3_000;

const { ADDRESS = '', TOKEN = '', CA_FILE = '' } = process.env;
const ca = readFileSync(CA_FILE);

function write(number: number): Promise<number> {
  const headers = { 'x-vault-token': TOKEN };
  const options = { method: 'PUT', ca, headers, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  return new Promise((resolve) => {
    request(`${ADDRESS}/v1/secret/writes/${number}`, options, (response) => resolve(response.resume().statusCode ?? 0))
      .on('error', () => resolve(0))
      .end(JSON.stringify({ value: String(number) }));
  });
}

let count = 0;
setInterval(() => {
  const number = (count += 1);
  const sent = Date.now();
  void write(number).then((status) => process.stdout.write(`${number} ${sent} ${Date.now()} ${status}\n`));
}, INTERVAL_MS);
