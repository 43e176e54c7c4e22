import { contentOf, type Files } from '../machine/files.ts';
import { auditDevicesIn, type AuditStanza } from './audit.ts';
import { type SealKey, sealKeyOf, type SealKeys } from './seal.ts';
import type { InitRequest, ServerSettings } from './server.ts';

type Options = Readonly<Record<string, string | undefined>>;

/** The parts of a configuration in JSON that the fake obeys. */
interface Configuration {
  readonly storage: readonly [{ readonly raft: RaftStanza }];
  readonly listener: readonly [{ readonly tcp: { readonly tls_cert_file: string } }];
  readonly seal: readonly [{ readonly static: Options }];
  readonly audit?: AuditStanza;
  readonly initialize?: readonly Readonly<Record<string, InitBlock>>[];
}

interface RaftStanza {
  readonly retry_join?: readonly { readonly leader_api_addr: string }[];
  readonly retry_join_as_non_voter?: boolean;
}

interface InitBlock {
  readonly request: readonly Readonly<Record<string, InitRequest>>[];
}

/**
 * The settings of `bao server -config=FILE`.
 * @param writable the folders in which it can write files
 * @throws if a file is missing
 */
export function readConfiguration(
  files: Files,
  path: string,
  env: Options,
  writable: readonly string[] = [],
): Omit<ServerSettings, 'version'> {
  const read = (name: string): Buffer => {
    const content = contentOf(files, name);
    if (content === undefined) throw new Error(`Error: open ${name}: no such file or directory`);
    return content;
  };
  const { storage, listener, seal, audit, initialize } = JSON.parse(read(path).toString()) as Configuration;
  const [{ raft }] = storage;
  const blocks = initialize?.flatMap((block) => Object.values(block));
  return {
    id: env.BAO_RAFT_NODE_ID ?? '',
    host: new URL(env.BAO_API_ADDR ?? '').hostname,
    keys: staticKeys(seal[0].static, read),
    joins: (raft.retry_join ?? []).map(({ leader_api_addr: address }) => new URL(address).hostname),
    joinsAsNonVoter: raft.retry_join_as_non_voter === true,
    initialize: blocks?.flatMap(({ request }) => request.flatMap((one) => Object.values(one))),
    audit: { devices: auditDevicesIn(audit), writable },
    ca: read(listener[0].tcp.tls_cert_file.replace(/[^/]+$/, 'ca.crt')).toString(),
  };
}

/** The keys of a stanza `seal "static"`, which are in files or in the stanza itself. */
export function staticKeys(options: Options, read: (path: string) => Buffer): SealKeys {
  const keyOf = (name: string): SealKey => {
    const value = options[name] ?? '';
    const bytes = value.startsWith('file://') ? read(value.slice('file://'.length)) : Buffer.from(value);
    return sealKeyOf(options[`${name}_id`] ?? '', decoded(bytes));
  };
  return [keyOf('current_key'), ...(options.previous_key === undefined ? [] : [keyOf('previous_key')])];
}

const KEY_BYTES = 32;

function decoded(bytes: Buffer): Buffer {
  if (bytes.length === KEY_BYTES) return bytes;
  return Buffer.from(bytes.toString(), bytes.length === 2 * KEY_BYTES ? 'hex' : 'base64');
}
