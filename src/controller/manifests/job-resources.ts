import type { BackupSpec } from '../../api/cluster/backup.ts';
import type { RehearsalSpec } from '../../api/cluster/rehearsal.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { SPACE_FACTOR } from '../../api/sandbox.ts';
import type { Pod } from '../../kube/kinds.ts';
import { quantityValue } from '../../kube/quantity.ts';

type Resources = NonNullable<NonNullable<Pod['spec']>['containers'][number]['resources']>;

const MEBIBYTE = 2 ** 20;
const GIBIBYTE = 2 ** 30;
const DISK = 'ephemeral-storage';
const CPU_REQUEST = '100m';
/** MiB that the executor requests for itself. */
const EXECUTOR_MEMORY = 192;
/** MiB that a sandbox requests if the members set no request. */
const SERVER_MEMORY = 256;
/** Bytes of memory that a sandbox can use for each byte of a backup: see docs/contributing/benchmarks.md. */
const MEMORY_FACTOR = 4;
/**
 * MiB that a sandbox requests at most for the data of a backup. The limit covers the rest: the file cache, which only
 * makes it faster, and the identities and leases that a server loads, for which the request of a member is the better
 * measure.
 */
const MAX_DATA_REQUEST = 256;
/** MiB by which the memory for a backup's data grows, so that not every backup changes the CronJob. */
const MEMORY_STEP = 64;
/** Bytes that the program of a server takes at most: OpenBao's has 130 MB, Vault's 500 MB. */
const PROGRAM_SIZE = GIBIBYTE / 2;

/**
 * Resources of a backup pod. It has a CPU limit if the members have one, since a quota may demand that of every pod.
 */
export function backupResources(spec: ClusterSpec, backup: BackupSpec): Resources {
  if (backup.resources !== undefined) return backup.resources;
  const memory = `${memoryLimit(backup)}Mi`;
  const cpu = (spec.resources as Resources | undefined)?.limits?.cpu;
  return {
    requests: { cpu: smaller(CPU_REQUEST, cpu), memory: `${EXECUTOR_MEMORY}Mi` },
    limits: { ...(cpu !== undefined && { cpu: smaller('1', cpu) }), memory },
  };
}

/** What determines the resources of a rehearsal. */
export interface RehearsalSize {
  readonly spec: ClusterSpec;
  readonly backup: BackupSpec;
  readonly rehearsal: RehearsalSpec;
  /** Size of the latest backup. */
  readonly bytes?: number | undefined;
}

/**
 * Resources of the containers of a rehearsal: the defaults, merged with `rehearsal.resources`. A default yields where
 * it would put a request above its limit. Memory and disk always have a limit, or a LimitRange could fill in one below
 * the request.
 */
export function rehearsalResources(size: RehearsalSize): Resources {
  const given = (size.rehearsal.resources ?? {}) as Resources;
  const defaults = rehearsalDefaults(size);
  const requests = Object.entries(defaults.requests).map(
    ([name, amount]) => [name, smaller(amount, given.limits?.[name])] as const,
  );
  const limits = Object.entries(defaults.limits).map(
    ([name, amount]) => [name, larger(amount, given.requests?.[name])] as const,
  );
  return {
    ...given,
    requests: { ...Object.fromEntries(requests), ...given.requests },
    limits: { ...Object.fromEntries(limits), ...given.limits },
  };
}

function rehearsalDefaults({
  spec,
  backup,
  rehearsal,
  bytes = 0,
}: RehearsalSize): Record<'requests' | 'limits', Record<string, string>> {
  const member = (spec.resources ?? {}) as Resources;
  const disk = `${Math.ceil((SPACE_FACTOR * bytes + PROGRAM_SIZE) / GIBIBYTE)}Gi`;
  const forData = MEMORY_STEP * Math.floor((MEMORY_FACTOR * bytes) / MEBIBYTE / MEMORY_STEP);
  const memberLimit = memoryIn(member.limits);
  const forServer = SERVER_MEMORY + Math.min(forData, MAX_DATA_REQUEST);
  const request = EXECUTOR_MEMORY + Math.max(memoryIn(member.requests) ?? memberLimit ?? 0, forServer);
  const given = memoryIn((rehearsal.resources as Resources | undefined)?.requests) ?? 0;
  const usual = memberLimit === undefined ? 2 * Math.max(request, given) : memoryLimit(backup) + memberLimit;
  const limit = Math.max(usual, request + forData);
  const { cpu } = member.limits ?? {};
  return {
    requests: { cpu: smaller(CPU_REQUEST, cpu), memory: `${request}Mi`, [DISK]: disk },
    limits: { ...(cpu !== undefined && { cpu }), memory: `${limit}Mi`, [DISK]: disk },
  };
}

/** MiB that a backup may need: the program itself, and the parts that are being filled or sent. */
function memoryLimit({ target: { partSize, concurrency } }: BackupSpec): number {
  return Math.max(384, 256 + Math.ceil((partSize * (concurrency + 1)) / MEBIBYTE));
}

/** MiB of memory among requests or limits. */
function memoryIn(amounts: Resources['requests']): number | undefined {
  return amounts?.memory === undefined ? undefined : Math.ceil(quantityValue(amounts.memory) / MEBIBYTE);
}

function smaller(amount: string, other: string | undefined): string {
  return other !== undefined && quantityValue(other) < quantityValue(amount) ? other : amount;
}

function larger(amount: string, other: string | undefined): string {
  return other !== undefined && quantityValue(other) > quantityValue(amount) ? other : amount;
}
