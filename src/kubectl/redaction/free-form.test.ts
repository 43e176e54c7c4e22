import { describe, expect, test } from '@jest/globals';
import { crdOf } from '../../api/crd.ts';
import { KINDS } from '../../api/kinds.ts';
import { REDACTED, Redactor } from './redact.ts';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: unknown;
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean;
}

/** For each field of a schema that takes any key: its path, and an object with a secret there. */
function planted(schema: Schema, path: string): [path: string, value: unknown][] {
  const isOpen = schema['x-kubernetes-preserve-unknown-fields'] ?? schema.additionalProperties !== undefined;
  const inItems = schema.items === undefined ? [] : planted(schema.items, `${path}[]`);
  return [
    ...(isOpen ? [[path, { novel: 'planted' }] as [string, unknown]] : []),
    ...inItems.map(([at, value]): [string, unknown] => [at, [value]]),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, inner]) =>
      planted(inner, `${path}.${name}`).map(([at, value]): [string, unknown] => [at, { [name]: value }]),
    ),
  ];
}

/** Labels name objects, the API server takes only amounts as quantities, and the operator writes digests. */
const SHOWN = /\.(labels|podLabels|nodeSelector|resources\.(requests|limits)|status\.served\.fields)$/;

test.each(KINDS.filter(({ kind }) => kind !== 'OpenBaoTenant'))(
  'no field of an $kind that takes any key shows an unknown value, except labels, quantities and digests',
  (kind) => {
    const crd = crdOf(kind) as { spec: { versions: { schema: { openAPIV3Schema: Schema } }[] } };
    const fields = planted(crd.spec.versions[0]?.schema.openAPIV3Schema ?? {}, '');
    expect(fields).not.toHaveLength(0);
    const shown = fields.filter(([, value]) => new Redactor().json(value).includes('planted'));
    expect(shown.map(([path]) => path).filter((path) => !SHOWN.test(path))).toEqual([]);
  },
);

const shownOf = (spec: object): unknown => (JSON.parse(new Redactor().json({ spec })) as { spec: unknown }).spec;

describe('spec.configuration', () => {
  const audit = (options: object) => [{ http: { siem: { options } } }];
  const options = {
    uri: 'https://logs.example.com/v1/input/planted-in-the-path',
    headers: '{"Authorization":["Splunk planted-in-a-header"],"DD-API-KEY":["planted-api-key"]}',
    prefix: 'planted',
  };
  const plugin = { env: ['DB=planted-in-a-plugin'], args: ['planted'], version: 'v1.0.0' };
  const configuration = {
    log_level: 'debug',
    audit: audit(options),
    plugin: [{ auth: { ldap: plugin } }],
    novel: 1234,
  };

  test('shows its structure and the known settings, and nothing else', () => {
    expect(shownOf({ configuration })).toEqual({
      configuration: {
        log_level: 'debug',
        audit: audit({ uri: REDACTED, headers: REDACTED, prefix: REDACTED }),
        plugin: [{ auth: { ldap: { env: [REDACTED], args: [REDACTED], version: 'v1.0.0' } } }],
        novel: REDACTED,
      },
    });
  });

  test('has its tokens hidden in logs, also without the text around them', () => {
    const redactor = new Redactor();
    redactor.learn({ spec: { configuration } });
    const log = `Post "${options.uri}": planted-in-the-path planted-in-a-header planted-api-key planted-in-a-plugin`;
    expect(redactor.text(`debug ${log}`)).toBe(`debug Post "${REDACTED}":${` ${REDACTED}`.repeat(4)}`);
  });

  test('shows headers only if all of them are read from variables or files', () => {
    const harmless = {
      configuration: { audit: audit({ uri: 'env://URI', headers: '{"A":["env://A"]}', log_raw: 'true' }) },
    };
    expect(shownOf(harmless)).toEqual(harmless);
    const headers = '{"A":["env://A"],"B":["planted"]}';
    expect(JSON.stringify(shownOf({ configuration: { audit: audit({ headers }) } }))).not.toContain('planted');
  });

  test('gives away no variable or argument of a plugin on the recovery card', () => {
    expect(new Redactor().json({ plugin: configuration.plugin })).not.toContain('planted');
  });
});

test('containers and volumes keep their names and places, and lose what a program or driver reads', () => {
  const container = { name: 'shipper', image: 'shipper:1', ports: [{ containerPort: 9_000 }] };
  const httpGet = { path: '/planted', httpHeaders: [{ name: 'X-Key', value: 'planted' }] };
  const sidecars = [{ ...container, livenessProbe: { httpGet }, readinessProbe: { httpGet: { path: '/healthz' } } }];
  const volumes = [
    { name: 'share', csi: { driver: 'smb', volumeAttributes: { key: 'planted' } } },
    { name: 'code', gitRepo: { repository: 'https://planted@example.com/a.git' } },
    { name: 'logs', hostPath: { path: '/var/log' } },
  ];
  const shown = shownOf({ sidecars, volumes });
  expect(JSON.stringify(shown)).not.toContain('planted');
  expect(shown).toMatchObject({
    sidecars: [{ ...container, readinessProbe: sidecars[0]?.readinessProbe }],
    volumes: [{ csi: { driver: 'smb' } }, { name: 'code' }, volumes[2]],
  });
});

test('annotations in which tools keep the manifest are hidden, and those of the operator are not', () => {
  const ours = { 'openbao.org/image': 'openbao/openbao:2.6.6' };
  const annotations = { ...ours, 'kapp.k14s.io/original': '{"spec":"planted"}' };
  expect(shownOf({ annotations })).toEqual({ annotations: { ...ours, 'kapp.k14s.io/original': REDACTED } });
});

test('selfInit shows types and plain policies, and its unknown values are hidden in logs', () => {
  const policy = 'path "secret/*" { capabilities = ["read", "list"] }\n';
  const requests = [
    { path: 'sys/auth/ldap', authMethod: { type: 'ldap', options: { novel: 'planted' } } },
    { path: 'sys/policies/acl/a', policy: { policy } },
    { path: 'sys/policies/acl/b', policy: { policy: `${policy}# planted` } },
    { path: 'auth/ldap/config', data: { bindpass: 'planted-bind-word', token_policies: ['administrators'] } },
  ];
  expect(shownOf({ selfInit: { requests } })).toMatchObject({
    selfInit: {
      requests: [
        { path: 'sys/auth/ldap', authMethod: { type: 'ldap', options: { novel: REDACTED } } },
        requests[1],
        { policy: { policy: REDACTED } },
        { data: REDACTED },
      ],
    },
  });
  const redactor = new Redactor();
  redactor.learn({ selfInit: { requests } });
  expect(redactor.text('administrators planted-bind-word')).toBe(`administrators ${REDACTED}`);
});
