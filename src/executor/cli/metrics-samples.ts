import { existsSync, readFileSync } from 'node:fs';

/** One line of a metrics file. */
export interface Sample {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** The samples in a metrics file; none if it does not exist. */
export function readSamples(path: string): Sample[] {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  return Array.from(text.matchAll(/^(\w+)\{(.*)\} (\S+)$/gm), ([, name = '', given = '', value = '']) => ({
    name,
    labels: Object.fromEntries(
      Array.from(given.matchAll(/(\w+)="([^"]*)"/g), ([, label = '', content = '']) => [label, content]),
    ),
    value: Number(value),
  }));
}
