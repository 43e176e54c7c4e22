import { relative } from 'node:path';
import Sequencer from '@jest/test-sequencer';
import { SLOW_FILES } from './slow-files.ts';

type Test = Parameters<Sequencer['sort']>[0][number];

/** Starts the slowest files first, so that a tier does not end with one worker busy. In a fresh clone, Jest would go by file size. */
export default class SlowestFirst extends Sequencer {
  override async sort(tests: Test[]): Promise<Test[]> {
    const rank = ({ path, context }: Test): number => {
      const index = SLOW_FILES.indexOf(relative(context.config.rootDir, path));
      return index < 0 ? SLOW_FILES.length : index;
    };
    return (await super.sort(tests)).toSorted((a, b) => rank(a) - rank(b));
  }
}
