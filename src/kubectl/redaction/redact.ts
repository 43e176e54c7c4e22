import { SECRET_FIELD } from '../../telemetry/log.ts';
import { harmlessPartOf, isHarmlessSealOption, isHarmlessVariable } from './harmless.ts';

/** Replaces a secret. */
export const REDACTED = '[redacted]';

/** Names of secret fields and variables, beyond those that our logs hide: reports include other programs too. */
const SECRET_NAME =
  /(secret|secret_?id|(api|private|account|access|sas|shared|encryption)[-_]?key|signature|(^|[-_])(pin|pass|passwd|pwd))$/i;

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

/** Contains the whole manifest, including `data` of `selfInit`. */
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** Requests of `selfInit` that set up logins and policies: only fields with the name of a secret hold one. */
const SET_UP = /^(sys\/|auth\/[^/]+\/(role|config)\b)/;

/** Shorter values of unknown variables are hidden where they are set, but not looked for in logs, where they would match ordinary words. */
const MIN_UNKNOWN_LENGTH = 12;

/** The options of a seal, without those that may open it. */
export function redactSealOptions(options: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [
      name,
      isHarmlessSealOption(name, value) ? value : REDACTED,
    ]),
  );
}

/** Removes secrets from a report. It learns those in manifests, to find them in logs too. */
export class Redactor {
  readonly #known = new Set<string>();

  /** Remembers the secrets in an object, such as the passwords of `spec.selfInit`. Do so before anything is written. */
  learn(value: unknown, isSecret = false): void {
    if (typeof value === 'string') {
      // Shorter ones are words, which logs are full of.
      if (isSecret && value.length >= 6) for (const form of formsOf(value)) this.#known.add(form);
    } else if (Array.isArray(value)) {
      for (const item of value) this.learn(item, isSecret);
    } else if (typeof value === 'object' && value !== null) {
      this.#learnFields(value as Record<string, unknown>, isSecret);
    }
  }

  /** An object as JSON without secrets. */
  json(value: unknown): string {
    const text = JSON.stringify(
      value,
      (name, inner: unknown) => {
        if (name === LAST_APPLIED || name === 'managedFields') return undefined;
        if (isSecretField(name, inner)) return REDACTED;
        return redactFreeForm(name, inner);
      },
      2,
    );
    return this.text(text);
  }

  /** A text without secrets. */
  text(text: string): string {
    // The longest first: one may be the beginning of another.
    const known = [...this.#known].toSorted((one, other) => other.length - one.length);
    const rest = known.reduce((left, secret) => left.replaceAll(secret, REDACTED), text);
    return FORMS.reduce((left, form) => left.replace(form, `$1${REDACTED}`), rest);
  }

  #learnFields(fields: Record<string, unknown>, isSecret: boolean): void {
    const { path, data } = fields;
    if (typeof path === 'string' && data !== undefined) this.learn(data, isSecret || !SET_UP.test(path));
    if (isSecretVariable(fields)) this.learn(fields.value, true);
    for (const [name, inner] of Object.entries(fields)) {
      this.learn(freeFormSecrets(name, inner), true);
      if (inner !== data) this.learn(inner, isSecret || isSecretField(name, inner));
    }
  }
}

/** How a text may be written elsewhere: as it is, in JSON, in a URL, and in a Secret. */
function formsOf(text: string): string[] {
  const inJson = JSON.stringify(text).slice(1, -1);
  return [text, inJson, encodeURIComponent(text), Buffer.from(text).toString('base64')];
}

/** Volumes of pods, which only name their contents. */
const VOLUMES: ReadonlySet<string> = new Set(['secret', 'serviceAccountToken']);

/** Whether the whole value of a field is secret. */
function isSecretField(name: string, value: unknown): boolean {
  const isHarmless = typeof value === 'boolean' || (typeof value === 'object' && VOLUMES.has(name));
  return value !== undefined && !isHarmless && isSecretName(name);
}

function isSecretName(name: string): boolean {
  return SECRET_FIELD.test(name) || SECRET_NAME.test(name);
}

/** A variable of a container whose name marks its value as secret. */
function isSecretVariable(value: unknown): value is { readonly name: string; readonly value: unknown } {
  if (typeof value !== 'object' || value === null) return false;
  const { name, value: inner } = value as { readonly name?: unknown; readonly value?: unknown };
  return typeof name === 'string' && inner !== undefined && isSecretName(name);
}

/** Fields of a container with its command line. */
const COMMAND_LINES: ReadonlySet<string> = new Set(['args', 'command']);

/** A free-form field, reduced to what is known to be harmless. Other fields stay as they are. */
function redactFreeForm(name: string, value: unknown): unknown {
  const options = sealOptionsIn(name, value);
  if (options !== undefined) return { ...(value as object), config: redactSealOptions(options) };
  if (!Array.isArray(value)) return isSecretVariable(value) ? { ...value, value: REDACTED } : value;
  if (COMMAND_LINES.has(name)) return value.map((argument) => redactArgument(String(argument)));
  if (name !== 'env') return value;
  return value.map((one: unknown) => (isUnknownVariable(one) ? { ...one, value: REDACTED } : one));
}

function redactArgument(argument: string): string {
  const shown = harmlessPartOf(argument);
  return shown === argument ? shown : shown + REDACTED;
}

/** The values in such a field that are also looked for in logs. */
function freeFormSecrets(name: string, value: unknown): unknown[] {
  const options = Object.entries(sealOptionsIn(name, value) ?? {});
  if (!Array.isArray(value))
    return options.filter((option) => !isHarmlessSealOption(...option)).map(([, text]) => text as unknown);
  if (COMMAND_LINES.has(name))
    return value.filter((_argument, at) => at > 0 && isSecretName(String(value[at - 1])));
  const variables = name === 'env' ? value.filter(isUnknownVariable) : [];
  return variables.map((one) => one.value).filter((text) => text.length >= MIN_UNKNOWN_LENGTH);
}

function sealOptionsIn(name: string, value: unknown): object | undefined {
  return name === 'unseal' ? (value as { readonly config?: object } | null | undefined)?.config : undefined;
}

function isUnknownVariable(variable: unknown): variable is { readonly name: string; readonly value: string } {
  const { name, value } = (variable ?? {}) as { readonly name?: unknown; readonly value?: unknown };
  return typeof value === 'string' && !isHarmlessVariable(String(name));
}
