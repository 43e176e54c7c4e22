import * as z from 'zod';
import { Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { PATHS } from '../../model/server-pod.ts';
import { ServerFailure } from '../../openbao/refusal.ts';
import type { Exec } from '../connection/exec.ts';
import { kubectlError } from '../connection/kubectl.ts';
import { type RaftFile, readRaftFile } from './raft-file.ts';
import { COPY, DISABLE_PEERS, PROBE, READ_BLOCK, RESTART_WITH_PEERS } from './scripts.ts';

/** What a member's container reports. */
export interface MemberProbe {
  /** `silent`: the container runs, but OpenBao does not respond. `unreachable`: no command runs in it. */
  readonly role: 'leader' | 'standby' | 'sealed' | 'empty' | 'silent' | 'unreachable';
  /** Why it is unreachable. */
  readonly error?: string;
  /** Index of its last Raft entry; 0 unless it is unsealed. */
  readonly index: number;
  readonly file?: RaftFile | undefined;
  /** OpenBao's own ID of its data; only if it is unsealed. */
  readonly clusterId?: string | undefined;
  /** Size of both databases. */
  readonly dataBytes: number;
  readonly freeBytes: number;
  /** Folders with copies of earlier rescues. */
  readonly copies: readonly string[];
  /** SHA-256 of the mounted seal keys, by file name. */
  readonly keys: Readonly<Record<string, string>>;
  readonly hasPeersFile: boolean;
}

/** An entry of peers.json. */
export interface RaftPeer {
  readonly id: string;
  readonly address: string;
  readonly non_voter: boolean;
}

/** Reads the servers of a cluster, by pod name. */
export interface ServerReader {
  /**
   * @throws {Failure} `config` for an image without the needed programs, `kubernetes-refused` without the right to exec
   */
  probe(pod: string): Promise<MemberProbe>;
}

/** Reads and changes the servers of a cluster. Each method throws a {@link Failure} if its script fails. */
export interface RescuedServers extends ServerReader {
  copy(pod: string, folder: string): Promise<void>;
  restartWithPeers(pod: string, index: number, peers: readonly RaftPeer[]): Promise<void>;
  disablePeers(pod: string): Promise<void>;
}

/** Milliseconds for a short script. A dead node never responds. */
const SCRIPT_TIMEOUT_MS = 20_000;
/** Milliseconds for a copy: many gigabytes on a slow disk. */
const COPY_TIMEOUT_MS = 3_600_000;

const statusSchema = z.object({
  initialized: z.boolean(),
  sealed: z.boolean(),
  is_self: z.boolean().default(false),
  raft_committed_index: z.number().default(0),
  cluster_id: z.string().optional(),
});

/** A probe without any facts. */
export function unreachable(error: string): MemberProbe {
  const nothing = { index: 0, dataBytes: 0, freeBytes: 0, copies: [], keys: {}, hasPeersFile: false };
  return { role: 'unreachable', error, ...nothing };
}

/** Reaches servers by scripts in their containers, which needs neither a login nor a leader. */
export function serversThrough(exec: Exec, signal: AbortSignal): RescuedServers {
  const run = async (pod: string, script: string, args: readonly string[], timeout = SCRIPT_TIMEOUT_MS) => {
    const late = AbortSignal.timeout(timeout);
    const command = ['sh', '-c', script, 'sh', PATHS.data, ...args];
    const { code, output, errors } = await exec(pod, command, AbortSignal.any([signal, late])).catch(
      (error: unknown) => {
        if (signal.aborted || !late.aborted) throw error;
        return { code: 1, output: '', errors: `no response within ${timeout / 1_000} s` };
      },
    );
    if (code !== 0) throw execFailure(pod, kubectlError(errors));
    return output;
  };
  const probe = async (pod: string): Promise<MemberProbe> => {
    const found = parseProbe(pod, await run(pod, PROBE, [PATHS.unseal]));
    if (found.role !== 'standby' && found.role !== 'sealed') return found;
    const file = await readRaftFile(async (size, block) =>
      Buffer.from(await run(pod, READ_BLOCK, [String(size), String(block)]), 'base64'),
    );
    return { ...found, file };
  };
  return {
    probe: (pod) =>
      probe(pod).catch((error: unknown) => {
        if (!(error instanceof ServerFailure)) throw error;
        return unreachable(error.problem);
      }),
    copy: async (pod, folder) => {
      await run(pod, COPY, [folder], COPY_TIMEOUT_MS);
    },
    restartWithPeers: async (pod, index, peers) => {
      await run(pod, RESTART_WITH_PEERS, [String(index), JSON.stringify(peers)]);
    },
    disablePeers: async (pod) => {
      await run(pod, DISABLE_PEERS, []);
    },
  };
}

/**
 * The failure for an error of `kubectl exec`. A missing permission, or an image without a shell, does not mean that the
 * member is lost.
 */
function execFailure(pod: string, error: string): Failure {
  if (error.includes('executable file') && error.includes('not found')) return imageFailure(pod, 'sh');
  if (!/\((Forbidden|Unauthorized)\)|must be logged in/.test(error))
    return new ServerFailure('server-failed', pod, error);
  // eslint-disable-next-line local/no-command-texts -- It names what has failed.
  return new Failure('kubernetes-refused', `kubectl exec ${pod}: ${error}`, {
    hint: 'Check that you may create pods/exec in this namespace.',
  });
}

function imageFailure(pod: string, lacking: string): Failure {
  return new Failure('config', `the image of ${pod} has no ${lacking}`, {
    hint: 'Set spec.image to the default image of the same version, delete the pod, and run this command again.',
  });
}

function parseProbe(pod: string, output: string): MemberProbe {
  const [head = '', ...rest] = output.split('\n\n');
  const lines = head.split('\n').map((line) => line.split(' '));
  const all = (name: string): string[][] => lines.filter(([first]) => first === name).map((line) => line.slice(1));
  if (all('lacks').length > 0) throw imageFailure(pod, all('lacks').flat().join(', '));
  const { data: status } = statusSchema.safeParse(parseJson(rest.join('\n')));
  const [blocks, blockSize] = all('free').flat();
  return {
    role: status === undefined ? 'silent' : roleOf(status),
    index: status?.raft_committed_index ?? 0,
    clusterId: status?.cluster_id,
    dataBytes: all('size').reduce((sum, [size]) => sum + Number(size), 0),
    freeBytes: Number(blocks) * Number(blockSize),
    copies: all('copy').flat(),
    keys: Object.fromEntries(all('key').map(([name = '', digest = '']) => [name, digest])),
    hasPeersFile: all('peers').length > 0,
  };
}

function roleOf({ initialized, sealed, is_self: leads }: z.infer<typeof statusSchema>): MemberProbe['role'] {
  if (!initialized) return 'empty';
  if (sealed) return 'sealed';
  return leads ? 'leader' : 'standby';
}
