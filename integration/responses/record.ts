/**
 * Records the responses of an OpenBao version: `make responses OPENBAO_IMAGE=openbao/openbao:2.6.2`. Unit tests replay
 * them to the parsers in `src`, to cover versions that they do not run.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { format, resolveConfig } from 'prettier';
import { ensureImages } from '../../scripts/images.ts';
import { script } from '../../scripts/script.ts';
import { type Recording, RECORDINGS } from '../../src/openbao/testing/recordings.ts';
import { stable } from '../../src/openbao/testing/stable.ts';
import { recordSituations } from './situations.ts';

async function main(): Promise<void> {
  const { source } = parseArgs({ options: { source: { type: 'string' } } }).values;
  await ensureImages(['openbao']);
  const begun = new Date();
  const responses = stable(await recordSituations(), begun);
  const { version } = responses.active?.['GET sys/health']?.body as { version: string };
  const recording: Recording = { version, ...(source && { source }), responses };
  const file = join(RECORDINGS, `${version}.json`);
  await mkdir(RECORDINGS, { recursive: true });
  await writeFile(file, await format(JSON.stringify(recording), { ...(await resolveConfig(file)), filepath: file }));
  process.stdout.write(`${file}\n`);
}

await script(main);
