import { Failure } from './failure.ts';

const BYTE_UNITS: Record<string, number> = {
  '': 1,
  b: 1,
  k: 1e3,
  kb: 1e3,
  m: 1e6,
  mb: 1e6,
  g: 1e9,
  gb: 1e9,
  t: 1e12,
  tb: 1e12,
  p: 1e15,
  pb: 1e15,
  e: 1e18,
  eb: 1e18,
  ki: 2 ** 10,
  kib: 2 ** 10,
  mi: 2 ** 20,
  mib: 2 ** 20,
  gi: 2 ** 30,
  gib: 2 ** 30,
  ti: 2 ** 40,
  tib: 2 ** 40,
  pi: 2 ** 50,
  pib: 2 ** 50,
  ei: 2 ** 60,
  eib: 2 ** 60,
};

const MILLISECONDS: Record<string, number> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 7 * 86_400_000,
};

/**
 * A number of bytes from text such as `10485760`, `10MB` (decimal) or `10MiB` (binary).
 * @throws {Failure} `config`, naming `field`, for anything else
 */
export function parseBytes(text: string, field: string): number {
  const match = /^(\d+(?:\.\d+)?)\s*([a-z]*)$/i.exec(text.trim());
  const name = match?.[2]?.toLowerCase() ?? '';
  const unit = Object.hasOwn(BYTE_UNITS, name) ? BYTE_UNITS[name] : undefined;
  const bytes = Math.round(Number(match?.[1]) * (unit ?? NaN));
  if (!Number.isFinite(bytes)) {
    throw new Failure('config', `${field}: "${text}" is not a size`, {
      hint: 'Write bytes, or 10MB, or 16MiB.',
    });
  }
  return bytes;
}

/** The longest duration that Go, and so OpenBao, can have: 292 years. Any date plus this is still a valid date. */
export const LONGEST_DURATION_MS = 106_751 * 86_400_000;
/** The longest timeout, in whole days. Node fires a timer of 2^31 milliseconds or more at once. */
const LONGEST_TIMEOUT_MS = 24 * 86_400_000;

/** Like {@link parseDuration}, for a duration that a timer measures. */
export function parseTimeout(text: string, field: string): number {
  return parseDuration(text, field, LONGEST_TIMEOUT_MS);
}

/**
 * Milliseconds from a Go duration such as `168h`, `1h30m` or `500ms`, as Kubernetes resources write it. Days (`7d`) and
 * weeks (`2w`), which Go does not know, are those of 24 hours.
 * @throws {Failure} `config`, naming `field`, for anything else, also for a negative duration or one above `limitMs`
 */
export function parseDuration(text: string, field: string, limitMs = LONGEST_DURATION_MS): number {
  const given = text.trim();
  const parts = [...given.matchAll(/(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h|d|w)\s*/g)];
  const whole = parts.map((part) => part[0]).join('');
  if (given === '0') return 0;
  if (whole === '' || whole !== given) {
    throw new Failure('config', `${field}: "${text}" is not a duration`, {
      hint: 'Write it like 7d, 168h, 1h30m or 45s, with a unit in small letters. There is no unit for months or years.',
    });
  }
  const total = parts.reduce((sum, part) => sum + Number(part[1]) * (MILLISECONDS[part[2] ?? ''] ?? 0), 0);
  if (total <= limitMs) return total;
  throw new Failure('config', `${field}: "${text}" is too long: write at most ${limitMs / 86_400_000}d`);
}

/** Formats bytes in decimal units, as stores and networks count them: `12.3 MB`. */
export function formatBytes(bytes: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let rest = bytes;
  let unit = 0;
  while (rest >= 1000 && unit < units.length - 1) {
    rest /= 1000;
    unit += 1;
  }
  return `${unit === 0 ? Math.round(rest) : rest.toFixed(1)} ${units[unit] ?? ''}`;
}

/** Formats milliseconds: `850 ms`, `12.3 s`, `4 min 05 s`, `3 h 20 min`. */
export function formatDuration(milliseconds: number): string {
  if (milliseconds < 1_000) return `${Math.round(milliseconds)} ms`;
  if (milliseconds < 60_000) return `${(milliseconds / 1_000).toFixed(1)} s`;
  const seconds = Math.round(milliseconds / 1_000);
  const pad = (value: number): string => String(value).padStart(2, '0');
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min ${pad(seconds % 60)} s`;
  return `${Math.floor(seconds / 3_600)} h ${pad(Math.floor((seconds % 3_600) / 60))} min`;
}

/** Formats a time for people: `2026-12-18 09:30:00 UTC`. */
export function formatTime(time: Date): string {
  return `${time.toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}
