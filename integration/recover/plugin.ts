/** Runs `kubectl openbao recover` against a real server, without Kubernetes. */
import { PassThrough } from 'node:stream';
import { asFailure, sentence } from '../../src/base/failure.ts';
import type { Words } from '../../src/base/words.ts';
import { recoverInto, type RecoveryEnd } from '../../src/kubectl/commands/recover-into.ts';
import type { ClusterBackups, RecoverOptions } from '../../src/kubectl/commands/recover-search.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { LeaderNode } from '../../src/recovery/live/leader.ts';
import type { LiveServer } from '../../src/recovery/live/server.ts';

/** The flags, and what happens around a run. Without `atPrompt` it has `--yes`, and no terminal. */
export interface PluginRun extends RecoverOptions {
  /** The user's namespace, with a trailing slash. */
  readonly namespace?: string;
  /** Runs while the prompt is open, and returns what is typed. */
  readonly atPrompt?: () => Promise<string>;
  /** Runs before each request to the live server. */
  readonly beforeRequest?: (method: string, path: string) => unknown;
  /** Runs after each response. */
  readonly afterRequest?: (method: string, path: string) => unknown;
}

/** A run that has ended. */
export interface PluginResult {
  readonly exit: number;
  /** All that it has printed, with its failure. */
  readonly output: string;
  readonly report?: RecoveryEnd['report'];
}

/** Runs the code of `kubectl openbao recover` against a real server, without Kubernetes. */
export async function runPlugin(
  { address, token }: { readonly address: string; readonly token: string },
  source: ClusterBackups,
  path: string,
  { namespace = '', atPrompt, beforeRequest, afterRequest, ...options }: PluginRun,
): Promise<PluginResult> {
  const { signal } = new AbortController();
  const node = new OpenBaoNode({ timeout: 30_000 }, address);
  const lines: string[] = [];
  const stdin = Object.assign(new PassThrough(), { isTTY: atPrompt !== undefined });
  const stderr = new PassThrough();
  stderr.once('data', () => void atPrompt?.().then((line) => stdin.write(`${line}\n`)));
  const log = (line: Words) => lines.push(String(line));
  using leader = new LeaderNode(node, { log, signal });
  const request: LiveServer['node']['request'] = async (method, target, rest) => {
    await beforeRequest?.(method, target);
    const response = await leader.request(method, target, rest);
    await afterRequest?.(method, target);
    return response;
  };
  const { report, failure } = await recoverInto(
    { node: { request, address: 'live', mayBeElecting: () => leader.mayBeElecting() }, token, namespace, signal },
    source,
    { path, yes: atPrompt === undefined, ...options },
    {
      process: { stdin, stderr, env: {} } as unknown as NodeJS.Process,
      signal,
      log,
    },
  ).catch((error: unknown) => ({ report: undefined, failure: asFailure(error) }));
  node.close();
  if (failure !== undefined) lines.push(sentence(failure));
  return { exit: failure?.exitCode ?? 0, output: lines.join('\n'), ...(report && { report }) };
}
