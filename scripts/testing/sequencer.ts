import { createRequire } from 'node:module';
import { relative } from 'node:path';
import type sequencing from '@jest/test-sequencer';
import { SLOW_FILES } from './slow-files.ts';

// The package has types only for its CommonJS form.
const { default: Sequencer } = createRequire(import.meta.url)('@jest/test-sequencer') as typeof sequencing;

type Test = Parameters<InstanceType<typeof Sequencer>['sort']>[0][number];

/**
 * Starts the slowest files first, so that a tier does not end with one worker busy. In a fresh clone, Jest would go by
 * file size.
 */
export default class SlowestFirst extends Sequencer {
  override async sort(tests: Test[]): Promise<Test[]> {
    const slow = Object.keys(SLOW_FILES);
    const rank = ({ path, context }: Test): number => {
      const index = slow.indexOf(relative(context.config.rootDir, path));
      return index < 0 ? slow.length : index;
    };
    return (await super.sort(tests)).toSorted((a, b) => rank(a) - rank(b));
  }
}
