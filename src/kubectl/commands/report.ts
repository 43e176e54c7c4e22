import { writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import type { CoreV1Event } from '@kubernetes/client-node';
import type { Command } from 'commander';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { OpenBaoRestore } from '../../api/restore.ts';
import { TAR_BLOCK, tarFile } from '../../archive/tar-header.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import type { HelpText } from '../../base/help.ts';
import { CoreEvent } from '../../kube/events.ts';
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
import { isPartOf } from '../../model/names.ts';
import { clusterNameIn, OpenBaoRestores } from '../../model/restores.ts';
import type { Access, ReadOnlyClient } from '../connection/access.ts';
import { readKubectl } from '../connection/kubectl.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import { Redactor } from '../redaction/redact.ts';
import { describeCluster } from '../render/status.ts';
import { readClusterState } from '../state/cluster-state.ts';
import { findCluster } from '../state/find-cluster.ts';
import { listIfAllowed } from '../state/if-allowed.ts';
import { logCommand, sourcesOf } from '../state/log-selection.ts';
import { clusterCommand, type Context } from './context.ts';
import { type OperatorFlags, operatorNamespaceOption } from './flags.ts';

const HELP: HelpText = {
  details:
    'Contains specs, statuses, events and logs. Secrets and ConfigMaps are left out. ' +
    'Free-form fields, such as spec.configuration and annotations, show only values that are known to be harmless. ' +
    'Names and labels stay, and logs may have anything. Review it before you publish it.',
  examples: [
    {
      comment: 'Write the archive of the cluster bao',
      command: 'kubectl openbao report bao --file report.tar.gz',
    },
  ],
};

/** `kubectl openbao report`. */
export function reportCommand({ connect, print, version, signal }: Context): Command {
  return clusterCommand('report', 'collect an archive for a bug report, without secrets', HELP)
    .option('--file <path>', 'archive to write; default: openbao-report-CLUSTER.tar.gz')
    .addOption(operatorNamespaceOption())
    .action(async (name: string | undefined, options: OperatorFlags & { readonly file?: string }) => {
      const access = await connect('read');
      const cluster = await findCluster(access, name);
      const { file = `openbao-report-${cluster.metadata.name}.tar.gz`, operatorNamespace } = options;
      const files = await collectReport({
        access,
        cluster,
        operatorNamespace,
        version,
        now: new Date(),
        kubectl: (args) => readKubectl(args, signal),
      });
      await writeReport(file, files);
      print(`${file}: ${Object.keys(files).join(', ')}`);
    });
}

/**
 * Writes the files of a report as a tar.gz.
 * @throws {Failure} `config` if the file cannot be written
 */
export async function writeReport(path: string, files: Readonly<Record<string, string>>): Promise<void> {
  try {
    await writeFile(path, archiveOf('openbao-report', files));
  } catch (error) {
    throw new Failure('config', `${path}: the archive could not be written: ${messageOf(error)}`, {
      hint: 'Use --file to choose a path in an existing folder that you may write to.',
      cause: error,
    });
  }
}

/** The kinds in a report. Never Secrets, nor ConfigMaps, which may contain anything. */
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

/** The input of {@link collectReport}. */
export interface ReportInput {
  readonly access: Access<ReadOnlyClient>;
  readonly cluster: Stored<OpenBaoCluster>;
  readonly operatorNamespace: string;
  readonly version: string;
  readonly now: Date;
  /** Runs kubectl and returns its output. */
  readonly kubectl: (args: readonly string[]) => Promise<string>;
}

/** Collects the files of a report by name: objects, events and logs, all redacted. */
export async function collectReport(input: ReportInput): Promise<Record<string, string>> {
  const { access, cluster, operatorNamespace, version, now, kubectl } = input;
  const { name, namespace } = cluster.metadata;
  const scope = { client: access.client, namespace };
  const missing: string[] = [];
  const objects = await Promise.all(
    KINDS.map(
      async (kind) =>
        [kind.plural, (await listIfAllowed(scope, kind, missing)).filter((object) => concerns(object, name))] as const,
    ),
  );
  const operator = await listIfAllowed({ ...scope, namespace: operatorNamespace }, Deployment, missing);
  const known = new Set(objects.flatMap(([, items]) => items.map((item) => item.metadata.name)));
  // Pods that are gone have events too: their names begin with that of the cluster.
  const events = (await listIfAllowed(scope, CoreEvent, missing)).filter(
    ({ involvedObject: { name: about = '' } }) => about === name || about.startsWith(`${name}-`) || known.has(about),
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
  const overview = overviewOf(await readClusterState(access, cluster, { operatorNamespace, now }));
  const files = [
    ['status.txt', redactor.text(String(describeCluster(overview, now)))],
    ['versions.json', redactor.json({ plugin: version, kubernetes })],
    ['openbaocluster.json', redactor.json(cluster)],
    ...objects.map(([kind, items]) => [`${kind}.json`, redactor.json(items)]),
    ['operator.json', redactor.json(operator.filter(isOperator))],
    ['events.txt', redactor.text(describeEvents(events))],
    ...logs.map(([source, text]) => [`${source}.log`, redactor.text(text)]),
    ...(missing.length === 0 ? [] : [['missing.txt', `You may not list: ${[...new Set(missing)].join(', ')}`]]),
  ];
  return Object.fromEntries(files.map(([file = '', text = '']) => [file, `${text}\n`]));
}

/** Whether an object belongs to a cluster: the report leaves out others in the namespace. */
function concerns(object: Stored<KubeObject>, cluster: string): boolean {
  return isPartOf(cluster, object) || clusterNameIn(object as OpenBaoRestore) === cluster;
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

/** Packs text files into a tar.gz, below one folder. */
function archiveOf(folder: string, files: Readonly<Record<string, string>>): Buffer {
  const entries = Object.entries(files).flatMap(([name, text]) => tarFile(`${folder}/${name}`, Buffer.from(text)));
  return gzipSync(Buffer.concat([...entries, Buffer.alloc(2 * TAR_BLOCK)]));
}
