/** What an issuer is called once it is back, and what no longer reaches it then. */
import * as z from 'zod';
import { forEachConcurrently } from '../../../base/concurrently.ts';
import { BAO } from '../../../printed/bao.ts';
import type { Caution, Defect } from '../../common/cautions.ts';
import { printableName } from '../../common/names.ts';
import { isSameMount } from '../../live/mounts.ts';
import { ignoreForbidden } from '../../live/permissions.ts';
import type { Item, ItemTarget } from '../kind.ts';
import { listLive, mayList, requestLive } from '../requests.ts';
import { type Address, addressSchema, issuerPath, needsIdAsName } from './addresses.ts';
import { type EngineIssuers, engineIssuers, issuerWith, type LiveIssuer } from './live-ca.ts';

/** What decides the name of an issuer. */
export const namedIssuerSchema = z.object({
  id: z.string(),
  name: z.string(),
  certificate: z.string(),
  /** The addresses in certificates that lead to it. Absent if there is none. */
  addresses: z.array(addressSchema).optional(),
});

type NamedIssuer = z.output<typeof namedIssuerSchema>;

/**
 * The name that an issuer gets: its own name or its old ID. With that ID as its name, the addresses, roles and policies
 * that have the ID still reach it.
 */
export function nameFor(target: ItemTarget, issuer: NamedIssuer, all: readonly LiveIssuer[]): string {
  const { id, name, addresses } = issuer;
  const live = issuerWith(all, issuer.certificate);
  const hasOwnId = live?.issuer_id === id;
  if (name === '' && hasOwnId) return '';
  const others = all.filter((each) => each !== live).map((each) => each.issuer_name);
  const prefersId = !hasOwnId && isInPlaceOfBackup(target) && needsIdAsName(issuer, addresses);
  return (prefersId ? [id, name] : [name, id]).find((each) => each !== '' && !others.includes(each)) ?? '';
}

/** Whether the target has the path of the backup's engine. Addresses lead to that path, whatever is done at another. */
function isInPlaceOfBackup({ found, ...place }: ItemTarget): boolean {
  return found === undefined || isSameMount(found, place);
}

/** For `ItemKind.cautionsOf`: the references to issuers that will lead nowhere, or to another issuer. */
export async function cautionsOfIssuers(target: ItemTarget, items: readonly Item<NamedIssuer>[]): Promise<Caution[]> {
  const { all, defaultId } = await engineIssuers(target);
  const cautions: Caution[] = [];
  for (const { name: label, content } of items) {
    const live = issuerWith(all, content.certificate);
    if (live?.issuer_id === content.id) continue;
    const name = nameFor(target, content, all);
    const reaching = [name, ...(defaultId === '' || defaultId === live?.issuer_id ? ['default'] : [])];
    const own = [
      ...describeRenaming(content, name, all),
      ...deadAddresses(target, content, reaching).map(({ url }) => ({
        text: `certificates have the address ${url}, which will not lead to it`,
      })),
      ...(await ofPolicies(
        target,
        [content.id, content.name].filter((each) => each !== name),
      )),
    ];
    cautions.push(...own.map((each) => ({ ...each, text: printableName(`issuer ${label}: ${each.text}`) })));
  }
  return cautions;
}

function describeRenaming({ name: before }: NamedIssuer, name: string, all: readonly LiveIssuer[]): Caution[] {
  if (before === '' || name === before) return [];
  const text = all.some((each) => each.issuer_name === before)
    ? `another issuer has its name now, so it is named ${name}. ` +
      `Roles and clients with the name ${before} use that other one`
    : `certificates have its old ID in their addresses, so it is named ${name}. ` +
      `The roles of the backup get that name, and clients that ask for issuer/${before} need it too`;
  return [{ text }];
}

function deadAddresses(target: ItemTarget, { addresses = [] }: NamedIssuer, reaching: readonly string[]): Address[] {
  return isInPlaceOfBackup(target) ? addresses.filter(({ reference }) => !reaching.includes(reference)) : [];
}

async function ofPolicies(target: ItemTarget, references: readonly string[]): Promise<Caution[]> {
  if (target.found !== undefined && target.found.dependents === undefined && references.some(Boolean))
    return [{ text: 'it is not known which policies have its earlier ID or name' }];
  const words = references.map((reference) => issuerPath(target.mount, reference));
  const policies = (target.found?.dependents?.policies ?? []).filter(({ word }) => words.includes(word));
  const isShown = policies.length > 0 && (await mayList(target, 'sys/policies/acl/'));
  return policies.map(({ name, word, restricts }) => ({
    text: `${isShown ? `the policy ${name}` : 'a policy'} has rules for ${word}, which will not apply to it`,
    endsRestriction: restricts,
  }));
}

/** For `ItemKind.defectsOf`: the addresses and live roles that do not reach an issuer which has come back. */
export async function defectsOfNames(
  target: ItemTarget,
  items: readonly Item<NamedIssuer>[],
  { all, defaultId }: EngineIssuers,
): Promise<Defect[]> {
  const defects: Defect[] = [];
  for (const { name: label, content } of items) {
    const live = issuerWith(all, content.certificate);
    if (live === undefined || live.issuer_id === content.id) continue;
    const reference = live.issuer_name || live.issuer_id;
    const reaching = [live.issuer_name, ...(defaultId === live.issuer_id ? ['default'] : [])];
    for (const address of deadAddresses(target, content, reaching)) {
      const text = `issuer ${label}: certificates have the address ${address.url}, which does not lead to it`;
      defects.push({ text, hint: hintForAddress(target, address, reference) });
    }
    const isNameFree = content.name !== '' && all.every((each) => each.issuer_name !== content.name);
    for (const role of isNameFree ? await rolesNaming(target, content.name) : [])
      defects.push({
        text: `PKI role ${role}: no issuer is named ${content.name} any more`,
        hint: `Set its issuer_ref to ${reference}.`,
      });
  }
  return defects;
}

function hintForAddress(target: ItemTarget, { reference }: Address, issuer: string): string {
  if (reference !== 'default') return `Redirect it in a proxy to issuer/${issuer}, or name the issuer ${reference}.`;
  return (
    'It leads to the default issuer, which also signs for the roles that name none. ' +
    `To make this one the default: ${BAO.setDefaultIssuer({ ...target, issuer })}`
  );
}

async function rolesNaming(target: ItemTarget, issuer: string): Promise<string[]> {
  const roles: string[] = [];
  await forEachConcurrently((await listLive(target, 'roles').catch(ignoreForbidden)) ?? [], async (name) => {
    const role = await requestLive(target, 'GET', `roles/${name}`).catch(ignoreForbidden);
    if (role?.['issuer_ref'] === issuer) roles.push(name);
  });
  return roles.toSorted();
}
