import { expect, test } from '@jest/globals';
import { IDS, RotatingCluster } from './testing/rotating-cluster.ts';

const HOUR = 3_600_000;

/** Dates the following backups as an executor does whose clock is wrong. */
function setClock(kube: RotatingCluster, hoursAhead: number): void {
  kube.changeReport = (report) => {
    const time = new Date(kube.operator.now().getTime() + hoursAhead * HOUR).toISOString();
    return report.backup ? { ...report, backup: { ...report.backup, started: time, finished: time } } : report;
  };
}

async function expectOneRotation(kube: RotatingCluster): Promise<void> {
  kube.request();
  await kube.until('Completed');
  await kube.restart();
  expect([kube.root, kube.loaded, kube.sealed]).toEqual([IDS[1], [[IDS[1]]], []]);
  expect(kube.backups.at(-1)).toMatchObject({ root: IDS[1], isExposed: false });
  expect(kube.openbao.writes.filter((write) => write.endsWith('rotate/root'))).toHaveLength(1);
}

test('a backup that is dated in the future neither repeats a rotation, nor shows its result', async () => {
  const kube = await new RotatingCluster().start();
  setClock(kube, 8_760);
  await kube.schedule();
  await kube.run(1);
  kube.changeReport = undefined;
  await expectOneRotation(kube);
});

test.each([3, -3])('a rotation ends although its own backup is dated %d hours ahead', async (hours) => {
  const kube = await new RotatingCluster().start();
  setClock(kube, hours);
  await expectOneRotation(kube);
});
