import { merge, SMALLEST } from '../../api/testing/examples.ts';
import { OperatorFixture } from './operator-fixture.ts';

/** A cluster that serves, and whose bucket is being listed; `notes` receives its events. */
export async function withBackups(notes: string[] = [], backup: object = {}): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  const events = { record: (_object: unknown, { note }: { readonly note: string }) => notes.push(note) };
  Object.assign(kube.operator, { events });
  kube.putSealKey('bao');
  kube.putCluster('bao', merge(SMALLEST.spec, { backup }), { initialized: true });
  for (const ordinal of [0, 1, 2]) kube.putVolume('bao', `bao-${ordinal}`);
  await kube.reconcile('bao');
  for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: true });
  await kube.reconcile('bao');
  return kube;
}
