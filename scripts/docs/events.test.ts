import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import ts from 'typescript';
import { EVENTS } from '../../src/api/events.ts';
import type { EventDetails } from '../../src/kube/events.ts';

const SOURCE = join(import.meta.dirname, '../../src');

test('the controller can record only events that the reference explains', () => {
  const isExplained = ({ reason }: Pick<EventDetails, 'reason'>): boolean => reason in EVENTS;
  expect(isExplained({ reason: 'BackupFailed' })).toBe(true);
  // @ts-expect-error -- no such event
  expect(isExplained({ reason: 'BackupFaild' })).toBe(false);
});

/** The controller's code for the compiler. Libraries are left out: they take seconds to read. */
function controllerProgram(): ts.Program {
  const files = globSync(join(SOURCE, 'controller/**/*.ts'), {
    exclude: (path) => /\.test\.ts$|\btesting$/.test(path),
  });
  const options = { strict: true, target: ts.ScriptTarget.ESNext, module: ts.ModuleKind.NodeNext, types: [] };
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => (/node_modules\/(?!typescript\/)/.test(path) ? undefined : readFileSync(path, 'utf8'));
  return ts.createProgram(files, options, host);
}

/** The names that the controller writes where the compiler expects an `EventReason`. */
function recordedEvents(): Set<string> {
  const program = controllerProgram();
  const checker = program.getTypeChecker();
  const namesIn = (type: ts.Type | undefined): string[] =>
    (type?.isUnion() ? type.types : [type]).flatMap((each) => (each?.isStringLiteral() ? each.value : []));
  const recorded = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isPropertyAssignment(node) && node.name.getText() === 'reason') {
      const expected = namesIn(checker.getContextualType(node.initializer));
      if (Object.keys(EVENTS).every((name) => expected.includes(name)))
        for (const name of namesIn(checker.getTypeAtLocation(node.initializer))) recorded.add(name);
    }
    ts.forEachChild(node, visit);
  };
  for (const file of program.getSourceFiles()) if (program.getRootFileNames().includes(file.fileName)) visit(file);
  return recorded;
}

test('the controller records every event that the reference explains', () => {
  expect([...recordedEvents()].sort()).toEqual(Object.keys(EVENTS).sort());
}, 60_000);
