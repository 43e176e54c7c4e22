import { paragraph, toned, type Words, words } from '../base/words.ts';

/** What a line of `check` and `doctor` begins with, all of one width. */
export const VERDICTS = {
  ok: words`${toned('good', 'ok')}      `,
  skipped: 'skipped ',
  warn: words`${toned('warning', 'warn')}    `,
  failed: words`${toned('bad', 'FAILED')}  `,
} as const;

/** The lines of one finding, in the executor's `check` and the plugin's `doctor`. */
export function describeFinding(
  {
    ok,
    checked,
    optional,
  }: {
    readonly ok: boolean;
    readonly checked?: boolean | undefined;
    readonly optional?: boolean | undefined;
  },
  text: Words,
  hint: Words | undefined,
): Words[] {
  const passed = checked === false ? 'skipped' : 'ok';
  const verdict = ok ? passed : optional ? 'warn' : 'failed';
  // A hint is not wrapped, since it may have a command.
  return [paragraph(VERDICTS[verdict], text), ...(hint === undefined ? [] : [words`        ${hint}`])];
}
