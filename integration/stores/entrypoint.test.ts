import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';

// The AWS SDK reaches the metadata service of a node with the global agent, and accepts no other.
test("the executor's image keeps the global agent free of proxies, even with NODE_USE_ENV_PROXY", () => {
  const [, entrypoint = '[]'] = /^ENTRYPOINT (.*backup-executor.*)$/m.exec(readFileSync('Dockerfile', 'utf8')) ?? [];
  const options = (JSON.parse(entrypoint) as string[]).slice(1, -1);
  const env = { NODE_USE_ENV_PROXY: '1', HTTP_PROXY: 'http://localhost:1' };
  const usesProxy = (flags: readonly string[]): string =>
    execFileSync(process.execPath, [...flags, '--print', '!!http.globalAgent.options.proxyEnv'], {
      env,
    }).toString();
  expect([usesProxy([]), usesProxy(options)]).toEqual(['true\n', 'false\n']);
});
