import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';

test.each(['backup-executor', 'kubectl-openbao'])(
  '%s prints its help into a closed pipe without an error',
  async (name) => {
    const child = spawn(process.execPath, [`src/main/${name}.ts`, 'list', '--help']);
    child.stdout.destroy();
    expect(await Promise.all([text(child.stderr), once(child, 'close')])).toEqual(['', [0, null]]);
  },
);
