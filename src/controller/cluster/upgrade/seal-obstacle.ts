import { posix } from 'node:path';
import type { ClusterSpec } from '../../../api/cluster/spec.ts';
import { isOlder } from '../../../base/version.ts';
import { versionOf } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';
import { MOVED_OUT, type Plugin, sealPluginOf, WITHOUT_SEALS } from '../../../model/seal-plugin.ts';
import { hasOtherVersion, isKnownVersion } from './known-version.ts';

/**
 * Why members of an image could not start with the seal that the spec asks for, and the fix; undefined where they can,
 * or the version of the image is not known.
 */
export function whySealFails(spec: ClusterSpec, image: string, members: readonly Member[]): string | undefined {
  if (members.some(hasOtherVersion)) return undefined;
  const plugin = sealPluginOf(spec, image);
  return plugin === undefined ? whyPluginMissing(spec, versionOf(image)) : whyNotFound(spec, plugin);
}

function whyPluginMissing({ unseal: { type }, configuration }: ClusterSpec, version = ''): string | undefined {
  const bringsIt = !MOVED_OUT.has(type) || !isKnownVersion(version) || isOlder(version, WITHOUT_SEALS);
  if (bringsIt || declaresPlugin(configuration?.plugin, type)) return undefined;
  return (
    `spec.unseal.plugin is missing: OpenBao ${version} does not include the seal ${type}, ` +
    'and members could not unseal. Set the ' +
    'image, version and sha256 of its plugin there, or stay with 2.6'
  );
}

/** Why OpenBao would not find the plugin of the seal. OpenBao runs plugins of one folder only. */
function whyNotFound({ configuration }: ClusterSpec, { file }: Plugin): string | undefined {
  const folder = configuration?.plugin_directory;
  if (file === undefined || typeof folder !== 'string' || posix.resolve(folder) === posix.dirname(file))
    return undefined;
  return (
    'spec.unseal.plugin.file is not in the folder of spec.configuration.plugin_directory, ' +
    'where OpenBao looks for all plugins: ' +
    'put them into one folder'
  );
}

/** Whether the settings of the user declare a plugin for a seal. OpenBao takes several forms of that. */
function declaresPlugin(plugins: unknown, type: string): boolean {
  const text = JSON.stringify(plugins ?? []);
  return ['kms', type].every((word) => text.includes(JSON.stringify(word)));
}
