import { hostname } from 'node:os';
import { run } from './run.ts';

/** The label that names the process which started a container, as `<host>/<process id>`. */
const STARTED_BY = 'openbao-operator.started-by';

/** Labels each test container, so that it can be found if its process dies. */
export const ownerLabel = { [STARTED_BY]: `${hostname()}/${process.pid}` };

/** Removes containers and networks whose process on this machine has ended without doing so. */
export async function removeOrphans(): Promise<void> {
  const format = `{{.ID}}/{{.Label "${STARTED_BY}"}}`;
  const lines = await run('docker', ['ps', '--all', '--filter', `label=${STARTED_BY}`, '--format', format]);
  const orphans = lines
    .split('\n')
    .map((line) => line.split('/'))
    .filter(([, host, pid]) => host === hostname() && !isAlive(Number(pid)))
    .map(([id = '']) => id);
  if (orphans.length > 0) await run('docker', ['rm', '--force', '--volumes', ...orphans]);
  // Only unused ones go, and none that a test may just have made.
  const filters = ['--filter', 'label=org.testcontainers', '--filter', 'until=10m'];
  await run('docker', ['network', 'prune', '--force', ...filters]);
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
