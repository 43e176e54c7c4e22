/**
 * Runs the proxy beside the emulator, as in a pod: `node serve.ts <address of the emulator> <port> <folder>`.
 * The folder holds its certificate: `tls.crt` and `tls.key`.
 */
import { readFileSync } from 'node:fs';
import https from 'node:https';
import { join } from 'node:path';
import { resumableUploads } from './proxy.ts';

const [upstream = '', port, folder = ''] = process.argv.slice(2);
const file = (name: string): Buffer => readFileSync(join(folder, name));
const server = https.createServer({ cert: file('tls.crt'), key: file('tls.key') }, resumableUploads(upstream, 'https'));
server.listen(Number(port));
