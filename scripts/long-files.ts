/** Lists the long test files of a turn, one to a line: `node scripts/long-files.ts today`. */
import { script } from './script.ts';
import { longFiles, parseLong } from './testing/selection.ts';

await script(async () => {
  const long = await parseLong(process.argv[2] ?? 'today');
  const files = longFiles(long);
  process.stderr.write(`LONG=${long}: ${files.length} long files\n`);
  for (const file of files) process.stdout.write(`${file}\n`);
});
