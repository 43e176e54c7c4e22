import { Failure } from '../../base/failure.ts';
import { verifyAll } from '../operations/verify/all.ts';
import { isFailed, type Verdict } from '../operations/verify/stored.ts';
import { LATEST } from '../repository/select.ts';
import { openSource } from './backup-source.ts';
import type { CommandInput, CommandResult } from './command.ts';

const WORDS: Readonly<Record<Verdict['result'], string>> = {
  verified: 'ok',
  damaged: 'FAILED',
  unreadable: 'FAILED',
  archived: 'skipped',
  gone: 'skipped',
};

/** `verify --all`: one line for each backup, and an error if one cannot be restored. */
export async function verifyEvery(input: CommandInput): Promise<CommandResult> {
  const { argument, options, now } = input;
  const refusal = new Failure('config', '--all verifies every backup, but one is selected too', {
    hint: 'Remove --all, or the key, --before and --without-manifest.',
  });
  if (argument !== LATEST || options.before !== undefined || options.withoutManifest === true) throw refusal;
  await using source = await openSource(input);
  if (source.repository === undefined) throw refusal;
  const { verdicts, failure } = await verifyAll(source.repository, now(), input);
  const verified = verdicts.filter(({ result }) => result === 'verified').length;
  return {
    data: {
      results: verdicts.map(({ key, result, failure }) => ({ key, result, message: failure?.message })),
    },
    brief: verdicts.filter(isFailed).map(lineOf).join('\n'),
    text: [...verdicts.map(lineOf), `Verified ${verified} of ${verdicts.length} backups.`].join('\n'),
    ...(failure !== undefined && { failure }),
  };
}

function lineOf({ key, result, failure }: Verdict): string {
  const message = failure?.message ?? key;
  return `${WORDS[result].padEnd(7)}  ${message.includes(key) ? message : `${key}: ${message}`}`;
}
