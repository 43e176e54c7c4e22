import pino from 'pino';
import { Failure, messageOf } from '../base/failure.ts';

/** Writes one JSON object per line. `log.child({ … })` adds fields to every line. */
export type Logger = pino.Logger;

/** The log levels, from most to least quiet. */
export const LOG_LEVELS = ['silent', 'error', 'warn', 'info', 'debug'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** Matches the names of fields that are never shown. Names of secrets (`secretName`) are shown. */
export const SECRET_FIELD =
  /^(authorization|cookie|data|stringData)$|(token|password|passphrase|credentials?|secret(access)?key)$/i;

/** Redacts fields whose names suggest a secret. Only plain objects and arrays are traversed. */
function redact(value: unknown, depth = 0): unknown {
  if (Array.isArray(value)) return value.map((item) => redact(item, depth + 1));
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) {
    return value;
  }
  if (depth > 5) return '[deep]';
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [
      name,
      SECRET_FIELD.test(name) ? '[redacted]' : redact(inner, depth + 1),
    ]),
  );
}

/** Serializes an error, with a stack only for a bug. */
function describe(error: unknown): object {
  if (error instanceof Failure && error.code !== 'internal') {
    return { code: error.code, message: error.message, hint: error.hint };
  }
  return { message: messageOf(error), stack: error instanceof Error ? error.stack : undefined };
}

/**
 * The log of a process: JSON on stdout, written before the call returns, so that a crash loses nothing.
 * An error is given as `err`: `log.warn({ err: error }, 'could not …')`.
 * @param out where to write in place of stdout
 */
export function createLogger(level: LogLevel = 'info', out?: pino.DestinationStream): Logger {
  const options: pino.LoggerOptions = {
    level,
    base: null,
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: {
      level: (label) => ({ level: label }),
      log: (fields) => redact(fields) as Record<string, unknown>,
    },
    serializers: { err: describe },
  };
  return out === undefined ? pino(options) : pino(options, out);
}
