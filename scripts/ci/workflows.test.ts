import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import semver from 'semver';
import { parse } from 'yaml';
import { isOlder } from '../../src/base/version.ts';
import { haveCompatibleHeartbeats } from '../../src/model/image-version.ts';

interface WorkflowStep {
  readonly uses?: string;
  readonly run?: string;
  readonly with?: Readonly<Record<string, unknown>>;
}

interface Job extends WorkflowStep {
  readonly steps?: readonly WorkflowStep[];
  readonly permissions?: object;
  readonly 'timeout-minutes'?: number;
  readonly strategy?: {
    readonly matrix: { readonly include?: readonly { version: string; next: string }[] };
  };
}

interface Workflow {
  readonly permissions: object;
  readonly jobs: Readonly<Record<string, Job>>;
}

const ROOT = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const workflow = (name: string): Workflow => parse(read(`.github/workflows/${name}`)) as Workflow;
const scriptsOf = ({ steps = [] }: Job): string[] => steps.flatMap(({ run }) => run ?? []);

test.each(globSync('.github/**/*.yml', { cwd: ROOT }))('%s pins each action by commit', (file) => {
  const actions = read(file).match(/(?<=uses: )[^.].*/g) ?? [];
  expect(actions.filter((action) => !/@[\da-f]{40} # v\d+\.\d+\.\d+$/.test(action))).toEqual([]);
});

describe.each(globSync('*.yml', { cwd: join(ROOT, '.github/workflows') }))('%s', (name) => {
  const { permissions, jobs } = workflow(name);
  const all = Object.values(jobs);

  test('can only read, except for the job that releases', () => {
    expect(permissions).toEqual({ contents: 'read' });
    const raised = Object.keys(jobs).filter((id) => jobs[id]?.permissions !== undefined);
    expect(raised).toEqual(name === 'release.yml' ? ['release'] : []);
  });

  test('has timeouts, keeps no credentials in the checkout, and interpolates nothing into scripts', () => {
    expect(all.filter((job) => job.steps !== undefined && job['timeout-minutes'] === undefined)).toEqual([]);
    const checkouts = all.flatMap(({ steps = [] }) => steps).filter(({ uses }) => uses?.includes('/checkout@'));
    expect(checkouts.filter((step) => step.with?.['persist-credentials'] !== false)).toEqual([]);
    expect(all.flatMap(scriptsOf).filter((script) => script.includes('${{'))).toEqual([]);
  });

  test('calls only targets of the Makefile', () => {
    const targets: string[] = read('Makefile').match(/^[a-z\d-]+(?=:)/gm) ?? [];
    const called =
      all
        .flatMap(scriptsOf)
        .join('\n')
        .match(/(?<=\bmake )[a-z\d-]+/g) ?? [];
    expect(called.filter((target) => !targets.includes(target))).toEqual([]);
  });
});

test('each script that the Makefile runs exists', () => {
  const scripts = read('Makefile').match(/[\w/-]+\/[\w-]+\.(ts|sh)\b/g) ?? [];
  expect(scripts.length).toBeGreaterThan(20);
  expect(scripts.filter((script) => !existsSync(join(ROOT, `./${script}`)))).toEqual([]);
});

test('a release is built, then tested, then published', () => {
  const scripts = Object.values(workflow('release.yml').jobs).flatMap(scriptsOf).join('\n');
  expect(scripts).toMatch(
    /make release-version [^]*^make release\nmake conformance CHART=[^]*docker login[^]*make release REGISTRY=[^]*gh release create/m,
  );
});

describe('the matrix of OpenBao versions', () => {
  const rows = workflow('versions.yml').jobs.openbao?.strategy?.matrix.include ?? [];

  test('has a row for each minor version from 2.4 to the newest supported one', () => {
    const [, major = '', first, last] =
      /\| (\d+)\.(\d+) to \1\.(\d+) +\|/.exec(read('docs/start/installation.md')) ?? [];
    const minors = Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => Number(first) + index);
    expect(minors).not.toEqual([]);
    expect(rows.map(({ version }) => version.replace(/\.\d+$/, ''))).toEqual(
      [4, 5, ...minors].map((minor) => `${major}.${minor}`),
    );
  });

  test("upgrades to the chart's default", () => {
    const { openbao } = parse(read('chart/values.yaml')) as { openbao: { defaultVersion: string } };
    expect(rows.map(({ next }) => next)).toContain(openbao.defaultVersion);
  });

  test.each(rows)('can upgrade $version to $next', ({ version, next }) => {
    expect([isOlder(version, next), haveCompatibleHeartbeats(version, next)]).toEqual([true, true]);
  });

  test('ends with the release that is upgraded to the nightly build', () => {
    const [newest = ''] = semver.rsort(rows.map(({ next }) => next));
    expect(workflow('nightly.yml').jobs.nightly?.with?.image).toBe(`openbao/openbao:${newest}`);
  });
});
