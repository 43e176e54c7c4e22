import { stringify } from 'yaml';
import { DEFAULT_OPENBAO_VERSION } from '../../src/api/cluster/spec.ts';
import { crdOf, type KindDefinition } from '../../src/api/crd.ts';

/** Maximum size of a CRD. `kubectl apply` stores all of it in an annotation, which is limited to 262,144 bytes; this leaves room to grow. */
const MAX_BYTES = 150_000;

/**
 * The template of the chart that installs the CRD of a kind.
 *
 * A template, not a file in `crds/`: Helm never upgrades those.
 */
export function crdTemplate(definition: KindDefinition): string {
  const { apiVersion, kind, metadata, spec } = crdOf(definition);
  const { name } = metadata as { name: string };
  const text = stringify({ spec }, { lineWidth: 0, aliasDuplicateObjects: false });
  if (text.length > MAX_BYTES) throw new Error(`the CRD ${name} has more than ${MAX_BYTES} bytes`);
  return `{{- /* Made by "make docs" from src/api: change it there. */}}
{{- if .Values.crds.install }}
apiVersion: ${String(apiVersion)}
kind: ${String(kind)}
metadata:
  name: ${name}
  labels: {{- include "openbao-operator.labels" . | nindent 4 }}
  {{- if .Values.crds.keep }}
  annotations: { helm.sh/resource-policy: keep }
  {{- end }}
${chosenDefaults(escape(text))}{{- end }}
`;
}

/** The version of OpenBao is the one default that an installation may choose. */
function chosenDefaults(text: string): string {
  return text.replace(
    `default: ${DEFAULT_OPENBAO_VERSION}\n`,
    'default: {{ include "openbao-operator.defaultVersion" . | quote }}\n',
  );
}

/** Escapes text so that Helm prints it unchanged. */
function escape(text: string): string {
  return text.replaceAll('{{', '{{ "{{" }}');
}
