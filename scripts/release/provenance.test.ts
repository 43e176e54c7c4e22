import { expect, test } from '@jest/globals';
import { describeBuild } from './provenance.ts';

const PRODUCT = { name: 'operator', version: '1.2.3', node: '24.0.0', bases: ['debian:13'] };
const BUILD = { commit: 'a'.repeat(40), repository: undefined, started: new Date(0), finished: new Date(60_000) };

test('a build on GitHub names its repository, its workflow and its run', () => {
  const repository = 'https://github.com/example/operator';
  const env = {
    GITHUB_SERVER_URL: 'https://github.com',
    GITHUB_WORKFLOW_REF: 'example/operator/.github/workflows/release.yml@refs/tags/v1.2.3',
    GITHUB_RUN_ID: '77',
    GITHUB_RUN_ATTEMPT: '2',
  };
  expect(JSON.parse(describeBuild(PRODUCT, { ...BUILD, repository }, env))).toMatchObject({
    buildDefinition: {
      resolvedDependencies: [
        { uri: `git+${repository}`, digest: { gitCommit: BUILD.commit } },
        { uri: 'pkg:github/nodejs/node@v24.0.0' },
        { uri: 'pkg:docker/debian@13' },
      ],
    },
    runDetails: {
      builder: { id: `${repository}/.github/workflows/release.yml@refs/tags/v1.2.3` },
      metadata: { invocationId: `${repository}/actions/runs/77/attempts/2` },
    },
  });
});

test('another build claims no workflow', () => {
  expect(JSON.parse(describeBuild(PRODUCT, BUILD, {}))).toHaveProperty('runDetails', {
    builder: { id: 'urn:operator:local-build' },
    metadata: { startedOn: '1970-01-01T00:00:00.000Z', finishedOn: '1970-01-01T00:01:00.000Z' },
  });
});
