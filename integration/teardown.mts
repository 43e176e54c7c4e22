import { removeOrphans } from '../scripts/orphans.ts';

/** Jest calls this once after tests that need servers. */
export default removeOrphans;
