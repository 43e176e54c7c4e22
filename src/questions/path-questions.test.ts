import { expect, test } from '@jest/globals';
import { coversPath, fixedPartOf, sharedPathOf } from '../policies/path-patterns.ts';
import { rulesOfPolicy } from '../policies/policy-rules.ts';
import { type Caller, labelsAmong } from './callers.ts';
import { choosePathQuestions } from './path-questions.ts';

const TEAM = 'kv/{{identity.entity.metadata.team}}/*';

function rulesOf(policies: Record<string, string[]>) {
  return new Map(
    Object.entries(policies).map(([name, paths]) => {
      const text = paths.map((path) => `path "${path}" { capabilities = ["read"] }`).join('\n');
      return [name, rulesOfPolicy({ namespace: '', name, text }) ?? []];
    }),
  );
}

function member(team: string, policies = ['p']): Caller {
  const named = { label: team, namespace: '', policies };
  return {
    ...named,
    labels: [team],
    tokenPolicies: [],
    entity: { ...named, id: team, name: team, metadata: { team }, aliases: [], groups: [] },
  };
}

function whoByPath(callers: Caller[], policies: Record<string, string[]>) {
  const { questions } = choosePathQuestions(callers, rulesOf(policies));
  return Object.fromEntries(questions.map(({ path, who }) => [path, labelsAmong(who)]));
}

test('entities share a question unless their values have other kinds of characters', () => {
  const callers = ['shop', 'bank', 'shop/web', 'bank/api', 'al+ci'].map((team) => member(team));
  expect(whoByPath(callers, { p: [TEAM] })).toMatchObject({
    'kv/shop/x0x': ['shop', 'bank'],
    'kv/shop/web/x0x': ['shop/web', 'bank/api'],
    'kv/al+ci/x0x': ['al+ci'],
  });
});

test('an entity whose value leads into another of its rules gets a question of its own', () => {
  expect(whoByPath([member('bank/api'), member('shop/web')], { p: [TEAM, 'kv/shop/*'] })).toMatchObject({
    'kv/bank/api/x0x': ['bank/api'],
    'kv/shop/web/x0x': ['shop/web'],
  });
});

test('the path where the rules of two policies meet is asked for those who have both', () => {
  const callers = [member('a/b'), member('shop/web', ['p', 'q'])];
  expect(whoByPath(callers, { p: [TEAM], q: ['kv/+/+/db'] })['kv/shop/web/db']).toEqual(['shop/web']);
});

test('past a limit, templates are still asked, and the policies that are left out are named', () => {
  const callers = [member('a', ['plain']), member('b')];
  const { questions, leftOut } = choosePathQuestions(callers, rulesOf({ plain: ['x'], p: [TEAM] }), {
    tokens: 1,
    paths: 9,
  });
  expect(questions.map(({ subject }) => subject)).toEqual([TEAM, TEAM]);
  expect(leftOut).toEqual(['1 of 3 paths, of the policies plain: the limits are 9 paths and 1 tokens']);
});

test('two patterns have a shared path whenever any path is covered by both', () => {
  const joined = (parts: string[]) => parts.flatMap((a) => [a, ...parts.flatMap((b) => [`${a}/${b}`])]);
  const patterns = joined(['a', 'ab', '+']).flatMap((stem) => [stem, `${stem}/*`, `${stem}/a*`]);
  const paths = joined(['a', 'ab', 'c']).flatMap((stem) => [stem, `${stem}/a`]);
  for (const one of patterns) {
    const covered = paths.filter((path) => coversPath(one, path));
    expect(covered.filter((path) => !path.startsWith(fixedPartOf(one)))).toEqual([]);
    const meeting = patterns.filter((other) => covered.some((path) => coversPath(other, path)));
    expect([one, meeting.filter((other) => sharedPathOf(one, other) === undefined)]).toEqual([one, []]);
  }
});

test.each([
  'path "/kv/a" { policy = "deny"\n denied_parameters = { l = ["a"] } }',
  '{"path": {"kv/a": {"capabilities": ["deny"], "denied_parameters": {"l": ["a"]}}}}',
  '{"path": [{"kv/a": [{"capabilities": ["deny"], "denied_parameters": [{"l": ["a"]}]}]}]}',
])('reads the rule in %s', (text) => {
  expect(rulesOfPolicy({ namespace: 't/', name: 'p', text })).toEqual([
    {
      capabilities: expect.any(Array),
      otherFields: [],
      policy: 't/p',
      pattern: 't/kv/a',
      isDeny: true,
      parameters: [{ list: 'denied_parameters', name: 'l', values: ['a'] }],
    },
  ]);
});

test('a rule for a folder, as the remedy for a list has it, leads to no path with an empty segment', () => {
  const paths = Object.keys(whoByPath([member('a')], { p: ['kv/*', 'kv/+/private', 'kv/+/private/'] }));
  expect(paths.sort()).toEqual(['kv', 'kv/x0x', 'kv/x0x/private']);
});
