import type { RecoveredSecret } from '../../api/recovered.ts';
import { BAO } from '../../printed/bao.ts';
import type { KvPath } from '../common/paths.ts';

/** Instructions for writing a secret back from a file. */
export function describeWriteBack(
  secret: KvPath & Pick<RecoveredSecret, 'metadata' | 'mountRequiresCas' | 'program'>,
  file: string,
): string {
  if (secret.name.endsWith(' ')) {
    return 'The name ends with a space, which bao would remove: write the secret back through the HTTP API.';
  }
  const cas = secret.metadata.cas_required === true || secret.mountRequiresCas === true;
  const command = BAO.putSecret({ ...secret, file, cas });
  const flags = metadataFlags(secret.metadata);
  const metadata = BAO.putMetadata({ ...secret, settings: flags });
  return [
    ...(flags.length === 0 ? [] : [`If its metadata is gone too, first run: ${metadata}`]),
    ...customMetadata(secret.metadata)
      .filter(([key]) => key.includes('='))
      .map(
        ([key]) =>
          `bao cannot write the custom metadata ${JSON.stringify(key)}, whose key contains =: use the HTTP API, ` +
          'or recover it with --to.',
      ),
    `To bring the secret back: ${command}`,
    ...(cas ? ['If the secret still has versions, give the latest as -cas.'] : []),
  ].join('\n');
}

/** The settings that `bao kv metadata put` has flags for. */
const SETTINGS = ['max_versions', 'cas_required', 'delete_version_after'];

function customMetadata(metadata: RecoveredSecret['metadata']): [string, string][] {
  return Object.entries((metadata.custom_metadata ?? {}) as Record<string, string>);
}

function metadataFlags(metadata: RecoveredSecret['metadata']): string[] {
  // bao ends the key at the first =.
  const custom = customMetadata(metadata).filter(([key]) => !key.includes('='));
  return [
    ...SETTINGS.filter((name) => name in metadata).map(
      (name) => `-${name.replaceAll('_', '-')}=${String(metadata[name])}`,
    ),
    ...custom.map(([key, value]) => `-custom-metadata=${key}=${value}`),
  ];
}
