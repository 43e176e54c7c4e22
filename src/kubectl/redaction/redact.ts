import { isRecord } from '../../base/json.ts';
import { type ObjectField, type RedactionRule, ruleFor, secret } from './free-form.ts';
import { isHarmlessSealOption, isSecretName } from './harmless.ts';

/** Replaces a secret. */
export const REDACTED = '[redacted]';

/** The end of a name that a secret is assigned to in a text. */
const ASSIGNED =
  '[\\w-]*(?:password|passwd|passphrase|secret|secret[-_]?id|token|sharedaccesssignature|' +
  '(?:api|private|account|access|secret|sas|shared|encryption)[-_]?key)';

/** Patterns of secrets in any text. The first group is kept. */
const FORMS: readonly RegExp[] = [
  // Before the host of a URL, and in its query.
  /(\b[a-z][a-z0-9+.-]*:\/\/)[^\s/@"']*:[^\s/"']*(?=@)/gi,
  /([?&](?:sig|[a-z-]*signature|[a-z-]*credential|[a-z-]*token|password|key)=)(?:[^&\s"'\\]|\\(?!"))+/gi,
  // URLs of healthchecks, Uptime Kuma and Slack, whose path is the credential.
  /(hc-ping\.com\/|hooks\.slack\.com\/|\/api\/push\/|\/ping\/(?=[\w-]{22}))[^\s"'\\]+/gi,
  // Assigned to a name: password=…, "secretKey": "…", AccountKey=…;
  new RegExp(String.raw`(\b${ASSIGNED}\\?["']?\s*=\s*\\?["']?)[^\s"',;&\\]+`, 'gi'),
  new RegExp(String.raw`(\b${ASSIGNED}\\?["']\s*:\s*\\?["'])[^"'\\]+`, 'gi'),
  /(\bx-vault-token\\?["']?\s*[:=]\s*\[?\\?["']?)[^\s"',\]\\]+/gi,
  /(\b(?:bearer|basic) )[\w.~+/=-]{8,}/gi,
  // Tokens of OpenBao and Vault, JWTs, keys of AWS and Azure, private keys.
  /()\b(?:hv[sbr]|[sbr])\.[\w-]{20,}(?:\.\w+)?/g,
  /()\beyJ[\w-]{8,}(?:\.[\w-]*){1,2}/g,
  /()\b(?:AKIA|ASIA)[A-Z0-9]{16}\b/g,
  /()[A-Za-z0-9+/]{86}==/g,
  /()-----BEGIN [A-Z ]*PRIVATE KEY-----[^"]*?(?:-----END [A-Z ]*PRIVATE KEY-----|(?=")|$)/g,
];

/** Fields that repeat the whole manifest, or its structure. */
const LEFT_OUT: ReadonlySet<string> = new Set(['kubectl.kubernetes.io/last-applied-configuration', 'managedFields']);

/** Fewest characters of a secret that is looked for in logs. Shorter secrets are words, which logs are full of. */
const MIN_SECRET_LENGTH = 6;

/** The options of a seal, without those that may open it. */
export function redactSealOptions(options: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [name, isHarmlessSealOption(name, value) ? value : REDACTED]),
  );
}

/** Removes secrets from a report. It learns those in manifests, to find them in logs too. */
export class Redactor {
  readonly #known = new Set<string>();

  /** Remembers the secrets in an object, such as the passwords of `spec.selfInit`. Do so before anything is written. */
  learn(value: unknown): void {
    const found = (text: string): void => {
      if (text.length >= MIN_SECRET_LENGTH) for (const form of formsOf(text)) this.#known.add(form);
    };
    mask(value, { fields: [], found });
  }

  /** An object as JSON without secrets. */
  json(value: unknown): string {
    return this.text(JSON.stringify(mask(value, { fields: [] }), undefined, 2));
  }

  /** A text without secrets. */
  text(text: string): string {
    // The longest first: one may be the beginning of another.
    const known = [...this.#known].toSorted((one, other) => other.length - one.length);
    const rest = known.reduce((left, one) => left.replaceAll(one, REDACTED), text);
    return FORMS.reduce((left, form) => left.replace(form, `$1${REDACTED}`), rest);
  }
}

/** How a text may be written elsewhere: as it is, in JSON, in a URL, and in a Secret. */
function formsOf(text: string): string[] {
  const inJson = JSON.stringify(text).slice(1, -1);
  return [text, inJson, encodeURIComponent(text), Buffer.from(text).toString('base64')];
}

/** Where a value stands. */
interface Place {
  /** The fields that lead to it, the innermost first. */
  readonly fields: readonly ObjectField[];
  /** The rule of the outermost free-form field in `fields`. */
  readonly rule?: RedactionRule | undefined;
  /** The item before it in a list. */
  readonly previous?: unknown;
  /** Gets each text that has to be hidden in logs too. */
  readonly found?: ((text: string) => void) | undefined;
}

/** A copy of a value without secret fields, and with only the harmless parts of free-form ones. */
function mask(value: unknown, place: Place): unknown {
  if (Array.isArray(value)) return value.map((item: unknown, at) => mask(item, { ...place, previous: value[at - 1] }));
  if (isRecord(value)) return maskFields(value, place);
  return typeof value === 'string' || typeof value === 'number' ? maskLeaf(value, place) : value;
}

function maskFields(owner: ObjectField['owner'], { fields, rule, found }: Place): object {
  const kept = Object.entries(owner).filter(([name]) => !LEFT_OUT.has(name));
  return Object.fromEntries(
    kept.map(([name, value]) => {
      const inner = { fields: [{ name, owner }, ...fields], found };
      if (!isSecretField(name, value, owner)) return [name, mask(value, { ...inner, rule: rule ?? ruleFor(name) })];
      // The body of a request that sets something up has names too, which logs should keep.
      mask(value, { ...inner, rule: (name === 'data' ? rule : undefined) ?? secret });
      return [name, REDACTED];
    }),
  );
}

function maskLeaf(value: string | number, { fields, rule, previous, found }: Place): string | number {
  const [field] = fields;
  if (field === undefined || rule === undefined || value === '') return value;
  const hidden = rule({
    ...field,
    fields,
    previous,
    text: String(value),
    isNumber: typeof value === 'number',
  });
  if (hidden === undefined) return value;
  for (const text of hidden.inLogs ?? []) found?.(text);
  return `${hidden.shown ?? ''}${REDACTED}`;
}

/** Volumes of pods, which only name their contents. */
const VOLUMES: ReadonlySet<string> = new Set(['secret', 'serviceAccountToken']);

/** Whether the whole value of a field is secret: by its name, or by that of the variable whose value it is. */
function isSecretField(name: string, value: unknown, owner: ObjectField['owner']): boolean {
  if (value === undefined || typeof value === 'boolean') return false;
  if (typeof value === 'object' && VOLUMES.has(name)) return false;
  return isSecretName(name === 'value' && typeof owner.name === 'string' ? owner.name : name);
}
