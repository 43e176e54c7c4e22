import { DEVICE_SEAL, type RehearsalSpec } from '../../api/cluster/rehearsal.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import type { Pod } from '../../kube/kinds.ts';
import { certificateOf, type ClusterNames } from '../../model/names.ts';
import { sealPluginOf } from '../../model/seal-plugin.ts';
import { PATHS } from '../../model/server-pod.ts';
import { CONFIGURATION_FILE } from './configuration.ts';
import { registryVolumes, sidecarOf } from './stateful-set.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Container = PodSpec['containers'][number];
type Volume = NonNullable<PodSpec['volumes']>[number];
type Mount = NonNullable<Container['volumeMounts']>[number];

/** File with the seal stanza in the Secret of `sealSecretRef`. */
const SEAL_FILE = 'seal.json';

/** The cluster whose seal a rehearsal uses. */
export interface SealInput {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
  readonly rehearsal: RehearsalSpec;
  /** Image of the OpenBao that opens the backup. */
  readonly server: string;
}

/** What the pod of a rehearsal needs to use the seal. Files are where the members have them. */
export interface RehearsalSeal {
  /** The file with the seal stanza; none if the sandbox has to stay sealed. */
  readonly file?: string;
  /** Path of its plugin, in the image of the server or in one of the mounts. */
  readonly plugin?: string | undefined;
  readonly volumes: readonly Volume[];
  readonly mounts: readonly Mount[];
  /** The members' init containers that put the plugin into a volume. */
  readonly initContainers: readonly Container[];
}

const SEALED: RehearsalSeal = { volumes: [], mounts: [], initContainers: [] };

/** The seal of a cluster, as far as a pod without the image of its members can use it. */
export function rehearsalSeal({ names, spec, rehearsal, server }: SealInput): RehearsalSeal {
  const key = (secretName: string): Volume => ({
    name: 'unseal',
    secret: { secretName, defaultMode: 0o440 },
  });
  if (spec.external !== undefined) {
    const { sealSecretRef } = rehearsal;
    if (sealSecretRef === undefined) return SEALED;
    const volumes = [key(sealSecretRef.name)];
    return { ...SEALED, file: `${PATHS.unseal}/${SEAL_FILE}`, volumes, mounts: volumes.map(mountOf) };
  }
  if (spec.unseal.type === DEVICE_SEAL) return SEALED;
  // The server of a transit seal often has a certificate from the same CA as the members.
  const items = [{ key: 'ca.crt', path: 'ca.crt' }];
  const authority = { name: 'tls', secret: { secretName: certificateOf(names, spec), items } };
  const own: Volume[] = [
    { name: 'config', configMap: { name: names.config } },
    spec.unseal.type === 'static' ? key(names.unsealKey) : authority,
    ...registryVolumes(spec, server),
  ];
  const plugin = sealPluginOf(spec, server)?.file;
  const given = filesOf(spec, plugin);
  return {
    file: `${PATHS.config}/${CONFIGURATION_FILE}`,
    plugin,
    volumes: [...own, ...given.volumes],
    mounts: [...own.map(mountOf), ...given.mounts],
    initContainers: given.initContainers,
  };
}

/** Where members have one of the operator's volumes. */
function mountOf({ name }: Volume): Mount {
  return { name, mountPath: PATHS[name as keyof typeof PATHS], readOnly: true };
}

/**
 * Files that users have given to the members, such as the key of a service account or the plugin of the seal. Disks are
 * theirs alone, and so is their identity.
 */
function filesOf(spec: ClusterSpec, plugin = ''): RehearsalSeal {
  const mounts = (spec.volumeMounts ?? []) as readonly Mount[];
  const withPlugin = mounts.find(({ mountPath }) => `${plugin}/`.startsWith(mountPath.replace(/\/*$/, '/')))?.name;
  const given = ((spec.volumes ?? []) as readonly Volume[]).filter(
    (volume) => hasFiles(volume) || (volume.name === withPlugin && (volume.emptyDir ?? volume.image) !== undefined),
  );
  // The executor has volumes and containers too, perhaps with the same names.
  const renamed = (all: readonly Mount[] = []): Mount[] =>
    all.flatMap((mount) => {
      const index = given.findIndex(({ name }) => name === mount.name);
      return index < 0 ? [] : [{ ...mount, name: `member-${index}` }];
    });
  return {
    volumes: given.map((volume, index) => ({ ...volume, name: `member-${index}` })),
    mounts: renamed(mounts).map((mount) => ({ ...mount, readOnly: true })),
    initContainers: (spec.initContainers ?? [])
      .map(sidecarOf)
      .filter(({ volumeMounts = [] }) => volumeMounts.some(({ name }) => name === withPlugin))
      .map((one, index) => ({ ...one, name: `plugin-${index}`, volumeMounts: renamed(one.volumeMounts) })),
  };
}

function hasFiles({ secret, configMap, projected }: Volume): boolean {
  const isWithoutToken = projected?.sources?.every(({ serviceAccountToken }) => serviceAccountToken === undefined);
  return secret !== undefined || configMap !== undefined || isWithoutToken === true;
}
