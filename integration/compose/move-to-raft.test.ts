/** Types the step of docs/servers/move-to-raft.md that differs in Docker Compose. */
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { PLAIN_STORAGE } from '../../emulators/versions.ts';
import { examplesFor, linesNotPrinted } from '../../scripts/docs/examples.ts';
import { until } from '../servers/until.ts';
import { ComposeProject } from './project.ts';

const SCRIPT = 'move-to-raft.sh';
const FILES = `storage "${PLAIN_STORAGE}" { path = "/openbao/file" }`;

test('MOVE-1: the storage of a service moves to Raft, and unseals itself there', async () => {
  await using project = await ComposeProject.start({ seal: 'static', storage: FILES });
  await project.bao('write', 'secret/greeting', 'text=before');
  await copyFile(join(import.meta.dirname, '../../docs/servers', SCRIPT), join(project.folder, SCRIPT));

  const example = examplesFor(import.meta.filename).take('docs/servers/move-to-raft.md', 'In Docker Compose');
  expect(linesNotPrinted(example, await project.type(example.script))).toEqual([]);
  await project.edit('config/config.hcl', (text) =>
    text.replace(FILES, 'storage "raft" { path = "/openbao/file/raft-storage" }'),
  );
  await project.compose('start', 'openbao');

  expect(await until('it is active', () => project.bao('read', '-field=text', 'secret/greeting'))).toBe('before');
  expect(await project.bao('status')).toMatch(/Storage Type +raft/);
});
