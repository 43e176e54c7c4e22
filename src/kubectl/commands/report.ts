import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { CoreV1Event } from '@kubernetes/client-node';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import {
  CronJob,
  Deployment,
  Job,
  NetworkPolicy,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  Service,
  StatefulSet,
} from '../../kube/kinds.ts';
import type { Kind, KubeObject, Stored, Wire } from '../../kube/object.ts';
import { CoreEvent, listIfAllowed, type Access, type Reader } from '../connection/access.ts';
import { logCommand, sourcesOf } from '../state/log-selection.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import { Redactor } from '../redaction/redact.ts';
import { readClusterState } from '../state/cluster-state.ts';
import { describeCluster } from '../render/status.ts';

/** What a report has of the namespace. Never Secrets, nor ConfigMaps, whose texts may hold anything. */
const KINDS: readonly Kind<KubeObject>[] = [
  OpenBaoRestores,
  StatefulSet,
  Pod,
  PersistentVolumeClaim,
  CronJob,
  Job,
  Service,
  PodDisruptionBudget,
  NetworkPolicy,
];

/** Lines of each log. */
const LINES = '5000';

/** What a report is made with. */
export interface ReportInput {
  readonly access: Access<Reader>;
  readonly cluster: Stored<OpenBaoCluster>;
  readonly operatorNamespace: string;
  readonly version: string;
  readonly now: Date;
  /** Runs kubectl and gives what it prints. */
  readonly kubectl: (args: readonly string[]) => Promise<string>;
}

/** The files of a report by their names: what the cluster is, what has happened, and logs, all without secrets. */
export async function collectReport(input: ReportInput): Promise<Record<string, string>> {
  const { access, cluster, operatorNamespace, version, now, kubectl } = input;
  const { name, namespace } = cluster.metadata;
  const there = { client: access.client, namespace };
  const missing: string[] = [];
  const objects = await Promise.all(
    KINDS.map(
      async (kind) =>
        [
          kind.plural,
          (await listIfAllowed(there, kind, missing)).filter((object) => concerns(object, name)),
        ] as const,
    ),
  );
  const operator = await listIfAllowed({ ...there, namespace: operatorNamespace }, Deployment, missing);
  const known = new Set(objects.flatMap(([, items]) => items.map((item) => item.metadata.name)));
  // Pods that are gone have events too: their names begin with that of the cluster.
  const events = (await listIfAllowed(there, CoreEvent, missing)).filter(
    ({ involvedObject: { name: about = '' } }) =>
      about === name || about.startsWith(`${name}-`) || known.has(about),
  );
  const logs = await Promise.all(
    sourcesOf(cluster).map(async (source) => {
      const selection = { tail: LINES, timestamps: true, operatorNamespace };
      const flags = { flags: access.flags };
      return [source, await kubectl(logCommand(flags, name, source, selection)).catch(messageOf)] as const;
    }),
  );
  const kubernetes = await access.client.read('/version').catch(messageOf);

  const redactor = new Redactor();
  redactor.learn([cluster, objects, operator]);
  const overview = overviewOf(await readClusterState(access, cluster, now));
  const files = [
    ['status.txt', redactor.text(describeCluster(overview, now))],
    ['versions.json', redactor.json({ plugin: version, kubernetes })],
    ['openbaocluster.json', redactor.json(cluster)],
    ...objects.map(([kind, items]) => [`${kind}.json`, redactor.json(items)]),
    ['operator.json', redactor.json(operator.filter(isOperator))],
    ['events.txt', redactor.text(describeEvents(events))],
    ...logs.map(([source, text]) => [`${source}.log`, redactor.text(text)]),
    ...(missing.length === 0
      ? []
      : [['missing.txt', `You may not list: ${[...new Set(missing)].join(', ')}`]]),
  ];
  return Object.fromEntries(files.map(([file = '', text = '']) => [file, `${text}\n`]));
}

/** Whether an object belongs to a cluster: the report leaves out others in the namespace. */
function concerns({ metadata, ...object }: Stored<KubeObject>, cluster: string): boolean {
  const { spec } = object as { readonly spec?: { readonly cluster?: string } };
  return metadata.labels?.['app.kubernetes.io/instance'] === cluster || spec?.cluster === cluster;
}

const isOperator = ({ metadata }: Stored<KubeObject>): boolean =>
  metadata.labels?.['app.kubernetes.io/name'] === 'openbao-operator';

function describeEvents(events: readonly Stored<Wire<CoreV1Event>>[]): string {
  return events
    .map(({ metadata, lastTimestamp, involvedObject, type, reason, message }) => {
      const about = `${involvedObject.kind ?? ''}/${involvedObject.name ?? ''}`;
      return [lastTimestamp ?? metadata.creationTimestamp, type, reason, about, message].join('  ');
    })
    .toSorted()
    .join('\n');
}

/**
 * Writes files as one archive that `tar` reads.
 * @param path of the archive; its folder has to be there
 * @throws {Failure} `config` when it cannot be written
 */
export async function writeArchive(path: string, files: Readonly<Record<string, string>>): Promise<void> {
  const folder = 'openbao-report';
  const scratch = await mkdtemp(join(tmpdir(), 'openbao-'));
  try {
    await mkdir(join(scratch, folder));
    for (const [name, text] of Object.entries(files)) await writeFile(join(scratch, folder, name), text);
    const tar = spawn('tar', ['-czf', resolve(path), '-C', scratch, folder], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const errors: Buffer[] = [];
    tar.stderr.on('data', (chunk: Buffer) => errors.push(chunk));
    const [code] = (await once(tar, 'close')) as [number];
    if (code !== 0) throw new Error(Buffer.concat(errors).toString().trim());
  } catch (error) {
    throw new Failure('config', `${path}: the archive could not be written: ${messageOf(error)}`, {
      hint: `Choose a file in a folder that you may write with --file; ${dirname(resolve(path))} has to be there, and the program tar.`,
    });
  } finally {
    await rm(scratch, { recursive: true });
  }
}
