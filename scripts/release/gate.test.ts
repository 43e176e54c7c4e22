import { expect, test } from '@jest/globals';
import type { Candidate, Observed } from './candidate.ts';
import {
  candidateProblem,
  conformanceCommand,
  registryProblem,
  type ReleaseVerdict,
  testedOf,
  verdictProblem,
} from './gate.ts';

const COMMAND = 'make conformance CHART=release/openbao-operator-1.2.3.tgz VERSION=1.2.3';
const imageIds = { 'openbao-operator': 'sha256:1', 'backup-executor': 'sha256:2' };
const files = { 'openbao-operator-1.2.3.tgz': 'sha256:3', 'install.yaml': 'sha256:4' };
const now: Observed = { commit: 'a'.repeat(40), clean: true, files, imageIds };
const images = { 'openbao-operator': 'operator:v1.2.3', 'backup-executor': 'executor:v1.2.3' };
const candidate: Candidate = { ...now, version: '1.2.3', files, images, imageIds };
const wanted = testedOf(candidate, now);
const kept = { id: 'A-1', verdict: 'kept' };
const verdict: ReleaseVerdict = { ...wanted, promises: [kept, { id: 'A-2', verdict: 'kept' }] };

const problemOf = (given?: ReleaseVerdict): string | undefined =>
  verdictProblem(given, wanted, ['A-1', 'A-2'], COMMAND);

test('an intact candidate with a full verdict passes', () => {
  expect(conformanceCommand('release', '1.2.3')).toBe(COMMAND);
  expect(candidateProblem(candidate, now, COMMAND)).toBeUndefined();
  expect(problemOf(verdict)).toBeUndefined();
});

test.each<[string, Partial<Candidate>, Partial<Observed>]>([
  ['is published already, in localhost:5000', { publishedTo: 'localhost:5000' }, {}],
  ['is no Git repository', { commit: '' }, { commit: '', clean: false }],
  ['the working tree has uncommitted changes', {}, { clean: false }],
  ['built from commit aaaaaaa, and HEAD is bbbbbbb', {}, { commit: 'b'.repeat(40) }],
  ['built from a tree with uncommitted changes', { clean: false }, {}],
  ['built: install.yaml.', {}, { files: { ...files, 'install.yaml': 'sha256:5' } }],
  ['built: openbao-operator-1.2.3.tgz, install.yaml.', {}, { files: {} }],
  ['built: the image backup-executor.', {}, { imageIds: { ...imageIds, 'backup-executor': '' } }],
])('a candidate is refused: %s', (cause, built, changed) => {
  const problem = candidateProblem({ ...candidate, ...built }, { ...now, ...changed }, COMMAND);
  expect(problem).toContain(cause);
  expect(problem).toContain(`\`make release\`, then \`${COMMAND}\``);
});

test('a candidate without a verdict is refused', () => {
  expect(problemOf()).toBe(`the candidate has no conformance verdict. Run \`${COMMAND}\`.`);
});

test.each<[string, Partial<ReleaseVerdict>]>([
  ['was made with --results', { full: false }],
  ['is for commit bbbbbbb, and HEAD is aaaaaaa', { commit: 'b'.repeat(40) }],
  ['was made in a tree with uncommitted changes', { clean: false }],
  ['tests have failed: a.test.ts: without a promise.', { failures: ['a.test.ts: without a promise'] }],
  ['is for another chart', { chartDigest: 'sha256:5' }],
  ['another image of backup-executor.', { imageIds: { ...imageIds, 'backup-executor': 'sha256:5' } }],
  ['another image of openbao-operator and backup-executor.', { imageIds: undefined }],
  ['kept: A-2 (not in the verdict).', { promises: [kept] }],
  ...['open', 'not run', 'broken', 'flaky'].map((found): [string, Partial<ReleaseVerdict>] => [
    `kept: A-2 (${found}).`,
    { promises: [kept, { id: 'A-2', verdict: found }] },
  ]),
])('a verdict is refused: %s', (cause, change) => {
  const problem = problemOf({ ...verdict, ...change });
  expect(problem).toContain(cause);
  expect(problem).toContain(COMMAND);
});

test('a verdict with the published OpenBao is good for any registry', () => {
  expect(registryProblem([], 'ghcr.io/example', COMMAND)).toBeUndefined();
});

test.each([
  ['openbao/openbao:2.4.0', 'openbao/openbao:2.4.0 in place of the published openbao/openbao:9.0.0'],
  ['openbao/openbao:9.0.0', 'an openbao/openbao:9.0.0 that its registry has not confirmed'],
])('a verdict with the stand-in %s is good for a local registry only', (ran, named) => {
  const standIns = [{ ran, wanted: 'openbao/openbao:9.0.0' }];
  for (const registry of ['localhost:5000/example', '127.0.0.1:5000', 'localhost'])
    expect(registryProblem(standIns, registry, COMMAND)).toBeUndefined();
  for (const registry of ['ghcr.io/localhost', 'localhost.example.com/a', '127.0.0.1.example.com:5000']) {
    const problem = registryProblem(standIns, registry, COMMAND);
    expect(problem).toContain(`ran ${named}. `);
    expect(problem).toContain(COMMAND);
  }
});
