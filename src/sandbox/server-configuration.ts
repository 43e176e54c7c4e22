import { once } from 'node:events';
import { type FileHandle, open, unlink } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';

/** Raft's size limits in a sandbox, in bytes. The servers may have raised theirs, and their data then needs that. */
const RAISED_LIMITS = { max_entry_size: String(2 ** 30), max_transaction_size: String(2 ** 30) };

/** The configuration of a server that only its Unix socket gives access to. */
export async function serverConfiguration(data: string, socket: string, stanzas: object): Promise<object> {
  const [api = '', raft = ''] = await freeAddresses(2);
  const unix = {
    address: socket,
    tls_disable: true,
    http_read_timeout: '24h',
    max_request_duration: '24h',
    // Disabled by default since 2.5.3.
    disable_unauthed_generate_root_endpoints: false,
  };
  // Raft needs a TCP listener, and its own port demands a client certificate. The API port drops every connection,
  // since the sandbox still accepts tokens that were revoked after the backup: the one authorized address is reserved
  // for documentation.
  const tcp = {
    address: api,
    cluster_address: raft,
    tls_disable: true,
    proxy_protocol_behavior: 'deny_unauthorized',
    proxy_protocol_authorized_addrs: '2001:db8::1',
  };
  return {
    api_addr: `http://${api}`,
    cluster_addr: `http://${raft}`,
    // Vault only. A pod may not lock memory.
    disable_mlock: true,
    // Vault only. Since 2.0 it otherwise requires a token to generate the first one.
    enable_unauthenticated_access: ['generate-root'],
    // OpenBao from 2.5 on. It otherwise loads the data read-only before it leads, and 2.7 tries that six times.
    disable_standby_reads: true,
    // For keys that no other endpoint returns. It needs the root token, which only this process has.
    raw_storage_endpoint: true,
    // Only the log shows when a snapshot is stored, and when the leases are loaded.
    log_level: 'info',
    storage: [{ raft: { path: data, node_id: 'sandbox', performance_multiplier: 1, ...RAISED_LIMITS } }],
    listener: [{ unix }, { tcp }],
    ...stanzas,
  };
}

/** Writes a configuration to a file without a name, so that the seal's credentials outlive no crash. */
export async function unnamedFile(folder: string, configuration: object): Promise<FileHandle> {
  const path = join(folder, 'server.json');
  const file = await open(path, 'wx', 0o600);
  try {
    await unlink(path);
    await file.writeFile(JSON.stringify(configuration));
    return file;
  } catch (error) {
    await file.close();
    throw error;
  }
}

async function freeAddresses(count: number): Promise<string[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  return ports.map((port) => `127.0.0.1:${port}`);
}
