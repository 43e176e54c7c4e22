import { expect, test } from '@jest/globals';
import { readRepositoryUrl, webUrlOf } from './checkout.ts';

test.each([
  ['https://git.example.com/team/operator.git', 'https://git.example.com/team/operator'],
  ['https://user:token@git.example.com:8443/team/operator/', 'https://git.example.com:8443/team/operator'],
  ['git@git.example.com:team/operator.git', 'https://git.example.com/team/operator'],
  ['ssh://git@git.example.com:2222/team/operator.git', 'https://git.example.com/team/operator'],
  ['../operator', undefined],
  ['file:///operator.git', undefined],
])('the web address of the remote %s is %s', (remote, url) => {
  expect(webUrlOf(remote)).toBe(url);
});

test('a GitHub workflow names its repository', async () => {
  const env = { GITHUB_SERVER_URL: 'https://git.example.com', GITHUB_REPOSITORY: 'team/operator' };
  expect(await readRepositoryUrl(env)).toBe('https://git.example.com/team/operator');
});
