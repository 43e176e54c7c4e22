import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { Network, type StartedTestContainer } from 'testcontainers';
import { IMAGES } from '../emulators/images.ts';
import { examplesIn } from '../scripts/docs/examples.ts';
import { describeArchive } from '../src/archive/manifest.ts';
import { verifyStream } from '../src/archive/verify-stream.ts';
import { authority } from '../src/base/testing/certificates.ts';
import { serversThrough } from '../src/kubectl/rescue/servers.ts';
import { PATHS } from '../src/model/server-pod.ts';
import { container, copies, publishedAddress } from './servers/container.ts';
import { serviceAccount, tokenIssuer } from './servers/identities.ts';
import { OpenBaoClient, STATES } from './servers/openbao-client.ts';
import { ADMIN_AUDIENCE, API_PORT, nodeFiles } from './servers/openbao-config.ts';
import { shared } from './servers/shared.ts';
import { until } from './servers/until.ts';

const NAMES = ['node-0', 'node-1', 'node-2'];
const [SURVIVOR = '', ...OTHERS] = NAMES;

/** The verbs of systemctl that the manual uses. */
const SYSTEMCTL = `
case $1 in
  start) bao server -config=/test/config.json >>/tmp/log 2>&1 & echo $! >/tmp/pid ;;
  stop) kill "$(cat /tmp/pid)"; while grep -qs bao "/proc/$(cat /tmp/pid)/cmdline"; do sleep 0.1; done ;;
  is-active) grep -qs bao "/proc/$(cat /tmp/pid)/cmdline" || { echo inactive >&2; exit 3; } ;;
  restart) sh "$0" stop; sh "$0" start ;;
esac`;

/** Three machines that stay up while their OpenBao is stopped. */
const cluster = shared(async () => {
  await using resources = new AsyncDisposableStack();
  const network = resources.use(await new Network().start());
  const ca = await authority();
  const machines = new Map<string, StartedTestContainer>();
  for (const name of NAMES) {
    const certificate = await ca.issue(name, 'localhost', '127.0.0.1');
    const plan = { name, names: NAMES, sealKey: 'ab'.repeat(32), certificate, ca: ca.pem };
    const files = { ...nodeFiles({ ...plan, listener: {}, config: {} }), [`${PATHS.data}/.keep`]: '' };
    const statuses = Object.keys(STATES).map(Number);
    const machine = await container(IMAGES.openbao, API_PORT, { tls: true, path: '/v1/sys/health', statuses })
      .withEntrypoint(['sh', '-c', 'sh /test/systemctl start; sleep 3600'])
      .withEnvironment({ BAO_RAFT_PATH: PATHS.data, BAO_CACERT: '/test/ca.crt' })
      .withUser('0')
      .withCopyContentToContainer(copies({ ...files, '/test/systemctl': SYSTEMCTL, '/test/ca.crt': ca.pem }))
      .withNetwork(network)
      .withNetworkAliases(name)
      .start();
    resources.defer(async () => {
      await machine.stop({ timeout: 0 });
    });
    machines.set(name, machine);
  }
  const bao = new OpenBaoClient({
    addresses: [...machines.values()].map((machine) => publishedAddress(machine, API_PORT, true)),
    ca: ca.pem,
    adminJwt: () => tokenIssuer().sign(serviceAccount('tests', 'admin', ADMIN_AUDIENCE)),
  });
  return Object.assign(resources.move(), { machines, bao });
});

async function exec(name: string, command: readonly string[]) {
  const result = await cluster()
    .machines.get(name)
    ?.exec([...command]);
  return { code: result?.exitCode ?? 1, output: result?.stdout ?? '', errors: result?.stderr ?? '' };
}

async function shell(name: string, script: string): Promise<string> {
  const setUp = `systemctl() { sh /test/systemctl "$@"; }; data=${PATHS.data} id=${name} address=${name}:8201`;
  const others = NAMES.filter((other) => other !== name).map((other) => `https://${other}:${API_PORT}`);
  const { code, output, errors } = await exec(name, ['sh', '-c', `${setUp} others='${others.join(' ')}'\n${script}`]);
  if (code !== 0) throw new Error(`${name}: ${script}: ${errors}`);
  return output;
}

/** The `sh` blocks of the page for servers without the operator. */
function readManual() {
  const blocks = examplesIn('docs/servers/quorum.md').map(({ script }) => script);
  expect(blocks).toHaveLength(5);
  const [status = '', survivor = '', other = '', peers = '', undo = ''] = blocks;
  return { status, survivor, other, peers, undo };
}

const servers = serversThrough(exec, new AbortController().signal);
const onEach = (names: readonly string[], script: string) => Promise.all(names.map((name) => shell(name, script)));
const untilRole = (name: string, role: string) =>
  until(`${name} is ${role}`, async () => {
    const probe = await servers.probe(name);
    return probe.role === role && probe;
  });
const untilWhole = () =>
  until('all have a vote', async () => (await cluster().bao.peers()).filter(({ voter }) => voter).length === 3);

async function loseQuorum(secret: string) {
  await untilWhole();
  await cluster().bao.setSecret('newest', secret);
  await until('the survivor has the last write', async () => {
    const probes = await Promise.all(NAMES.map((name) => servers.probe(name)));
    return probes.every(({ index }) => index === probes[0]?.index);
  });
  await onEach(OTHERS, 'kill -9 "$(cat /tmp/pid)"');
  return untilRole(SURVIVOR, 'standby');
}

/** Runs step 3 of the manual after `setUp`, and expects that it changes nothing. */
async function expectRefusal(name: string, message: string, setUp = ''): Promise<void> {
  const look = () => shell(name, 'cat /tmp/pid; ls "$data" "$data/raft"');
  const before = await look();
  await expect(shell(name, `${setUp}\n${readManual().survivor}`)).rejects.toThrow(message);
  expect(await look()).toBe(before);
}

test.each([
  ['', 'https://node-1:8200'],
  ['others="https://127.0.0.1:1 https://node-2:8200"', 'https://node-2:8200'],
  ['others=https://127.0.0.1:1,https://node-2:8200', 'https://node-2:8200'],
  ['unset BAO_CACERT', 'https://node-1:8200'],
  ['others=node-1:8200', 'node-1:8200'],
])('RESCUE-5: the manual refuses while another server runs, with %j', async (setUp, address) => {
  await untilWhole();
  await expectRefusal(SURVIVOR, `${address} may still run`, setUp);
  expect((await servers.probe(SURVIVOR)).role).toMatch(/leader|standby/);
});

test('RESCUE-5: the manual refuses a blank list of servers', async () => {
  await expectRefusal(SURVIVOR, 'others is empty', 'others=" "');
  expect((await servers.probe(SURVIVOR)).role).toMatch(/leader|standby/);
});

test('RESCUE-5: the commands of the manual recover servers without the operator, with their last write', async () => {
  const manual = readManual();
  const { index } = await loseQuorum('in no backup');
  expect(await shell(SURVIVOR, manual.status)).toMatch(new RegExp(`Raft Committed Index +${index}\n`));

  await shell(SURVIVOR, manual.survivor);
  expect(await untilRole(SURVIVOR, 'leader')).toMatchObject({ hasPeersFile: false });
  await expectRefusal('node-1', 'inactive');
  await expectRefusal('node-1', 'https://node-0:8200 may still run', 'systemctl() { :; }');
  await cluster().bao.setSecret('later', 'after the rescue');
  const disks = await onEach(OTHERS, 'sha256sum <"$data/vault.db"');
  await onEach(OTHERS, manual.other);
  await untilWhole();
  const listPeers = `export BAO_TOKEN=${await cluster().bao.adminToken()}\n${manual.peers}`;
  for (const peers of await until('each server lists its peers', () => onEach(NAMES, listPeers))) {
    expect(peers).toMatch(/^node-0 +node-0:8201 +leader +true\n(node-[12] +\S+ +follower +true\n){2}/m);
  }
  expect(await cluster().bao.secret('newest')).toBe('in no backup');
  expect(await cluster().bao.secret('later')).toBe('after the rescue');
  expect(await onEach(OTHERS, 'sha256sum <"$data/before-rescue/vault.db"')).toEqual(disks);
});

test('the manual undoes that recovery', async () => {
  await onEach(NAMES, 'kill -9 "$(cat /tmp/pid)"');
  await onEach(NAMES, `${readManual().undo.trim()} && systemctl start openbao`);
  await untilWhole();
  expect(await cluster().bao.secret('newest')).toBe('in no backup');
  expect(await cluster().bao.secret('later')).toBeUndefined();
});

test('the manual does not undo a recovery with a copy that a full disk has cut short', async () => {
  const { survivor, undo } = readManual();
  const other = 'systemctl() { :; }; data=/tmp/full others=https://127.0.0.1:1';
  const sums = 'sha256sum "$data/vault.db" "$data/raft/raft.db"';
  const fill = 'mkdir -p "$data/raft"; echo log >"$data/raft/raft.db"; seq 100000 >"$data/vault.db"';
  const before = await shell(SURVIVOR, `${other}; ${fill}; ${sums}`);
  await expect(shell(SURVIVOR, `${other}; trap '' XFSZ; ulimit -f 8; ${survivor}`)).rejects.toThrow('File too large');
  await expect(shell(SURVIVOR, `${other}; ${undo}`)).rejects.toThrow('No such file');
  expect(await shell(SURVIVOR, `${other}; ${sums}`)).toBe(before);
});

test('the undo of the manual keeps the current data, and continues after an interruption', async () => {
  const { undo } = readManual();
  const other = 'systemctl() { :; }; data=/tmp/undo';
  const fill = (folder: string, text: string) =>
    `mkdir -p "${folder}/raft"; echo ${text} | tee "${folder}/vault.db" >"${folder}/raft/raft.db"`;
  const read = (folder: string) => shell(SURVIVOR, `cat ${folder}/vault.db ${folder}/raft/raft.db`);
  await shell(SURVIVOR, `${other}; ${fill('$data/before-rescue', 'old')}; ${fill('$data', 'new')}; ${undo}`);
  expect(await read('/tmp/undo/undone-*')).toBe('new\nnew\n');
  await shell(SURVIVOR, `${other}; rm "$data/vault.db"; ${undo}`);
  expect(await read('/tmp/undo')).toBe('old\nold\n');
});

test('the undo of the manual brings back no peers.json, which would split the cluster', async () => {
  const { undo } = readManual();
  const setUp = 'systemctl() { :; }; data=/tmp/peers; mkdir -p "$data/before-rescue/raft"';
  const fill = 'cd "$data/before-rescue"; touch vault.db raft/raft.db raft/peers.json';
  await shell(SURVIVOR, `${setUp}; ${fill}; ${undo}`);
  expect(await shell(SURVIVOR, 'ls /tmp/peers/raft')).toBe('raft.db\n');
});

test('the manual stops a server before it moves its data', async () => {
  const { other, undo } = readManual();
  const setUp = 'data=/tmp/running; systemctl() { echo "$1" $(ls "$data" | grep vault.db) >&3; }';
  const fill = 'mkdir -p "$data/raft"; touch "$data/vault.db" "$data/raft/raft.db"';
  const calls = (block: string) => shell(SURVIVOR, `${setUp}; ${fill}; { ${block} } 3>&1 >/dev/null`);
  expect(await calls(other)).toBe('stop vault.db\nstart\n');
  expect(await calls(undo)).toBe('stop vault.db\n');
});

test('term and voters in the database are those that the leader reports', async () => {
  const { bao } = cluster();
  await untilWhole();
  await bao.write('sys/storage/raft/demote', { server_id: await standby() });
  const voters = await until('one has lost its vote', async () => {
    const ids = (await bao.peers()).filter(({ voter }) => voter).map(({ node_id: id }) => id);
    return ids.length === 2 && ids;
  });
  await until('the file matches', async () => {
    const name = await standby();
    const state = (await bao.read('sys/storage/raft/autopilot/state')) as {
      servers: Record<string, { last_term: number; last_index: number }>;
    };
    const { last_term: term, last_index: index } = state.servers[name] ?? {};
    expect((await servers.probe(name)).file).toMatchObject({ term, index, voters });
    return true;
  });
  await bao.write('sys/storage/raft/promote', { server_id: NAMES.find((name) => !voters.includes(name)) });
});

test('RESCUE-7: a disk shows its members as a manifest has them', async () => {
  await until('the file matches', async () => {
    const raft = await raftOfSnapshot();
    expect(raft.members).toHaveLength(3);
    expect((await servers.probe(await standby())).file).toMatchObject(raft);
    return true;
  });
});

async function raftOfSnapshot() {
  const { body } = await cluster().bao.request('GET', 'sys/storage/raft/snapshot');
  return describeArchive(await verifyStream(Readable.from([body])), 'static').raft;
}

async function standby(): Promise<string> {
  return (await servers.probe(SURVIVOR)).role === 'leader' ? 'node-1' : SURVIVOR;
}

test('RESCUE-4: the scripts of the plugin keep the first copy, and leave no peers.json with a running server', async () => {
  const { index, clusterId } = await loseQuorum('again');
  expect(clusterId).toMatch(/^[\da-f-]{36}$/);
  const peers = [{ id: SURVIVOR, address: `${SURVIVOR}:8201`, non_voter: false }];
  const copy = `before-rescue-${index}`;
  const sums = 'sha256sum vault.db raft/raft.db';
  const original = await shell(SURVIVOR, `cd "$data"; mkdir ${copy}.7.partial; ${sums}`);
  await servers.copy(SURVIVOR, copy);
  await expect(servers.restartWithPeers(SURVIVOR, index - 1, peers)).rejects.toThrow('index has changed');
  expect(await servers.probe(SURVIVOR)).toMatchObject({
    role: 'standby',
    hasPeersFile: false,
    copies: [copy],
  });
  expect(await shell(SURVIVOR, 'ls "$data"')).not.toContain('partial');

  await servers.restartWithPeers(SURVIVOR, index, peers);
  await untilRole(SURVIVOR, 'silent');
  await shell(SURVIVOR, 'systemctl stop openbao; systemctl start openbao');
  expect(await untilRole(SURVIVOR, 'leader')).toMatchObject({ hasPeersFile: false });
  expect(await cluster().bao.secret('newest')).toBe('again');
  // The comparison with a backup relies on this index.
  expect(await raftOfSnapshot()).toMatchObject({ membersIndex: 1 });
  await servers.copy(SURVIVOR, copy);
  expect(await shell(SURVIVOR, `cd "$data/${copy}"; ${sums}`)).toBe(original);

  await shell(SURVIVOR, 'echo [] >"$data/raft/peers.json"');
  expect(await servers.probe(SURVIVOR)).toMatchObject({ hasPeersFile: true });
  await servers.disablePeers(SURVIVOR);
  expect(await servers.probe(SURVIVOR)).toMatchObject({ hasPeersFile: false });
});
