/** The tables of SECURITY.md against what the chart and the operator really grant. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import type { V1ClusterRole, V1RoleBinding, V1ValidatingAdmissionPolicy } from '@kubernetes/client-node';
import type { SelfInitRequest } from '../../src/api/cluster/self-init.ts';
import { administratorRequests } from '../../src/controller/openbao/administrator.ts';
import { FIRST_LOGIN_POLICY, firstLoginRequests } from '../../src/controller/openbao/operator-login.ts';
import { privilegeRequests } from '../../src/controller/openbao/privileges.ts';
import type { Wire } from '../../src/kube/object.ts';
import { parsed, template } from './manifests.ts';

const PAGE = readFileSync('SECURITY.md', 'utf8');

/** The cells of the table whose heading begins with these two columns. */
function table(first: string, second: string): string[][] {
  const [, rows = ''] = new RegExp(`^\\| ${first} +\\| ${second} .*\\n.*\\n((?:\\|.*\\n)+)`, 'm').exec(PAGE) ?? [];
  return rows
    .trim()
    .split('\n')
    .map((row) =>
      row
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
}

const codeIn = (cell: string): string[] => Array.from(cell.matchAll(/`(.+?)`/g), ([, code = '']) => code);
const sorted = (lines: readonly string[]): string[] => [...new Set(lines)].sort();

const RELEASE = 'openbao-operator';
const HOME = 'openbao-system';
const LISTED = 'team-a';
const ACCOUNTS: Readonly<Record<string, string>> = {
  [RELEASE]: 'controller',
  [`${RELEASE}-provisioner`]: 'provisioner',
};
const VERBS: Readonly<Record<string, readonly string[]>> = {
  read: ['get', 'list', 'watch'],
  write: ['create', 'patch', 'update', 'delete'],
};

const MODES = [
  ['Automatic', '--set=tenancy=Automatic'],
  ['Required', '--set=tenancy=Required'],
  ['watchNamespaces', `--set=watchNamespaces={${LISTED}}`],
] as const;

/** Whether the account of a row exists in a mode, and has its permissions there. */
function appliesIn(mode: string, who: string): boolean {
  if (!who.startsWith('provisioner')) return true;
  return mode !== 'watchNamespaces' && (codeIn(who)[0] ?? mode) === mode;
}

const itemsOf = (cell: string): string[] => cell.replaceAll(/[`*]/g, '').split(', ');

/** One line for each permission that the table claims in a mode. */
function documented(mode: string): string[] {
  const rows = table('who', 'where').filter(([who = '']) => appliesIn(mode, who));
  return rows.flatMap(([who = '', place = '', resources = '', verbs = '']) => {
    const where = place.replace('watched', mode === 'watchNamespaces' ? 'managed' : 'all');
    const named = mode === 'Required' ? resources.replace('-tenant`', '-tenant-required`') : resources;
    const each = itemsOf(verbs).flatMap((verb) => VERBS[verb] ?? verb);
    return itemsOf(named).flatMap((resource) =>
      each.map((verb) => `${String(itemsOf(who)[0])}, ${where}: ${verb} ${resource}`),
    );
  });
}

type Rendered = Wire<V1ClusterRole & Partial<V1RoleBinding> & V1ValidatingAdmissionPolicy>;

const render = async (option: string): Promise<Rendered[]> =>
  parsed(await template(RELEASE, 'chart', '--set=crds.install=false', `--namespace=${HOME}`, option));

function linesOf(who: string, where: string, role: Rendered | undefined): string[] {
  expect(role?.rules).toBeDefined();
  return (role?.rules ?? []).flatMap(({ resources = [], nonResourceURLs = [], resourceNames, verbs }) => {
    const named = resourceNames === undefined ? '' : ` named ${resourceNames.join()}`;
    return [...resources, ...nonResourceURLs].flatMap((resource) =>
      verbs.map((verb) => `${who}, ${where}: ${verb} ${resource}${named}`),
    );
  });
}

/** The same lines for all bindings of the chart, and for those that the provisioner may make. */
function granted(objects: readonly Rendered[]): string[] {
  const find = (kind: string, name: string | undefined, namespace?: string): Rendered | undefined =>
    objects.find((one) => one.kind === kind && one.metadata?.name === name && one.metadata?.namespace === namespace);
  const bound = objects.flatMap(({ metadata: { namespace } = {}, roleRef, subjects = [] }) => {
    if (roleRef === undefined) return [];
    const role = find(roleRef.kind, roleRef.name, roleRef.kind === 'Role' ? namespace : undefined);
    const places: Record<string, string> = {
      all: 'all namespaces',
      [HOME]: 'its own namespace',
      [LISTED]: 'managed namespaces',
    };
    return subjects.flatMap(({ name }) => linesOf(ACCOUNTS[name] ?? name, String(places[namespace ?? 'all']), role));
  });
  const bindable = bound.flatMap((line) => /: bind clusterroles named (.+)/.exec(line)?.[1] ?? []);
  return [
    ...bound,
    ...bindable.flatMap((name) => linesOf('controller', 'managed namespaces', find('ClusterRole', name))),
  ];
}

describe.each(MODES)('with %s', (mode, option) => {
  test('HELM-3: the table has exactly the permissions of the chart', async () => {
    expect(sorted(documented(mode))).toEqual(sorted(granted(await render(option))));
  });

  test('no admission policy limits the provisioner, and the role view gets nothing', async () => {
    const objects = await render(option);
    const limited = objects.flatMap(({ spec }) => spec?.matchConstraints?.resourceRules ?? []);
    expect(limited.flatMap(({ resources }) => resources)).not.toContain('rolebindings');
    expect(JSON.stringify(objects)).not.toContain('aggregate-to-view');
  });
});

test("the table of the operator's roles has exactly the paths that their policies write to", () => {
  const identity = { account: 'a', namespace: 'n', audience: 'a', kubernetesCa: '' };
  const privileges = privilegeRequests(identity, { unseal: { type: 'static', acceptKeyInSecret: false } });
  const requests = [...firstLoginRequests(identity, undefined, privileges), ...administratorRequests('password')];
  const writtenBy = (name: string): string[] => {
    const text = requests.find(({ path }) => path === `sys/policies/acl/${name}`)?.policy?.policy ?? '';
    const rules = text.matchAll(/path "(.+?)" .*"(create|update|patch|delete)"/g);
    return Array.from(rules, ([, path = '']) => path).filter((path) => path !== 'auth/token/revoke-self');
  };
  const ofRole = ({ path, data }: SelfInitRequest): string[] => {
    const [, role] = /^auth\/openbao-operator\/role\/(.+)/.exec(path) ?? [];
    const policies = role === undefined ? [] : (data?.token_policies as string[]);
    return policies.flatMap((name) => {
      const until = name === FIRST_LOGIN_POLICY ? ', until the first login' : '';
      return writtenBy(name).map((written) => `\`${String(role)}\`${until}: ${written}`);
    });
  };
  const claimed = table('role', 'may').flatMap(([role = '', , paths = '']) =>
    codeIn(paths).map((path) => `${role}: ${path}`),
  );
  expect(sorted(claimed)).toEqual(sorted(requests.flatMap(ofRole)));
});
