import { posix } from 'node:path';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { isOlder } from '../base/version.ts';
import { versionOf } from './image-version.ts';

/** The plugin of a seal, as the spec has it. */
export type Plugin = NonNullable<ClusterSpec['unseal']['plugin']>;

/** Seals that were built into OpenBao before {@link WITHOUT_SEALS}. */
export const MOVED_OUT: ReadonlySet<string> = new Set([
  'alicloudkms',
  'awskms',
  'azurekeyvault',
  'gcpckms',
  'ocikms',
  'pkcs11',
]);
/** The first version without the seals in {@link MOVED_OUT}. */
export const WITHOUT_SEALS = '2.7.0';
/** The first version that takes seals from plugins. */
const WITH_PLUGINS = '2.6.0';

/**
 * The seal plugin that members of an image use; undefined if the seal is built in. An image without a version in its
 * tag counts as new.
 */
export function sealPluginOf({ unseal }: ClusterSpec, image: string): Plugin | undefined {
  const isOwn = isOlder(versionOf(image), MOVED_OUT.has(unseal.type) ? WITHOUT_SEALS : WITH_PLUGINS);
  return isOwn ? undefined : unseal.plugin;
}

/**
 * The server configuration for the seal plugin.
 * @param image of the members
 * @param folder for downloaded plugins, unless the user sets one
 */
export function pluginSettings(spec: ClusterSpec, image: string, folder: string): object {
  const { unseal, configuration = {} } = spec;
  const plugin = sealPluginOf(spec, image);
  if (plugin === undefined) return {};
  const source = plugin.image === undefined ? fileOf(plugin) : imageOf(plugin, plugin.image, versionOf(image));
  const declared = [configuration.plugin ?? []].flat();
  return {
    plugin_directory: folder,
    ...source.settings,
    ...(configuration.plugin_directory !== undefined && { plugin_directory: configuration.plugin_directory }),
    plugin: [...declared, { kms: { [unseal.type]: { ...source.plugin, sha256sum: plugin.sha256 } } }],
  };
}

/** The settings for one plugin, and those for all plugins. */
interface Source {
  readonly plugin: object;
  readonly settings: object;
}

function fileOf({ file = '' }: Plugin): Source {
  return { plugin: { command: posix.basename(file) }, settings: { plugin_directory: posix.dirname(file) } };
}

function imageOf({ version, binaryName }: Plugin, image: string, openbao: string | undefined): Source {
  // Before 2.7 OpenBao needs the name of the binary. In the official images it is the name of the image.
  const findsName = openbao !== undefined && !isOlder(openbao, WITHOUT_SEALS);
  const name = binaryName ?? (findsName ? undefined : posix.basename(image));
  return {
    plugin: { image, version, ...(name !== undefined && { binary_name: name }) },
    settings: { plugin_auto_download: true },
  };
}
