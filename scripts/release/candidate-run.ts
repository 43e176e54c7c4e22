import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import { chartFile, observe, readCandidate, type Candidate } from './candidate.ts';
import { readCheckout, type Checkout } from './checkout.ts';
import {
  candidateProblem,
  conformanceCommand,
  otherOpenBao,
  testedOf,
  VERDICT_FILE,
  type Tested,
} from './gate.ts';

/** A run of the conformance tests on a candidate, which has to stay the same from its start to its end. */
export class CandidateRun {
  readonly version: string;
  readonly tested: Tested;
  readonly #folder: string;
  readonly #verify: () => Promise<unknown>;

  private constructor(folder: string, version: string, tested: Tested, verify: () => Promise<unknown>) {
    this.#folder = folder;
    this.version = version;
    this.tested = tested;
    this.#verify = verify;
  }

  /**
   * Checks the candidate that a chart belongs to.
   * @param version that the user asked for; may be empty
   * @param openbao the image that the tests will run
   * @returns undefined for a chart of no candidate, or of one that is published
   * @throws if the candidate could not be published whatever the tests find: they take long
   */
  static async begin(
    chart: string,
    version: string,
    checkout: () => Promise<Checkout> = readCheckout,
    openbao: string = IMAGES.openbao,
  ): Promise<CandidateRun | undefined> {
    if (/^[^:]+\.tgz$/.test(chart) && !existsSync(chart))
      throw new Error(`CHART is ${chart}, which does not exist.`);
    const folder = dirname(chart);
    const candidate = await readCandidate(folder);
    if (candidate === undefined || candidate.publishedTo !== undefined) return undefined;
    if (basename(chart) !== chartFile(candidate.version) || ![candidate.version, ''].includes(version)) {
      const command = conformanceCommand(folder, candidate.version);
      throw new Error(`The candidate in ${folder}/ has version ${candidate.version}. Run \`${command}\`.`);
    }
    const verify = async (): Promise<Tested> => requireIntact(folder, candidate, await checkout());
    const tested = await verify();
    if (openbao !== tested.openbao)
      throw new Error(`The candidate gets no verdict: tests would run ${otherOpenBao(openbao)}.`);
    return new CandidateRun(folder, candidate.version, tested, verify);
  }

  /** Removes the last verdict. Call it when the tests start, so that a refusal before them costs no verdict. */
  async discardVerdict(): Promise<void> {
    await rm(join(this.#folder, VERDICT_FILE), { force: true });
  }

  /**
   * Writes the verdict beside the candidate.
   * @throws if the tree, a file or an image has changed during the run
   */
  async end(verdict: string): Promise<void> {
    await this.#verify();
    await writeFile(join(this.#folder, VERDICT_FILE), verdict);
  }
}

async function requireIntact(folder: string, candidate: Candidate, checkout: Checkout): Promise<Tested> {
  const now = await observe(folder, candidate, checkout);
  const problem = candidateProblem(candidate, now, conformanceCommand(folder, candidate.version));
  if (problem !== undefined) throw new Error(`The candidate gets no verdict: ${problem}`);
  return testedOf(candidate, now);
}
