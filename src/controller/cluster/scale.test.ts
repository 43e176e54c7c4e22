import { describe, expect, test } from '@jest/globals';
import { PersistentVolumeClaim, StatefulSet } from '../../kube/kinds.ts';
import { memberNames } from '../../model/names.ts';
import { afterEachWrite, OperatorFixture } from '../testing/operator-fixture.ts';

/** A cluster of five members that serve, and of which three are to stay. */
async function shrinking(change: (kube: OperatorFixture) => void = () => undefined): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', { replicas: 5 }, { initialized: true });
  await kube.reconcile('bao');
  const members = memberNames('bao', 5);
  for (const member of members) {
    kube.putVolume('bao', member, { 'openbao.org/set-up': 'true' });
    kube.putMember('bao', member, { ready: true, labels: { 'openbao-active': String(member === 'bao-0') } });
  }
  kube.openbao.serve(members);
  kube.putCluster('bao', { replicas: 3 }, { initialized: true });
  change(kube);
  return kube;
}

const look = (kube: OperatorFixture) => ({
  peers: kube.openbao.peers.length,
  volumes: memberNames('bao').filter((member) => kube.get(PersistentVolumeClaim, `data-${member}`)).length,
  replicas: kube.get(StatefulSet, 'bao')?.spec?.replicas,
});

describe('a cluster that is scaled down', () => {
  test('removes surplus members from the Raft cluster, then their volumes, then their pods, wherever it is interrupted', async () => {
    const scenes = await afterEachWrite(shrinking, look);
    expect(scenes[0]).toEqual({ peers: 3, volumes: 5, replicas: 5 });
    expect(scenes.at(-1)).toEqual({ peers: 3, volumes: 3, replicas: 3 });
    expect(scenes.filter(({ replicas, volumes }) => replicas === 3 && volumes > 3)).toEqual([]);
  });

  test('removes none while one that stays has no vote, and the leader only steps down', async () => {
    const silent = await shrinking(({ openbao }) => openbao.setVote('bao-1', false));
    await silent.reconcile('bao');
    expect(look(silent)).toEqual({ peers: 5, volumes: 5, replicas: 5 });
    const led = await shrinking(({ openbao }) => openbao.stepDownFor('bao-4'));
    await led.reconcile('bao');
    expect(led.openbao.writes).toContain('PUT sys/step-down');
    expect(led.openbao.peers.map(({ node_id: id }) => id)).toEqual(['bao-0', 'bao-1', 'bao-2', 'bao-4']);
    expect(look(led)).toEqual({ peers: 4, volumes: 5, replicas: 5 });
  });

  test('keeps all members while OpenBao does not let the operator in', async () => {
    const kube = await shrinking(({ openbao }) => {
      openbao.request('DELETE', 'sys/auth/openbao-operator');
    });
    await kube.reconcile('bao');
    expect(look(kube)).toEqual({ peers: 5, volumes: 5, replicas: 5 });
  });
});
