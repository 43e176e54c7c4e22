/** These cases take seven times as long as those on servers, which cases.test.ts has. */
import { describeFixedCases } from './fixed-cases.ts';

describeFixedCases('kubernetes');
