import * as z from 'zod';
import { describeAuditDevice } from '../../api/audit-device.ts';
import { CANARY_PATH, readCanary } from '../../api/canary.ts';
import { DEVICE_SEAL } from '../../api/cluster/rehearsal.ts';
import { isSameProgram, programName } from '../../api/product.ts';
import type { Rehearsal } from '../../api/report.ts';
import type { VerifiedArchive } from '../../archive/archive.ts';
import { type BackupFacts, manifestIn } from '../../archive/facts.ts';
import type { StateSummary } from '../../archive/state.ts';
import { verifyStream } from '../../archive/verify-stream.ts';
import { Failure } from '../../base/failure.ts';
import { firstNames } from '../../base/first-names.ts';
import type { OnBytes } from '../../base/long-step.ts';
import { byPlace, field, flag, words } from '../../base/words.ts';
import { sharedKubectlCommands } from '../../printed/kubectl.ts';
import { type CheckedPart, checkParts, type Excuse, faultsAmong } from '../../questions/check-parts.ts';
import { enginesMissing, type MountedEngines, readMountedEngines, type SandboxAccess } from '../../sandbox/engines.ts';
import { takeSandboxSnapshot } from '../../sandbox/requests.ts';
import type { Sandbox } from '../../sandbox/sandbox.ts';
import { requireSecret } from './known-secret.ts';

/** What a sandbox is checked for. */
export interface Examination {
  readonly manifest: BackupFacts;
  /** Product and version of the sandbox. */
  readonly program: string;
  /** Path of a secret that has to be there. */
  readonly secret: string | undefined;
  /** The user's namespace, in which `secret` is looked for too. */
  readonly namespace: string;
  /** Further questions for the rehearsal of an upgrade. They come after the checks, since they write. */
  readonly interview?: ((sandbox: SandboxAccess, parts: readonly CheckedPart[]) => Promise<void>) | undefined;
  readonly log?: (line: string) => void;
  readonly progress?: OnBytes;
  readonly signal: AbortSignal;
}

/**
 * Compares a sandbox with its backup, and reports what does not work there and what it could not try. The sandbox
 * cannot be read afterwards.
 * @throws {Failure} `rehearsal-failed`
 */
export async function examineSandbox(sandbox: Sandbox, examination: Examination): Promise<Partial<Rehearsal>> {
  const { open } = sandbox;
  const found: Partial<Rehearsal> =
    open === undefined
      ? whySealed(examination.manifest, examination.secret)
      : await examineOpen(sandbox, open, examination);
  const devices = await sandbox.readAuditDevices();
  const refused = open === undefined ? [] : await sandbox.tryAuditOptions();
  const notTried = [
    devices === undefined ? 'audit devices' : named('audit devices', devices.map(describeAuditDevice)),
    refused === undefined ? 'the options of audit devices' : [],
    named('external plugins', sandbox.plugins),
    found.notTried ?? [],
  ].flat();
  const faults = faultsAmong([found.faults ?? [], refused ?? [], sandbox.deletedGroups.map(deletedGroup)].flat());
  return {
    ...found,
    ...(faults.length > 0 && { faults, level: 2, reason: undefined, why: undefined }),
    auditDevices: devices,
    notTried: notTried.length > 0 ? notTried : undefined,
  };
}

function deletedGroup(name: string): CheckedPart {
  return {
    kind: 'group',
    name,
    problem: 'the server deletes its entry in another namespace, which ends memberships there',
  };
}

async function examineOpen(
  { node, archive, plugins, waitForLeases }: Sandbox,
  { token, clusterId }: NonNullable<Sandbox['open']>,
  examination: Examination,
): Promise<Partial<Rehearsal>> {
  const { manifest, signal } = examination;
  const expectedId = manifestIn(manifest)?.cluster.id;
  if (expectedId !== undefined && clusterId !== expectedId) {
    throw new Failure(
      'rehearsal-failed',
      `the sandbox has the data of cluster ${clusterId}, but the backup is of ${expectedId}`,
    );
  }
  const access = { node, token, signal };
  const mounted = await readMountedEngines(access);
  const parts = await checkParts(access, mounted, plugins);
  const notTried = [
    ...excusedAmong(parts),
    ...named('sealed or locked namespaces', mounted.closedNamespaces),
    ...checkEngines(archive, mounted, examination),
    ...(expectedId === undefined ? [`whether ${clusterId} is the right cluster: there is no manifest`] : []),
  ];
  requireSecretsKept(archive, await readBack(node, token, examination), mounted);
  if (!(await waitForLeases())) notTried.push('leases: the sandbox was still loading them');
  const faults = faultsAmong(parts);
  // The known secret may be in a mount that does not work.
  if (faults.length > 0 && examination.secret !== undefined) notTried.push(`the known secret ${examination.secret}`);
  const result = faults.length > 0 ? { faults } : await readKnownSecrets(access, examination, mounted);
  await examination.interview?.(access, parts);
  return { ...archive.contents, notTried, ...result };
}

/** Counts the data that the sandbox has now. */
async function readBack(
  node: Sandbox['node'],
  token: string,
  { manifest, log, progress, signal }: Examination,
): Promise<VerifiedArchive> {
  const chunks = await takeSandboxSnapshot(node, token, signal, { bytes: manifest.bytes, log });
  return verifyStream(chunks, (bytes, total) => progress?.(bytes, total, 'reading back'));
}

const EXCUSES: Readonly<Record<Excuse, string>> = {
  ExternalPlugin: 'what needs an external plugin',
  NoData: 'empty mounts whose plugin the sandbox lacks',
  BeingRemoved: 'mounts that were being disabled or moved',
  UnfinishedNamespace: 'namespaces that were being created or deleted',
};

function excusedAmong(parts: readonly CheckedPart[]): string[] {
  const namesWith = (excuse: string): string[] => parts.flatMap((part) => (part.excuse === excuse ? part.name : []));
  return Object.entries(EXCUSES).flatMap(([excuse, what]) => named(what, namesWith(excuse)));
}

async function readKnownSecrets(
  access: SandboxAccess,
  { secret, namespace }: Examination,
  { closedNamespaces }: MountedEngines,
): Promise<Partial<Rehearsal>> {
  const canary = await findCanary(access);
  if (secret !== undefined) await requireSecret(access, { secret, namespace }, closedNamespaces);
  if (canary === undefined && secret === undefined)
    return {
      level: 3,
      reason: 'NoKnownSecret',
      why: words`no known secret to read: name one with ${field('spec.backup.rehearsal.secretPath')}`,
    };
  return { level: 4, ...(canary !== undefined && { canary: canary.toISOString() }) };
}

/**
 * Looks for each engine of a backup among the mounts of the sandbox. If the program that made the backup does not see
 * one either, its entries are left over from an interrupted unmount.
 * @returns lines for `notTried`
 * @throws {Failure} `rehearsal-failed` if another program does not see one
 */
export function checkEngines(
  { engines = [] }: StateSummary,
  { types, closedNamespaces, deadNamespaces }: Omit<MountedEngines, 'mounts' | 'namespaces'>,
  { manifest, program, interview }: Pick<Examination, 'manifest' | 'program' | 'interview'>,
): string[] {
  const readable = new Set(engines.filter(({ id }) => types.has(id)).map(({ namespace }) => namespace)).add(undefined);
  const isAllRead = closedNamespaces.length + deadNamespaces.length === 0;
  const missing = engines.filter(({ id, namespace }) => !types.has(id) && (isAllRead || readable.has(namespace)));
  const maker = programName(manifest.product, manifest.openbao.version);
  const isMaker = isSameProgram(program, maker);
  if (missing.length > 0 && !isMaker && !isLaterVersion(program, maker))
    throw enginesMissing(program, missing.length, engines.length);
  return [
    ...named(
      'data of engines that are not mounted',
      missing.map(({ id }) => id),
    ),
    ...(isMaker || interview !== undefined
      ? []
      : [`whether ${program} answers as ${maker} does, which made the backup`]),
  ];
}

function isLaterVersion(program: string, maker: string): boolean {
  return program.split(' ')[0] === maker.split(' ')[0] && program.localeCompare(maker, 'en', { numeric: true }) > 0;
}

/** Share of a KV engine's entries that has to be there. Other engines delete what has expired when they start. */
const KEPT = 0.9;

function requireSecretsKept(backup: StateSummary, sandbox: StateSummary, { types }: MountedEngines): void {
  if (sandbox.engines === undefined) return;
  const kept = new Map(sandbox.engines.map(({ id, entries }) => [id, entries]));
  for (const { id, entries } of backup.engines ?? []) {
    const now = kept.get(id) ?? 0;
    if (types.get(id) === 'kv' && now < entries * KEPT)
      throw new Failure('rehearsal-failed', `KV engine ${id} had ${entries} entries, and the sandbox has ${now}`);
  }
}

const loginSchema = z.object({ data: z.object({ issuer: z.string() }) });

/** The canary in a sandbox. Clusters that this operator does not run have none. */
async function findCanary({ node, token, signal }: SandboxAccess): Promise<Date | undefined> {
  const login = await node.request('GET', CANARY_PATH, { token, signal }).catch(() => undefined);
  signal.throwIfAborted();
  return readCanary(loginSchema.safeParse(login).data?.data.issuer);
}

function whySealed({ seal: { type } }: BackupFacts, secret: string | undefined): Pick<Rehearsal, 'reason' | 'why'> {
  const reason = type === 'shamir' ? 'ShamirSeal' : type === DEVICE_SEAL ? 'DeviceSeal' : 'NoSealFile';
  const why = {
    ShamirSeal: words`the cluster has a Shamir seal: only people with its unseal keys can open the sandbox, ${byPlace({
      kubernetes: `with ${sharedKubectlCommands([]).rehearse({})}`,
      machine: "with the executor's command rehearse and its --unseal-keys-file",
    })}`,
    DeviceSeal:
      `the ${type} seal needs a device and its library: ` +
      "run the executor's command rehearse with --seal-file on a machine that has both",
    NoSealFile: byPlace({
      kubernetes: `the ${type} seal of the cluster is not configured for rehearsals`,
      machine: words`the ${type} seal was not tried: add ${flag('seal-file')} to open the backup`,
    }),
  }[reason];
  return { reason, why: secret === undefined ? why : words`${why}; ${secret} was not looked for` };
}

/**
 * How many names one line of `notTried` has, and how many characters each name: the report has to fit a termination
 * message.
 */
const MAX_NAMES = 3;
const MAX_NAME_LENGTH = 60;

function named(what: string, names: readonly string[]): string[] {
  if (names.length === 0) return [];
  const shown = names.map((name) => name.replace(/\p{Cc}/gu, '?').slice(0, MAX_NAME_LENGTH));
  return [`${what}: ${firstNames(shown, MAX_NAMES)}`];
}
