/** The rule for every write of a recovery: it counts only once it was read back, and is as the backup has it. */
import { asFailure, Failure } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import { words } from '../../base/words.ts';
import type { LiveServer } from './server.ts';

/** The `reason` of a failure after which the server may or may not have the write. */
export const NOT_CHECKED = 'not-checked';
/** The `reason` of a failure for a write that the server has accepted, and does not show as it was sent. */
export const NOT_AS_SENT = 'not-as-sent';
/** The `reason` of a failure for a write that might have been carried out, and that a read has not found. */
const NOT_FOUND_AFTERWARDS = 'not-found-afterwards';

/** What {@link Write.findDifference} returns if the server has nothing at the path. */
export const IS_MISSING = 'it is missing';

/** How long a write waits for an election. */
const PATIENCE_MS = 30_000;
const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 500;

/** One change of the live server. */
export interface Write {
  /** What messages call it. */
  readonly path: string;
  /** Checks its precondition, and sends it. It may be called again after it has failed. */
  readonly send: () => Promise<unknown>;
  /** Reads it back. @returns how the server's state differs, without any secret; undefined if it does not */
  readonly findDifference: () => Promise<string | undefined>;
  /** The fix for a difference, if that is known. */
  readonly hint?: string;
}

/**
 * Resolves only if the server shows the write, even if its response was lost.
 * @throws {Failure} why it was refused, or one with the reason {@link NOT_CHECKED} or {@link NOT_AS_SENT}
 */
export async function writeAndCheck(live: LiveServer, write: Write): Promise<void> {
  const send = (): Promise<Failure | undefined> => write.send().then(() => undefined, asFailure);
  let refusal = await send();
  let mayBeWritten = false;
  const sentAt = performance.now();
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MS)) {
    mayBeWritten ||= refusal === undefined || !isFinal(refusal);
    const failure = mayBeWritten ? await readBack(write, refusal) : refusal;
    if (failure === undefined) return;
    if (!(await isWorthWaiting(live, sentAt))) throw failure;
    await sleep(pause);
    if (refusal !== undefined) refusal = await send();
  }
}

/** @param sentAt in milliseconds of `performance.now()` */
async function isWorthWaiting({ node, signal }: LiveServer, sentAt: number): Promise<boolean> {
  if (signal.aborted || performance.now() > sentAt + PATIENCE_MS) return false;
  return (await node.mayBeElecting?.()) === true;
}

/**
 * Whether a failure shows that the request was not carried out. After a timeout, a lost leadership or an error of a
 * proxy, it may have been carried out anyway.
 */
function isFinal({ code, reason, httpStatus = 500 }: Failure): boolean {
  if (reason !== undefined) return reason !== 'internal-error' && reason !== 'leadership-lost';
  return code === 'config' || code === 'server-forbidden' || (httpStatus >= 400 && httpStatus < 500);
}

async function readBack(write: Write, refusal: Failure | undefined): Promise<Failure | undefined> {
  const { path, findDifference } = write;
  let difference: string | undefined;
  try {
    difference = await findDifference();
  } catch (error) {
    const cause = asFailure(error);
    const message = words`${path}: the write may have been made, but it could not be read back: ${cause.words}`;
    return cause.with({ message, cause, reason: NOT_CHECKED });
  }
  if (difference === undefined) return undefined;
  if (refusal !== undefined) return isFinal(refusal) ? refusal : refusal.with({ reason: NOT_FOUND_AFTERWARDS });
  return new Failure('server-failed', `${path}: the write was accepted, but ${difference}`, {
    reason: NOT_AS_SENT,
    hint: write.hint ?? hintFor(difference),
  });
}

function hintFor(difference: string): string {
  return difference === IS_MISSING
    ? 'Either it was deleted at once, or a proxy or a control group has dropped the write. Check address and policies.'
    : 'Either it was changed at once, or the server does not support all of it. Check it before it is used.';
}

/** The failure for something that is no longer what the user was shown. */
export function changedMeanwhile(path: string): Failure {
  return new Failure('config', `${path}: was changed in the meantime, and nothing was written`, {
    hint: 'Run the command again to see what it is now.',
  });
}
