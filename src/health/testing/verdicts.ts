import type { Candidate } from '../../api/candidates.ts';
import { shortId } from '../../archive/short-id.ts';

/** The backup of `team/bao` from a day of December 2026. */
export function keyOfDay(day: number): string {
  return `team/bao/202612${day}T030000.000Z-scheduled-1a2b3c4d.snap`;
}

function candidate(day: number, about: string, ...loses: string[]): Candidate {
  const key = keyOfDay(day);
  return { key, id: shortId(key), time: `2026-12-${day}T03:00:00.000Z`, servers: ['bao-0'], about, loses };
}

/** What an executor reports after one engine was removed on the 15th, and another on the 18th. */
export const TWO_LOSSES = {
  latest: keyOfDay(18),
  doubt: { reason: 'EntriesLost' as const, alternative: keyOfDay(14) },
  candidates: [
    candidate(18, 'the latest backup', 'a KV engine with 10 secrets', 'a transit engine with 1 key'),
    candidate(17, 'the last backup with the transit engine', 'a KV engine with 10 secrets', 'one day of writes'),
    candidate(14, 'the last backup with the KV engine', 'four days of writes'),
  ],
};

/** `status.backup.retentionHeld` for {@link TWO_LOSSES}. */
export const HELD_FOR_TWO = {
  reason: 'EntriesLost' as const,
  message: 'two secrets engines are gone',
  backup: keyOfDay(18),
  lastGood: keyOfDay(14),
  losses: [
    { what: 'a KV engine with 10 secrets', engine: 'eb33d05a', backup: shortId(keyOfDay(14)) },
    { what: 'a transit engine with 1 key', engine: '0badc0de', backup: shortId(keyOfDay(17)) },
  ],
};
