import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { type Candidate, chartFile, observe, type Observed, readCandidate } from './candidate.ts';
import { type Checkout, readCheckout } from './checkout.ts';
import { candidateProblem, conformanceCommand, type Tested, testedOf, VERDICT_FILE } from './gate.ts';
import { JOURNAL_FILE, type OpenJournal, openJournal, type Subject } from './resume.ts';
import { readTestedOpenBao, type TestedOpenBao } from './stand-ins.ts';

/** A run of the conformance tests on a candidate, which has to stay the same from its start to its end. */
export class CandidateRun {
  readonly version: string;
  readonly tested: Tested;
  readonly #folder: string;
  readonly #subject: Subject;
  readonly #verify: () => Promise<unknown>;

  private constructor(
    folder: string,
    { version, tested, subject }: { readonly version: string; readonly tested: Tested; readonly subject: Subject },
    verify: () => Promise<unknown>,
  ) {
    this.#folder = folder;
    this.version = version;
    this.tested = tested;
    this.#subject = subject;
    this.#verify = verify;
  }

  /**
   * Checks the candidate that a chart belongs to.
   * @param version that the user asked for; may be empty
   * @returns undefined for a chart of no candidate, or of one that is published
   * @throws if the candidate could not be published whatever the tests find: they take long
   */
  static async begin(
    chart: string,
    version: string,
    checkout: () => Promise<Checkout> = readCheckout,
    readOpenBao: () => Promise<TestedOpenBao> = readTestedOpenBao,
  ): Promise<CandidateRun | undefined> {
    if (/^[^:]+\.tgz$/.test(chart) && !existsSync(chart)) throw new Error(`CHART is ${chart}, which does not exist.`);
    const folder = dirname(chart);
    const candidate = await readCandidate(folder);
    if (candidate === undefined || candidate.publishedTo !== undefined) return undefined;
    if (basename(chart) !== chartFile(candidate.version) || ![candidate.version, ''].includes(version)) {
      const command = conformanceCommand(folder, candidate.version);
      throw new Error(`The candidate in ${folder}/ has version ${candidate.version}. Run \`${command}\`.`);
    }
    const now = await requireIntact(folder, candidate, await checkout());
    const { standIns, readIds } = await readOpenBao();
    const openbao = JSON.stringify(await readIds());
    const verify = async (): Promise<void> => {
      await requireIntact(folder, candidate, await checkout());
      if (JSON.stringify(await readIds()) !== openbao)
        throw new Error('The candidate gets no verdict: an image of OpenBao changed during this run. Start again.');
    };
    const subject = { 'the candidate': JSON.stringify(now), 'the images of OpenBao': openbao };
    const tested = testedOf(candidate, now, standIns);
    return new CandidateRun(folder, { version: candidate.version, tested, subject }, verify);
  }

  /**
   * Removes the last verdict, and opens the journal. Call it when the tests start, so that a refusal before them costs
   * nothing.
   * @param tree the stamp of the working tree: an interrupted run could not check that it stayed as it was
   */
  async start(tree: string): Promise<OpenJournal> {
    await rm(join(this.#folder, VERDICT_FILE), { force: true });
    return openJournal(this.#folder, { ...this.#subject, 'the working tree': tree });
  }

  /**
   * Writes the verdict beside the candidate.
   * @throws if the tree, a file or an image has changed during the run. Its results are then gone.
   */
  async end(verdict: string): Promise<void> {
    await this.#verify().catch(async (error: unknown) => {
      await rm(join(this.#folder, JOURNAL_FILE), { force: true });
      throw error;
    });
    await writeFile(join(this.#folder, VERDICT_FILE), verdict);
  }
}

async function requireIntact(folder: string, candidate: Candidate, checkout: Checkout): Promise<Observed> {
  const now = await observe(folder, candidate, checkout);
  const problem = candidateProblem(candidate, now, conformanceCommand(folder, candidate.version));
  if (problem !== undefined) throw new Error(`The candidate gets no verdict: ${problem}`);
  return now;
}
