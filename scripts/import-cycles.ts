import { globSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { Rule } from 'eslint';

/** The files that each file imports, even if only types. */
export type Imports = ReadonlyMap<string, readonly string[]>;

/** The imports of the files in a folder that match a pattern, by their paths in that folder. */
export function importsIn(folder: string, pattern: string): Imports {
  const importsOf = (file: string): string[] =>
    [...readFileSync(join(folder, file), 'utf8').matchAll(/\b(?:from|import) '(\.[^']+)'/g)].map(([, path = '']) =>
      join(file, '..', path),
    );
  return new Map(globSync(pattern, { cwd: folder }).map((file) => [file, importsOf(file)]));
}

/** The shortest import path from one file to another, both included; undefined if there is none. */
export function pathBetween(from: string, to: string, imports: Imports): string[] | undefined {
  const before = new Map<string, string | undefined>([[from, undefined]]);
  for (const file of before.keys()) {
    if (file === to) break;
    for (const next of imports.get(file) ?? []) if (!before.has(next)) before.set(next, file);
  }
  if (!before.has(to)) return undefined;
  const chain = [];
  for (let file: string | undefined = to; file !== undefined; file = before.get(file)) chain.unshift(file);
  return chain;
}

/**
 * An ESLint rule for the files that match a pattern: it refuses imports that lead back to the file that they are in.
 */
export function noImportCycles(folder: string, pattern: string): Rule.RuleModule {
  let imports: Imports | undefined;
  return {
    meta: { type: 'problem', schema: [], messages: { cycle: 'cycle of imports: {{chain}}' } },
    create: (context) => ({
      ImportDeclaration: (node) => {
        const path = String(node.source.value);
        if (!path.startsWith('.')) return;
        imports ??= importsIn(folder, pattern);
        const file = relative(folder, context.filename);
        const chain = pathBetween(join(file, '..', path), file, imports);
        if (chain === undefined) return;
        context.report({ node, messageId: 'cycle', data: { chain: [file, ...chain].join(' → ') } });
      },
    }),
  };
}
