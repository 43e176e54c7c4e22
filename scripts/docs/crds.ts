import { Document, isCollection, visit } from 'yaml';
import { DEFAULT_OPENBAO_VERSION } from '../../src/api/cluster/spec.ts';
import { crdOf, type KindDefinition } from '../../src/api/crd.ts';

/**
 * Maximum size of a CRD. `kubectl apply` stores all of it in an annotation, which is limited to 262,144 bytes; this
 * leaves room to grow.
 */
const MAX_BYTES = 200_000;

/**
 * The template of the chart that installs the CRD of a kind.
 *
 * A template, not a file in `crds/`: Helm never upgrades those.
 */
export function crdTemplate(definition: KindDefinition): string {
  const { apiVersion, kind, metadata, spec } = crdOf(definition, { isBrief: true });
  const { name } = metadata as { name: string };
  const text = compactYaml({ spec });
  if (text.length > MAX_BYTES) throw new Error(`the CRD ${name} has more than ${MAX_BYTES} bytes`);
  return `{{- /* Made by "make docs" from src/api: change it there. */}}
{{- include "openbao-operator.checkValues" . -}}
{{- if include "openbao-operator.crds" (list . "install") }}
apiVersion: ${String(apiVersion)}
kind: ${String(kind)}
metadata:
  name: ${name}
  labels: {{- include "openbao-operator.labels" . | nindent 4 }}
  {{- if include "openbao-operator.crds" (list . "keep") }}
  annotations: {{- include "openbao-operator.keep" . | nindent 4 }}
  {{- end }}
${chosenDefaults(escape(text))}{{- end }}
`;
}

/** YAML with each plain field, plain list and rule on one line: otherwise half of a deep schema is indentation. */
function compactYaml(value: object): string {
  const document = new Document(value, { aliasDuplicateObjects: false });
  visit(document, {
    Map: (_key, map) => {
      const isPlain = (map.has('type') || map.has('rule')) && !map.items.some((pair) => isCollection(pair.value));
      // The default version is replaced by its line.
      if (isPlain && map.get('default') !== DEFAULT_OPENBAO_VERSION) map.flow = true;
    },
    Seq: (_key, list) => {
      if (!list.items.some(isCollection)) list.flow = true;
    },
  });
  return document.toString({ lineWidth: 0, indentSeq: false, flowCollectionPadding: false });
}

/**
 * Makes a CRD take its default version of OpenBao from the chart's values. That is the one default that an installation
 * may choose.
 */
function chosenDefaults(text: string): string {
  const chosen = 'include "openbao-operator.defaultVersion" .';
  // Members report their version without a variant such as `-ubi`.
  const reported = `${chosen} | splitList "-" | first`;
  return text
    .replace(`default: ${DEFAULT_OPENBAO_VERSION}\n`, `default: {{ ${chosen} | quote }}\n`)
    .replace(`version != "${DEFAULT_OPENBAO_VERSION}"`, `version != {{ ${chosen} | quote }}`)
    .replace(`startsWith("${DEFAULT_OPENBAO_VERSION}")`, `startsWith({{ ${reported} | quote }})`);
}

/** Escapes text so that Helm prints it unchanged. */
function escape(text: string): string {
  return text.replaceAll('{{', '{{ "{{" }}');
}
