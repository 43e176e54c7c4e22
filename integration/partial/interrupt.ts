/**
 * Loaded into the executor by `--import`. It runs the script `THEN` once, when the executor logs the text `WHEN` or
 * begins a request with it. The executor stands still meanwhile.
 */
import { execSync } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import type { ClientRequest } from 'node:http';

const { WHEN = '', THEN = '' } = process.env;
let isDue = true;

function see(text: string): void {
  if (!isDue || !text.includes(WHEN)) return;
  isDue = false;
  execSync(THEN, { env: { ...process.env, NODE_OPTIONS: '', EXECUTOR_PID: String(process.pid) } });
}

subscribe('http.client.request.created', (message) => {
  const { method, path } = (message as { request: ClientRequest }).request;
  see(`${method} ${path} HTTP`);
});
const write = process.stderr.write.bind(process.stderr);
process.stderr.write = (text: string) => {
  see(text);
  return write(text);
};
