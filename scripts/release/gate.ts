import { join, relative } from 'node:path';
import * as z from 'zod';
import { readPromises } from '../conformance/promises.ts';
import { isLocalRegistry } from '../images/plan.ts';
import {
  type Candidate,
  chartFile,
  type Digests,
  observe,
  type Observed,
  readCandidate,
  readRecord,
} from './candidate.ts';
import type { Checkout } from './checkout.ts';
import { describeStandIns, type StandIn, standInSchema } from './stand-ins.ts';

/** The file of the verdict. It is stored with its candidate: the next bundle clears `dist/`. */
export const VERDICT_FILE = 'verdict.json';

const verdictSchema = z.object({
  /** Whether `make conformance` ran the tests itself, and did not judge the results of another run. */
  full: z.boolean(),
  commit: z.string(),
  clean: z.boolean(),
  chartDigest: z.string().optional(),
  imageIds: z.record(z.string(), z.string().optional()).optional(),
  /** The images that tests ran in place of published ones. With any, the verdict is good for a local registry only. */
  standIns: z.array(standInSchema),
  /** Every test that failed at any try of the last run, whether or not it shows a promise. */
  failures: z.array(z.string()),
  promises: z.array(z.object({ id: z.string(), verdict: z.string() })),
});

/** What `make conformance` tested and found, as far as the gate reads it. */
export type ReleaseVerdict = Readonly<z.output<typeof verdictSchema>>;

/** What a verdict records about the run and its subject. */
export type Tested = Omit<ReleaseVerdict, 'promises'>;

/** What a verdict has to record about a full run on a candidate. */
export function testedOf(
  { version }: Candidate,
  { commit, clean, files, imageIds }: Observed,
  standIns: StandIn[] = [],
): Tested {
  const chartDigest = files[chartFile(version)];
  return { full: true, commit, clean, chartDigest, imageIds, standIns, failures: [] };
}

/** The command that gives the candidate in a folder its verdict. */
export function conformanceCommand(folder: string, version: string): string {
  return `make conformance CHART=${relative('.', join(folder, chartFile(version)))} VERSION=${version}`;
}

/**
 * The candidate in a folder, if it may be published in a registry. Nothing is changed, and no registry is contacted.
 * @throws with the cause and the command that fixes it
 */
export async function requireVerdict(folder: string, checkout: Checkout, registry: string): Promise<Candidate> {
  const refusal = (cause: string): Error => new Error(`Nothing was published: ${cause}`);
  const candidate = await readCandidate(folder);
  if (candidate === undefined) {
    throw refusal(
      `${relative('.', folder)}/ holds no candidate. ` +
        'Build one with `make release`, and run the `make conformance` command that it prints.',
    );
  }
  const now = await observe(folder, candidate, checkout);
  const verdict = await readRecord(join(folder, VERDICT_FILE), verdictSchema);
  const command = conformanceCommand(folder, candidate.version);
  const cause =
    candidateProblem(candidate, now, command) ??
    verdictProblem(verdict, testedOf(candidate, now), Object.keys(readPromises()), command) ??
    registryProblem(verdict?.standIns ?? [], registry, command);
  if (cause !== undefined) throw refusal(cause);
  return candidate;
}

/**
 * Why a candidate is not the intact build of the commit that is checked out, with the fix; undefined if it is.
 * @param command that tests it
 */
export function candidateProblem(candidate: Candidate, now: Observed, command: string): string | undefined {
  const rebuild = `\`make release\`, then \`${command}\`.`;
  if (candidate.publishedTo !== undefined) {
    return (
      `this candidate is published already, in ${candidate.publishedTo}. ` +
      `For another version or registry, run ${rebuild}`
    );
  }
  if (now.commit === '') return `this is no Git repository. In a clone, run ${rebuild}`;
  if (!now.clean) {
    return (
      'the working tree has uncommitted changes (see `git status`). ' + `Undo them, or commit them and run ${rebuild}`
    );
  }
  if (candidate.commit !== now.commit) {
    return (
      `the candidate was built from commit ${short(candidate.commit)}, and HEAD is ${short(now.commit)}. ` +
      `Run ${rebuild}`
    );
  }
  if (!candidate.clean) return `the candidate was built from a tree with uncommitted changes. Run ${rebuild}`;
  const changed = [
    ...differing(candidate.files, now.files),
    ...differing(candidate.imageIds, now.imageIds).map((target) => `the image ${target}`),
  ];
  if (changed.length === 0) return undefined;
  return `changed or removed since the candidate was built: ${changed.join(', ')}. Run ${rebuild}`;
}

/**
 * Why a verdict does not allow a release, with the fix; undefined if it does.
 * @param wanted what it has to be about
 * @param promises the IDs of all that have to be kept
 * @param command that makes a new one
 */
export function verdictProblem(
  verdict: ReleaseVerdict | undefined,
  wanted: Tested,
  promises: readonly string[],
  command: string,
): string | undefined {
  if (verdict === undefined) return `the candidate has no conformance verdict. Run \`${command}\`.`;
  const mismatch = mismatchOf(verdict, wanted);
  if (mismatch !== undefined) return `the verdict ${mismatch}. Run \`${command}\`.`;
  const gaps = promises.flatMap((id) => {
    const found = verdict.promises.find((row) => row.id === id)?.verdict ?? 'not in the verdict';
    return found === 'kept' ? [] : [`${id} (${found})`];
  });
  const fix = `Run \`${command}\` to try their files again. After a fix, run \`make release\` first.`;
  if (gaps.length > 0) return `not every promise is kept: ${gaps.join(', ')}. ${fix}`;
  return verdict.failures.length > 0 ? `tests have failed: ${verdict.failures.join('; ')}. ${fix}` : undefined;
}

/**
 * Why a verdict with these stand-ins is not good for a registry, with the fix; undefined if it is.
 * @param command that makes a new one
 */
export function registryProblem(standIns: readonly StandIn[], registry: string, command: string): string | undefined {
  if (standIns.length === 0 || isLocalRegistry(registry)) return undefined;
  return (
    `the verdict is good for a registry on localhost only: the tests ran ${describeStandIns(standIns)}. ` +
    `Pull the published images, unset the variables OPENBAO_*IMAGE, and run \`${command}\`.`
  );
}

function mismatchOf(verdict: Tested, wanted: Tested): string | undefined {
  if (!verdict.full) return 'was made with --results, from tests that did not have to use the candidate';
  if (verdict.commit !== wanted.commit) {
    return `is for commit ${short(verdict.commit)}, and HEAD is ${short(wanted.commit)}`;
  }
  if (!verdict.clean) return 'was made in a tree with uncommitted changes';
  if (verdict.chartDigest !== wanted.chartDigest) return 'is for another chart';
  const others = differing(wanted.imageIds ?? {}, verdict.imageIds ?? {});
  return others.length > 0 ? `is for another image of ${others.join(' and ')}` : undefined;
}

const differing = (expected: Digests, found: Digests): string[] =>
  Object.keys(expected).filter((key) => expected[key] !== found[key]);

const short = (commit: string): string => commit.slice(0, 7) || 'none';
