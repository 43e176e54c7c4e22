import { stringify } from 'yaml';
import type { Platform } from '../platform.ts';

/** The file name of the manifest for krew, which takes the name of a plugin from it. */
export const KREW_FILE = 'openbao.yaml';

/** An archive with the plugin. */
export interface PluginArchive {
  readonly platform: Platform;
  /** Its file name. */
  readonly file: string;
  /** In hex. */
  readonly sha256: string;
  /** Path of the plugin inside of it. */
  readonly bin: string;
}

/**
 * The manifest with which krew installs the plugin.
 * @param repository the web address whose release has the archives; without it, krew needs `--archive`
 */
export function krewManifest(
  version: string,
  archives: readonly PluginArchive[],
  repository: string | undefined,
): string {
  const platforms = archives.map(({ platform, file, sha256, bin }) => {
    const [os, arch] = platform.split('-');
    const uri = repository === undefined ? file : `${repository}/releases/download/v${version}/${file}`;
    return { selector: { matchLabels: { os, arch } }, uri, sha256, bin };
  });
  const spec = {
    version: `v${version}`,
    homepage: repository,
    shortDescription: 'Inspect, back up and restore OpenBao clusters',
    description:
      'Shows the status of the clusters of openbao-operator, takes verified backups,\n' +
      'and restores a cluster or a single secret.\n',
    caveats:
      'For shell completion:\n  ln -s kubectl-openbao "${KREW_ROOT:-$HOME/.krew}/bin/kubectl_complete-openbao"\n',
    platforms,
  };
  const manifest = {
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'openbao' },
    spec,
  };
  // krew reads YAML 1.1, where more words need quotes.
  return stringify(manifest, { lineWidth: 0, version: '1.1' });
}
