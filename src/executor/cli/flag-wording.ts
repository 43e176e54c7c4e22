import { SETTINGS, type Setting } from '../../api/settings.ts';

/** A field in a message. It is no part of a path, a host name or a quoted value. */
const FIELD = /(?<![\w./"=-])(?:spec\.[a-z]\w*|target)(?:\.[a-z]\w*)+(?![\w/"-]|\.\w)/g;

/** Phrases for Kubernetes, and what replaces them. */
const PHRASES: readonly (readonly [RegExp, string])[] = [
  [/ \([^()]*(?:\bspec\.[a-z]|OpenBao(?:Cluster|Restore)|of the pod)[^()]*\)/g, ''],
  [/, or (?:in )?spec\.[\w.]*\w(?: in an OpenBaoCluster)?/g, ''],
  [/, and \.status\.[^.]*\.recent of the OpenBaoCluster the newest ones/g, ''],
  [/, and base64 under stringData, become/g, ' become'],
  [/ In a Secret, data takes [^.]*\./g, ''],
  [/\b(?:[Tt]he (?:credentials )?Secret|(?<!\.)credentialsSecretRef)\b/g, '--credentials-dir'],
  [/\bthe ServiceAccount of the (?:pod|backup)\b/g, 'this machine'],
  [/\bof the pod(?: or node| or of the environment)?\b/g, 'of this machine'],
  [
    / of the cluster is not configured for rehearsals\b/g,
    ' was not tried: add --seal-file to open the backup',
  ],
  [/\bCheck its pods\b/g, 'Check its servers'],
  [/\banother OpenBaoCluster\b/g, 'another origin'],
  [/\bWith usePathStyle false\b/g, 'Without --use-path-style'],
  [/\b(remove|with) roleArn\b/g, '$1 --role-arn'],
];

/** Rewords a message for a run without Kubernetes: flags in place of fields, and no pods or Secrets. */
export function withFlagWording(text: string): string {
  const reworded = PHRASES.reduce((rest, [phrase, other]) => rest.replace(phrase, other), text);
  return reworded.replace(FIELD, (name) => {
    const field = name.startsWith('target.') ? `spec.backup.${name}` : name;
    const setting = Object.values<Setting<unknown>>(SETTINGS).find(
      (each) => each.field === field || each.field === `${field}.roleArn`,
    );
    return setting === undefined ? name : `--${setting.flag}`;
  });
}
