/**
 * Names all that the machine lacks for a job, before anything long starts: `node scripts/requirements.ts test`. For
 * that job, `--long` and `--files` say which tests will run.
 */
import { parseArgs } from 'node:util';
import { messageOf } from '../src/base/failure.ts';
import { ensureEngine } from './engine.ts';
import { JOBS } from './images/jobs.ts';
import { missingFor, requireAll } from './images/requirements.ts';
import { surveyImages } from './images/survey.ts';
import { ensurePrometheus, isPrometheusAvailable } from './prometheus.ts';
import { run } from './run.ts';
import { script } from './script.ts';
import { integrationJob, parseSelection, SELECTION_OPTIONS } from './testing/selection.ts';
import { ensureTool } from './tools.ts';

/** The jobs with tests of the alerts. */
const WITH_PROMETHEUS: ReadonlySet<string> = new Set(['test', 'e2e']);

/** @throws with all that is missing, and the fix for each */
export async function checkRequirements(job: keyof typeof JOBS): Promise<void> {
  if (process.platform !== 'linux')
    requireAll([`This command needs Linux, and this is ${process.platform}. Run it in a virtual machine.`]);
  const { images, tools } = JOBS[job];
  const missing = await ensureEngine().then(
    (): string[] => [],
    (error: unknown) => [messageOf(error)],
  );
  const planned = missing.length === 0 ? await surveyImages(images) : [];
  missing.push(...(await missingFor(planned, tools)));
  if (WITH_PROMETHEUS.has(job) && !(await isPrometheusAvailable())) {
    missing.push('Tests of the alerts need prometheus and promtool on the PATH: https://prometheus.io/download');
  }
  if (job === 'e2e') missing.push(...(await versionProblems()));
  requireAll(missing);
  requireAll(await brokenPrograms(job));
}

/** Fetches the programs of a job, and runs each: a package may lack one, or a library that it needs. */
async function brokenPrograms(job: keyof typeof JOBS): Promise<string[]> {
  const commands = new Map<string, string>();
  for (const tool of JOBS[job].tools) commands.set(await ensureTool(tool), 'version');
  if (WITH_PROMETHEUS.has(job)) {
    const { prometheus, promtool } = await ensurePrometheus();
    commands.set(prometheus, '--version').set(promtool, '--version');
  }
  const broken: string[] = [];
  for (const [program, argument] of commands) {
    await run(program, [argument]).catch((error: unknown) =>
      broken.push(
        `${program} was fetched, and does not run. After \`make clean-cache\` it is fetched again. ${messageOf(error)}`,
      ),
    );
  }
  return broken;
}

/**
 * The problem with the chosen versions of OpenBao, if there is one. `versions.ts` is loaded late, since it throws for a
 * tag that is no version.
 */
function versionProblems(): Promise<string[]> {
  return import('../emulators/versions.ts')
    .then(({ requireNewerVersion }) => requireNewerVersion())
    .then(
      () => [],
      (error: unknown) => [messageOf(error)],
    );
}

if (import.meta.main) {
  await script(async () => {
    const { values, positionals } = parseArgs({ allowPositionals: true, options: SELECTION_OPTIONS });
    const [job = ''] = positionals;
    if (!(job in JOBS)) throw new Error(`Name one of: ${Object.keys(JOBS).join(', ')}`);
    await checkRequirements(job === 'test' ? integrationJob(await parseSelection(values)) : (job as keyof typeof JOBS));
  });
}
