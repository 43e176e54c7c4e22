import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BundledPackage } from '../bundle.ts';

const LICENSE_FILE = /^(licen[cs]e|copying|notice|copyright)/i;

/**
 * The licences and notices of bundled packages as one text. A package without such a file is listed with the name of
 * its licence.
 */
export async function licensesOf(packages: readonly BundledPackage[]): Promise<string> {
  const sections = packages.map(async ({ name, version, license = 'see below', folder }) => {
    const entries = await readdir(folder, { withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile() && LICENSE_FILE.test(entry.name));
    const texts = await Promise.all(files.map((file) => readFile(join(folder, file.name), 'utf8')));
    return [`==== ${name} ${version} (${license})`, ...texts.map((text) => text.trim())].join('\n\n');
  });
  return `${(await Promise.all(sections)).join('\n\n')}\n`;
}
