import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { Random } from '../../src/base/testing/oracle.ts';
import { recordings } from '../../src/openbao/testing/recordings.ts';
import { stable } from '../../src/openbao/testing/stable.ts';
import { SimulatedClock } from '../machine/clock.ts';
import { signedToken } from '../machine/jwt.ts';
import type { Fields, Request } from './messages.ts';
import { OpenBao } from './openbao.ts';
import { sealKeyOf } from './seal.ts';
import { type Server, type ServerSettings, VERSION } from './server.ts';

const RECORDED = new Map(recordings()).get(VERSION)?.responses ?? {};
const START = new Date('2027-01-01T00:00:00Z');
/** That of the recordings. */
const QUERY = { standbyok: 'true', sealedcode: '200', uninitcode: '200' };
const SNAPSHOT = 'sys/storage/raft/snapshot';
const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const CLAIMS = { iss: 'issuer', aud: ['openbao'], exp: 2 ** 31, 'kubernetes.io': { namespace: 'openbao' } };

const INITIALIZE = Object.entries({
  'sys/auth/jwt': { type: 'jwt' },
  'auth/jwt/config': {
    bound_issuer: CLAIMS.iss,
    jwt_validation_pubkeys: [publicKey.export({ type: 'spki', format: 'pem' })],
  },
  'auth/jwt/role/backup': {
    bound_audiences: CLAIMS.aud,
    bound_claims: { '/kubernetes.io/namespace': 'openbao' },
  },
  'sys/auth/openbao-operator': { type: 'kubernetes' },
}).map(([path, data]) => ({ path, data }));

/** A cluster of three voters, which `node-0` leads. */
class Cluster {
  readonly clock = new SimulatedClock(START.getTime());
  readonly openbao = new OpenBao(this.clock, new Random(1));
  readonly leader = this.start('node-0', { initialize: INITIALIZE });
  readonly standby = this.start('node-1', { joins: ['node-0'] });
  readonly third = this.start('node-2', { joins: ['node-0'] });
  readonly token = this.openbao.rootToken(this.leader);

  start(host: string, settings: Partial<ServerSettings>, disk = {}): Server {
    const keys = [sealKeyOf('key', Buffer.from('key'))] as const;
    return this.openbao.start({ id: host, host, version: VERSION, keys, ...settings }, disk);
  }

  snapshotOf(server: Server): Buffer {
    const token = this.openbao.rootToken(server);
    return this.openbao.respond(server, { method: 'GET', path: SNAPSHOT, token }).body as Buffer;
  }
}

/** The server that gets each recorded request of a situation, and what the requests have besides method and path. */
type Situation = (cluster: Cluster) => Partial<Request> & { readonly server: Server };

const OTHER_KEYS = { keys: [sealKeyOf('other', Buffer.from('other'))] } as const;
const login = (claims: Fields = {}, role = 'backup'): Fields => ({
  role,
  jwt: signedToken({ ...CLAIMS, ...claims }, privateKey),
});
const loginWith =
  (claims: Fields, role?: string): Situation =>
  ({ leader, token }) => ({ server: leader, token, body: login(claims, role) });

const STATES: Readonly<Record<string, Situation>> = {
  active: ({ leader }) => ({ server: leader }),
  standby: ({ standby }) => ({ server: standby }),
};

const WITHOUT_SERVICE: Readonly<Record<string, Situation>> = {
  uninitialized: (cluster) => ({ server: cluster.start('empty', {}) }),
  sealed: (cluster) => ({
    server: cluster.start('sealed', OTHER_KEYS, { ...cluster.leader.disk }),
    body: login(),
  }),
  'without its leader': ({ openbao, leader, standby, third }) => {
    openbao.stop(third);
    openbao.stop(leader, true);
    return { server: standby, body: login() };
  },
};

const REFUSALS: Readonly<Record<string, Situation>> = {
  'token of another audience': loginWith({ aud: ['elsewhere'] }),
  'expired token': loginWith({ exp: 2_000 }),
  'token of another issuer': loginWith({ iss: 'elsewhere' }),
  'token of another ServiceAccount': loginWith({ 'kubernetes.io': { namespace: 'other' } }),
  'unknown role': loginWith({}, 'nobody'),
  'unknown operator role': loginWith({}, 'nobody'),
  'missing login': loginWith({}),
  'unknown token': ({ leader }) => ({ server: leader, token: 's.unknown' }),
  'damaged snapshot': (cluster) => {
    const { leader, token } = cluster;
    return { server: leader, token, upload: cluster.snapshotOf(leader).subarray(0, 1_000) };
  },
  'snapshot of another seal key': (cluster) => {
    const upload = cluster.snapshotOf(cluster.start('other', { ...OTHER_KEYS, initialize: [] }));
    return { server: cluster.leader, token: cluster.token, upload };
  },
};

const withoutRights: Situation = ({ openbao, leader }) => {
  const { body } = openbao.respond(leader, { method: 'POST', path: 'auth/jwt/login', body: login() });
  return { server: leader, token: (body as { auth: { client_token: string } }).auth.client_token };
};

/** Sends the recorded requests of a situation that match `which`, and expects the recorded responses. */
async function expectRecorded(name: string, situation: Situation, which = /./): Promise<void> {
  const cluster = new Cluster();
  await cluster.clock.run(60_000);
  const { server, ...rest } = situation(cluster);
  const recorded = Object.entries(RECORDED[name] ?? {}).filter(([request]) => which.test(request));
  const responses = recorded.map(([request]) => {
    const [method = '', path = ''] = request.split(' ');
    return [request, cluster.openbao.respond(server, { method, path, query: QUERY, ...rest })];
  });
  expect(recorded).not.toEqual([]);
  expect(stable(responses, START)).toEqual(recorded);
}

describe(`the fake responds as OpenBao ${VERSION} was recorded`, () => {
  test.each(Object.entries(STATES))('about its state: %s', (name, situation) =>
    expectRecorded(name, situation, /sys\/(health|leader|seal-status)$/),
  );

  test.each(Object.entries(WITHOUT_SERVICE))('when it is %s', (name, situation) => expectRecorded(name, situation));

  test.each(Object.entries(REFUSALS))('when it refuses: %s', (name, situation) => expectRecorded(name, situation));

  test('to a token without rights', () => expectRecorded('token without rights', withoutRights, /snapshot|sanitized/));
});
