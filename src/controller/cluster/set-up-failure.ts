import { isOlder } from '../../base/version.ts';
import type { Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { serverContainerStatus } from '../../model/members.ts';

/** Lines of OpenBao's log, which may be mixed into other output. */
const LOG_LINES = /\s\d{4}-\d\d-\d\dT\S+ \[.*/g;

/** The self-initialization request that failed and why, as OpenBao printed it before it exited. */
export function parseSetUpFailure(pod: Stored<Pod>): string | undefined {
  const [message] =
    /^(initialize\.\[|.*self-initialization failed)[^]*?(?=\n\s*\n|$(?![^]))/m.exec(unquote(lastOutput(pod))) ?? [];
  return message
    ?.replace(LOG_LINES, '')
    .replace(/\d+ errors? occurred:/g, '')
    .replace(/\s+(\* )?/g, ' ')
    .trim();
}

/**
 * Removes the log's quoting of multi-line messages. From 2.6 on OpenBao also logs the failure, and Kubernetes may miss
 * the printed one, whose last line has no line break.
 */
function unquote(output: string): string {
  return output.replaceAll(/^ {2}\| ?/gm, '').replaceAll('\\t', '\t');
}

/** Whether OpenBao can never start, because it was stopped while it wrote its first data. */
export function isPartiallyInitialized(pod: Stored<Pod>): boolean {
  return /initialized but no seal configuration|cluster already has state|refusing to unseal/.test(lastOutput(pod));
}

function lastOutput(pod: Stored<Pod>): string {
  const { state, lastState } = serverContainerStatus(pod) ?? {};
  return [state, lastState].map((one) => one?.terminated?.message ?? '').join('\n\n');
}

/**
 * The first version that shuts down after an incomplete self-initialization. It then hangs until it gets a signal,
 * because it waits for its Kubernetes service registration, which only a signal stops.
 */
const HANGS_SINCE = '2.5.3';

/** When a server that may hang after an incomplete self-initialization was started; undefined for any other. */
export function mayHangSince(pod: Stored<Pod>): Date | undefined {
  // OpenBao sets this label late in its startup, so a slow download of a plugin does not count.
  const version = pod.metadata.labels?.['openbao-version'];
  const started = serverContainerStatus(pod)?.state?.running?.startedAt;
  if (version === undefined || started === undefined || isOlder(version, HANGS_SINCE)) return undefined;
  return new Date(started);
}
