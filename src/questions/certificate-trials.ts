/** The trials of an SSH or PKI role: for which names does it sign? */
import { isRecord } from '../base/json.ts';
import type { RulesByPolicy } from '../policies/policy-rules.ts';
import type { TrialQuestion } from './access-question.ts';
import { stringsIn } from './ask.ts';
import { type Caller, callerOf, holdersOf, policiesGranting } from './callers.ts';
import { typeOfMount } from './endpoints.ts';
import { type ActiveEntity, fillTemplate, isTemplate } from './entities.ts';
import { labelOfItem, type StoredItem } from './stored-items.ts';

type Requests = TrialQuestion['requests'];

/** The fields whose templates are tried. Each has a switch with its name and `_template`. */
const TRIED = ['allowed_users', 'default_user', 'allowed_domains', 'allowed_uri_sans'];

/** A request for a certificate without any name. Its private key was thrown away. */
const EMPTY_CSR = `-----BEGIN CERTIFICATE REQUEST-----
MIG7MGICAQAwADBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABPdwX2thbknLfBed
gv1+KwDjYagErtMp1k6I84VGXrGXm1q1aKpm5NV6+NrQcoRWbFdjE/zlwQbt/hEz
pWUESRWgADAKBggqhkjOPQQDAgNJADBGAiEAh9AEikfjn+kCPb5Rw2ieAwdzqCfR
Q0YN337L8quDNAsCIQC1qQjHOb/VwNb0G9jfZS6mDWx8rrsocgZ62TZObT4V2A==
-----END CERTIFICATE REQUEST-----`;

/** The trials for one role, and the templates that cannot be tried. */
export function certificateQuestions(
  role: StoredItem,
  rules: RulesByPolicy,
  callers: readonly Caller[],
): { readonly questions: TrialQuestion[]; readonly leftOut: string[] } {
  const { mount, name, fields } = role;
  const switchedOn = Object.keys(fields).flatMap(
    (key) => (fields[key] === true && /^(.*)_template$/.exec(key)?.[1]) || [],
  );
  const isSsh = mount.type === 'ssh';
  if (!isSsh && switchedOn.length === 0) return { questions: [], leftOut: [] };
  const policies = policiesGranting([`${mount.path}sign/${name}`, `${mount.path}issue/${name}`], rules);
  const holders = holdersOf(callers, policies).filter(({ namespace }) => mount.path.startsWith(namespace));
  // A role that takes any type of key cannot make one.
  const path = `${mount.path}${isSsh || fields.key_type === 'any' ? 'sign' : 'issue'}/${name}`;
  const subject = labelOfItem(role);
  const questionFor = (
    who: readonly Caller[],
    details: Pick<TrialQuestion, 'requests' | 'template'>,
  ): TrialQuestion[] =>
    who
      .slice(0, 1)
      .map((asker) => ({ subject, policies, who, asker, path: path.slice(asker.namespace.length), ...details }));
  const ofEntities = switchedOn.length === 0 ? [] : holders.flatMap(withEachEntity);
  const ofField = (field: string): TrialQuestion[] =>
    valuesOf(role, field)
      .filter(isTemplate)
      .flatMap((template) =>
        [...Map.groupBy(ofEntities, ({ entity }) => fillTemplate(template, entity)?.shape).values()].flatMap((who) => {
          const entity = who[0]?.entity;
          const filled = fillTemplate(template, entity);
          if (filled === undefined) return [];
          return questionFor(who, {
            requests: nameRequests(role, field, filled.text, entity),
            template: { shape: filled.shape, type: typeOfMount(mount) },
          });
        }),
      );
  const tried = new Map(switchedOn.map((field) => [field, TRIED.includes(field) ? ofField(field) : []]));
  const unnamed = { 'a certificate without naming a user': [{ public_key: sshKeyFor(role) }] };
  return {
    questions: [...(isSsh ? questionFor(holders, { requests: unnamed }) : []), ...[...tried.values()].flat()],
    leftOut: [...tried]
      .filter(([field, own]) => own.length === 0 && (!TRIED.includes(field) || valuesOf(role, field).some(isTemplate)))
      .map(
        ([field]) =>
          `the template in ${field} of ${subject}: ${TRIED.includes(field) ? 'no entity fills it' : 'it has no trial'}`,
      ),
  };
}

/** A role stands for all entities that may log in with it. */
function withEachEntity(caller: Caller): Caller[] {
  if (caller.entity !== undefined) return [caller];
  return (caller.entities?.() ?? []).map((entity) => callerOf([entity.label], { ...caller, entity }));
}

function valuesOf({ fields }: StoredItem, field: string): string[] {
  return stringsIn([fields[field]].flat()).flatMap((list) => list.split(','));
}

const firstInList = (list: string): string => list.replace(/,.*/s, '').trim();

/** A name that a glob, or a list of them, allows. */
const nameFor = (allowed: string): string => firstInList(allowed).replaceAll('*', 'a');

/** @param allowed what the template in the role's `field` yields for the entity */
function nameRequests(role: StoredItem, field: string, allowed: string, entity: ActiveEntity | undefined): Requests {
  const own = nameFor(allowed);
  const isSsh = role.mount.type === 'ssh';
  const base = isSsh
    ? { public_key: sshKeyFor(role) }
    : { ttl: '1m', ...(role.fields.key_type === 'any' && { csr: EMPTY_CSR }) };
  if (field === 'default_user') return { 'a certificate for its default user': [base] };
  // SSH takes a `*` within a name as it stands.
  const names = isSsh ? [...new Set([own, firstInList(allowed)])] : [own];
  if (field === 'allowed_users')
    return { 'a certificate for its own name': names.map((name) => ({ ...base, valid_principals: name })) };
  if (field === 'allowed_uri_sans') {
    // A server would sign a request with a key, and leave the URI out.
    if (role.fields.key_type === 'any') return {};
    const domains = valuesOf(role, 'allowed_domains').map((each) => nameFor(fillTemplate(each, entity)?.text ?? ''));
    const subjects = [undefined, 'localhost', ...domains.slice(0, 3).flatMap((domain) => [domain, `a.${domain}`])];
    return { 'a certificate for its own URI': subjects.map((name) => ({ ...base, common_name: name, uri_sans: own })) };
  }
  const bodyFor = (name: string): object =>
    isSsh ? { ...base, valid_principals: name, cert_type: 'host' } : { ...base, common_name: name };
  return {
    'a certificate for its own name': names.map(bodyFor),
    'a certificate for a subdomain': [bodyFor(`a.${own}`)],
  };
}

/** A public key for a role to sign, of RSA if it takes no Ed25519. Nobody has its private key. */
function sshKeyFor({ fields: { allowed_user_key_lengths: allowed } }: StoredItem): string {
  const lengths = isRecord(allowed) ? allowed : {};
  const [bits] = [lengths.rsa, lengths['ssh-rsa']].flat().filter((length) => typeof length === 'number');
  if (bits === undefined) return sshKey('ssh-ed25519', Buffer.alloc(32));
  const modulus = Buffer.concat([Buffer.alloc(1), Buffer.alloc(Math.ceil((bits || 2_048) / 8), 0xff)]);
  return sshKey('ssh-rsa', Buffer.from([1, 0, 1]), modulus);
}

function sshKey(type: string, ...parts: readonly Buffer[]): string {
  const withLengths = [Buffer.from(type), ...parts].flatMap((part) => {
    const length = Buffer.alloc(4);
    length.writeUInt32BE(part.length);
    return [length, part];
  });
  return `${type} ${Buffer.concat(withLengths).toString('base64')}`;
}
