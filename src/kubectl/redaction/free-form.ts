/** The fields in which users write anything, each with the rule that picks what is known to be harmless. */
import * as z from 'zod';
import { parseJson } from '../../base/json.ts';
import {
  HARMLESS_SERVER_SETTINGS,
  harmlessPartOf,
  isHarmlessAnnotation,
  isHarmlessSealOption,
  isHarmlessVariable,
  isPlainPolicy,
  isReference,
  isSecretName,
  KUBERNETES_FIELDS,
  KUBERNETES_MAPS,
  OWN_PROBE_PATH,
  SET_UP_FIELDS,
} from './harmless.ts';

/** A field, and the object that has it. */
export interface ObjectField {
  readonly name: string;
  readonly owner: Readonly<Record<string, unknown>>;
}

/** A string or number somewhere in a free-form field. */
interface Leaf extends ObjectField {
  readonly text: string;
  readonly isNumber: boolean;
  /** The fields that lead to it, beginning with its own. */
  readonly fields: readonly ObjectField[];
  /** The item before it in a list. */
  readonly previous: unknown;
}

/** How a value is hidden. */
interface Hidden {
  /** Its start, if that is harmless. */
  readonly shown?: string;
  /** The texts to hide in logs too. */
  readonly inLogs?: readonly string[];
}

/** Says how a value is hidden; undefined for a value that is known to be harmless. */
export type RedactionRule = (leaf: Leaf) => Hidden | undefined;

/**
 * Fewest characters of an unknown value that is looked for in logs. Shorter values are hidden only where they are set,
 * since in logs they would match ordinary words.
 */
const MIN_UNKNOWN_LENGTH = 12;
const LONG_WORD = new RegExp(`[\\w+~-]{${MIN_UNKNOWN_LENGTH},}`, 'g');

/** The rule for what is known to be secret. */
export const secret: RedactionRule = ({ text }) => ({ inLogs: [text] });

const unknown = (text: string): Hidden => ({ inLogs: text.length >= MIN_UNKNOWN_LENGTH ? [text] : [] });

/** A value that OpenBao takes apart, such as headers or a URL: its log may show a token without the rest. */
const unknownWithParts = (text: string): Hidden => ({
  inLogs: [...(unknown(text).inLogs ?? []), ...(text.match(LONG_WORD) ?? [])],
});

/** The `headers` of an audit device, if OpenBao reads all their values from files or variables. */
const referringHeaders = z.record(z.string(), z.array(z.string().refine(isReference)));

const serverSetting: RedactionRule = ({ name, text }) => {
  if (HARMLESS_SERVER_SETTINGS.has(name) || isReference(text) || /^(true|false)$/.test(text)) return undefined;
  if (name === 'headers' && referringHeaders.safeParse(parseJson(text)).success) return undefined;
  return unknownWithParts(text);
};

const sealOption: RedactionRule = (leaf) => {
  const [, config, option = ''] = namesFrom('unseal', leaf.fields);
  return config !== 'config' || isHarmlessSealOption(option, leaf.text) ? undefined : secret(leaf);
};

/** Requests that set up mounts, logins and policies. All others write secrets. */
const SET_UP = /^(sys\/|auth\/[^/]+\/(role|config)\b)/;

const request: RedactionRule = (leaf) => {
  const { name, text, fields } = leaf;
  // selfInit, requests, and a field of the request.
  const [, , body, inBody] = namesFrom('selfInit', fields);
  if (inBody === undefined && body !== 'data') return undefined;
  const path = fields.findLast((field) => field.name === body)?.owner.path;
  if (body === 'data' && !SET_UP.test(String(path))) return secret(leaf);
  return SET_UP_FIELDS.has(name) || (name === 'policy' && isPlainPolicy(text)) ? undefined : unknown(text);
};

/** Maps of volumes whose keys a driver defines. */
const DRIVER_OPTIONS: ReadonlySet<string> = new Set(['volumeAttributes', 'options']);

const kubernetesField: RedactionRule = (leaf) => {
  const { name, owner, text, fields } = leaf;
  const parent = fields[1]?.name ?? '';
  if (DRIVER_OPTIONS.has(parent)) return {};
  if (parent === 'annotations') return annotation(leaf);
  if (name === 'args' || name === 'command') return argument(leaf);
  if (name === 'value') return isHarmlessVariable(String(owner.name)) ? undefined : unknown(text);
  return isKnownField(leaf, parent) ? undefined : {};
};

function isKnownField({ name, text, isNumber }: Leaf, parent: string): boolean {
  if (name === 'path') return parent !== 'httpGet' || OWN_PROBE_PATH.test(text);
  return isNumber || KUBERNETES_FIELDS.has(name) || KUBERNETES_MAPS.has(parent);
}

function argument({ text, previous }: Leaf): Hidden | undefined {
  const shown = harmlessPartOf(text);
  if (shown === text) return undefined;
  return { shown, inLogs: typeof previous === 'string' && isSecretName(previous) ? [text] : [] };
}

/**
 * The rule for annotations. Their values are not looked for in logs: they often repeat the names of clusters and
 * namespaces.
 */
const annotation: RedactionRule = ({ name }) => (isHarmlessAnnotation(name) ? undefined : {});

/** The names of the fields from the outermost one with this name inwards. */
function namesFrom(outermost: string, fields: readonly ObjectField[]): string[] {
  const names = fields.map(({ name }) => name).reverse();
  return names.slice(names.indexOf(outermost));
}

const each = (rule: RedactionRule, ...names: readonly string[]) => names.map((name) => [name, rule] as const);

/**
 * The rules by the name of their field, which is the same in the spec and in the objects that the operator makes of it.
 */
const RULES: ReadonlyMap<string, RedactionRule> = new Map([
  ...each(serverSetting, 'configuration'),
  ...each(sealOption, 'unseal'),
  ...each(request, 'selfInit'),
  ...each(annotation, 'annotations', 'podAnnotations', 'serviceAccountAnnotations'),
  ...each(() => ({}), 'tags'),
  ...each(kubernetesField, 'containers', 'initContainers', 'ephemeralContainers', 'sidecars', 'prePromotionHook'),
  ...each(kubernetesField, 'env', 'args', 'volumes', 'volumeMounts', 'claims'),
  ...each(kubernetesField, 'affinity', 'topologySpreadConstraints', 'allow'),
]);

/** The rule for everything in a field of this name; undefined unless it is free-form. */
export function ruleFor(name: string): RedactionRule | undefined {
  return RULES.get(name);
}
