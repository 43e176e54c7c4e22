import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { KubeEvent } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { applyCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';
import { drill } from './drill.ts';

const space = shared(() => TestNamespace.create('locked-out'));
const terminal = shared(() => Terminal.withBao(space().name));

const CONDITION = { type: 'EmergencyLoginReady' } as const;
const SHELL = /leave it with exit/;
const READ = 'bao read -field=value secret/greeting';
const AS_ADMIN = 'export BAO_TOKEN=$(bao login -token-only -method=userpass username=admin password=new)';

const session = (flags: string, commands: string) => terminal().inLogin(flags, commands);

const fails = (code: number, text: string): object => ({ code, output: expect.stringContaining(text) });

/** Tries the token that a session has left in the file `token`. */
const useOldToken = () => session('--connect-only', `BAO_TOKEN=$(cat token) ${READ}`);

async function emergencyEvents(): Promise<string[]> {
  const events = await space().client.list(KubeEvent, { namespace: space().name });
  return events.filter(({ reason }) => reason === 'EmergencyLogin').map(({ note = '' }) => note);
}

function switchTo(emergencyLogin: boolean): Promise<string> {
  const patch = JSON.stringify({ spec: { emergencyLogin } });
  return space().kubectl('patch', 'obc/bao', '--type=merge', `--patch=${patch}`);
}

test('DRILL-12: with the password, its auth method and the policy admin gone, one command reads a secret', async () => {
  await applyCluster(space(), 'bao', { replicas: 1 });
  await untilCondition(space(), 'bao', { ...CONDITION, status: 'True' });
  const disaster = `bao secrets enable -path=secret kv
    bao write secret/greeting value=hello
    bao auth disable userpass`;
  expect(await session('', disaster)).toEqual(succeeds());
  expect(await session('--emergency', 'bao policy delete admin')).toEqual(succeeds());
  expect(await session('', READ)).toEqual(fails(13, 'add --emergency'));

  const input = `${READ}; printf %s "$BAO_TOKEN" > token; bao token renew; exit 0`;
  const output = await drill(terminal(), 'No administrator can log in', {
    replies: [[SHELL, input]],
    verify: (shown) => {
      expect(shown).toContain('hello');
      return Promise.resolve();
    },
  });
  expect(output).toContain('not renewable');
  expect(await useOldToken()).toEqual(fails(2, 'permission denied'));

  const token = await readFile(join(terminal().folder, 'token'), 'utf8');
  const objects = await space().kubectl('get', 'obc,events,secrets', '--output=yaml');
  expect(objects + output).not.toContain(token);
  expect(objects).not.toMatch(/bao-emergency-response|openbao.org\/emergency-login:/);

  const advice = output.match(/(?<=^ {2})(bao|read) .*/gm) ?? [];
  expect(advice).toHaveLength(3);
  expect(await session('--emergency', `{\n${advice.join('\n')}\n} <<< new`)).toEqual(succeeds());
  expect(await session('--connect-only', `${AS_ADMIN}; ${READ}`)).toEqual(succeeds('hello'));
}, 300_000);

test('ACCESS-2: a viewer is refused, and the event names an editor, who can name no other user', async () => {
  await space().kubectl('create', 'rolebinding', 'viewer', '--clusterrole=view', '--user=viewer');
  await space().kubectl('create', 'role', 'status', '--verb=get,list', '--resource=openbaoclusters');
  await space().kubectl('create', 'rolebinding', 'status', '--role=status', '--user=viewer');
  await space().kubectl('create', 'rolebinding', 'editor', '--clusterrole=edit', '--user=on-call');
  const before = await emergencyEvents();

  expect(await session('--emergency --as=viewer', READ)).toEqual(fails(51, 'you may not use the emergency'));
  await expect(
    space().kubectl('annotate', 'obc/bao', 'openbao.org/emergency-login=a,b,c viewer', '--as=on-call'),
  ).rejects.toThrow('has to name the user who sets it');
  expect(await emergencyEvents()).toHaveLength(before.length);

  expect(await session('--emergency --as=on-call', READ)).toEqual(succeeds('hello'));
  expect(await emergencyEvents()).toContain(
    'An administrator\'s token for 30 minutes goes to Kubernetes user "on-call"',
  );
});

test('ACCESS-1: it unlocks a user, and a closed terminal revokes its token', async () => {
  const lockOut = `for try in 1 2 3 4 5 6; do
      bao login -method=userpass username=admin password=wrong || true
    done
    bao login -token-only -method=userpass username=admin password=new`;
  expect(await session('--connect-only', lockOut)).toMatchObject({ code: 2 });

  // An interactive shell passes the hangup on to all processes of the command, including the port-forward.
  const { output } = await terminal().type('PS1="prompt> " exec bash --norc -i', {
    replies: [
      [/prompt> /, 'kubectl openbao login --emergency'],
      [SHELL, 'printf %s "$BAO_TOKEN" > token; echo saved $((1 + 1))'],
    ],
    closeAt: /saved 2/,
  });
  const untilRevoked = `for try in $(seq 20); do BAO_TOKEN=$(cat token) ${READ}; sleep 1; done`;
  expect(await session('--connect-only', untilRevoked)).toEqual(fails(2, 'permission denied'));

  const unlock = /bao write -force sys\/locked-users.*/.exec(output)?.[0] ?? 'false';
  expect(await session('--emergency', `${unlock}; ${AS_ADMIN}; ${READ}`)).toEqual(succeeds('hello'));
});

test('ACCESS-4: data without the login gets it at its first use, through the policy admin', async () => {
  const remove = `${AS_ADMIN}
    bao delete auth/openbao-operator/role/emergency
    bao policy delete openbao-operator-emergency`;
  expect(await session('--connect-only', remove)).toEqual(succeeds());
  const { code, output } = await session('--emergency', `${READ}; bao list auth/openbao-operator/role`);
  expect({ code, output }).toEqual(succeeds('hello'));
  expect(output).toMatch(/^emergency\noperator\nrestore\nrotation\n(?!upgrade)/m);
});

test('ACCESS-3: the switch disarms a running session, and only an administrator undoes it', async () => {
  const switchOff = `kubectl patch obc/bao --type=merge --patch='{"spec":{"emergencyLogin":false}}'
    kubectl wait obc/bao --for=condition=EmergencyLoginReady=False --timeout=1m
    ${READ}`;
  expect(await session('--emergency', switchOff)).toEqual(fails(2, 'permission denied'));
  expect(await session('--emergency', READ)).toEqual(fails(2, 'is switched off'));

  await switchTo(true);
  const { message } = await untilCondition(space(), 'bao', {
    ...CONDITION,
    status: 'False',
    reason: 'NotPrepared',
  });
  expect(await session('--emergency', READ)).toEqual(fails(14, 'the operator lacks the rights'));

  const give = message.slice(message.indexOf('bao token create -orphan -ttl=1h -field=token'));
  expect(await session('--connect-only', `${AS_ADMIN}; ${give}`)).toEqual(succeeds());
  expect(await session('--emergency', READ)).toEqual(succeeds('hello'));
});
