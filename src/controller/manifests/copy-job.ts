import type { CopySpec } from '../../api/cluster/copies.ts';
import { retentionSettings } from '../../api/retention-settings.ts';
import { type SettingName, SETTINGS } from '../../api/settings.ts';
import { withoutSecrets } from '../../api/target.ts';
import { configFrom } from '../../api/target-settings.ts';
import { copyJobName } from '../../health/copies.ts';
import { TARGET, targetUrl } from '../../health/target.ts';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { copyCredentials } from '../../model/copy-volumes.ts';
import { labelsOf, serverAddresses } from '../../model/names.ts';
import { type ExecutorInput, executorJob } from './executor-pod.ts';
import { backupResources } from './job-resources.ts';
import { notifyVariables } from './notify-variables.ts';

/**
 * Annotation of the pod with the destination's settings. It becomes the file of `--to`, so a copy needs no ConfigMap.
 */
const DESTINATION = 'openbao.org/copy-to';
const FOLDER = '/var/run/openbao/copy';

/** The Job that brings one copy up to date. It has the credentials of both stores, and no login to OpenBao. */
export function copyJob(input: ExecutorInput, copy: CopySpec): KubeManifest<Job> {
  const { names, spec, backup } = input;
  const { volumes, volumeMounts, env, credentialsDir } = copyCredentials(copy, backup.target.roleArn !== undefined);
  const name = copyJobName(names.cluster, copy.name);
  const file = `${copy.name}.json`;
  const items = [{ path: file, fieldRef: { fieldPath: `metadata.annotations['${DESTINATION}']` } }];
  const podAnnotations = {
    ...backup.podAnnotations,
    [DESTINATION]: destinationFile(input, copy, credentialsDir),
  };
  const extras = {
    // The parts in memory are those of the destination.
    resources: backupResources(spec, { ...backup, target: copy.target }),
    env: [...env, ...notifyVariables('copy', name, copy.notifySecretRef)],
    volumes: [...volumes, { name: 'copy', downwardAPI: { items } }],
    volumeMounts: [...volumeMounts, { name: 'copy', mountPath: FOLDER, readOnly: true }],
  };
  return {
    metadata: {
      name,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'copy'),
      annotations: { [TARGET]: targetUrl(copy.target) },
    },
    spec: executorJob(
      {
        ...input,
        backup: { ...backup, podAnnotations, retention: {} },
        isOffline: true,
        needsPermit: true,
        component: 'copy',
        extras,
      },
      'copy',
      '--scheduled',
      `--to=${FOLDER}/${file}`,
    ),
  };
}

function destinationFile({ names, spec }: ExecutorInput, copy: CopySpec, credentialsDir: string | undefined): string {
  const { target, retention } = copy;
  // The addresses show which restores went into this cluster.
  const others = {
    ...retentionSettings(retention),
    credentialsDir,
    address: serverAddresses(names, spec).join(),
  };
  return JSON.stringify({
    ...configFrom({ ...target, endpoint: target.endpoint && withoutSecrets(target.endpoint) }),
    ...Object.fromEntries(Object.entries(others).map(([name, value]) => [SETTINGS[name as SettingName].flag, value])),
  });
}
