/** Prints the image of OpenBao's latest nightly build: `node scripts/nightly-image.ts`. */
import { latestNightly, NIGHTLY_REPOSITORY } from './ci/nightly.ts';
import { run } from './run.ts';
import { script } from './script.ts';
import { ensureTool } from './tools.ts';

await script(async () => {
  const tags = await run(await ensureTool('crane'), ['ls', NIGHTLY_REPOSITORY]);
  process.stdout.write(`${latestNightly(tags.split('\n'))}\n`);
});
