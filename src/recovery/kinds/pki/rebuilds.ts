/**
 * By default a server builds the whole CRL after each revocation, so the time for many grows with the square of their
 * number. With `auto_rebuild` it does not. So a run turns that on for a while, with a grace period that is almost the
 * CRL's lifetime: if the run is killed, the server then rebuilds the CRL each minute, and it never gets stale. The
 * settings from before are digits of that grace period, below a nanosecond. The server ignores and keeps them, so any
 * later run can put the settings back.
 */
import * as z from 'zod';
import type { Values } from '../../../archive/opened-backup.ts';
import { parseJson } from '../../../base/json.ts';
import { parseDuration } from '../../../base/units.ts';
import type { ItemTarget } from '../kind.ts';
import { requestLive } from '../requests.ts';
import { configure, uninterrupted } from './live-ca.ts';

const configSchema = z.object({
  disable: z.boolean(),
  expiry: z.string(),
  auto_rebuild: z.boolean(),
  enable_delta: z.boolean(),
  auto_rebuild_grace_period: z.string(),
});
const REPLACED = ['auto_rebuild', 'enable_delta', 'auto_rebuild_grace_period', 'delta_rebuild_interval'] as const;
const savedSchema = z.tuple([z.boolean(), z.boolean(), z.string(), z.string()]);
const MARKED = /^\d+\.0{9}(\d+)s$/;

/** The engine's `config/crl`. */
export async function liveCrlConfig(target: ItemTarget): Promise<z.output<typeof configSchema> & Values> {
  return configSchema.loose().parse(await requestLive(target, 'GET', 'config/crl'));
}

/** The settings that {@link withoutRebuilds} has replaced in a `config/crl`; undefined if it has not. */
export function replacedSettings(config: Values): Values | undefined {
  const digits = MARKED.exec(String(config['auto_rebuild_grace_period']))?.[1] ?? '0';
  const saved = savedSchema.safeParse(parseJson(Buffer.from(BigInt(digits).toString(16), 'hex').toString())).data;
  return saved && settingsFrom(saved);
}

function settingsFrom(saved: readonly unknown[]): Values {
  return Object.fromEntries(REPLACED.map((field, index) => [field, saved[index]]));
}

/** Puts back what a run that was killed in {@link withoutRebuilds} has replaced. The server then rebuilds the CRL. */
export async function resumeRebuilds(target: ItemTarget): Promise<void> {
  const settings = replacedSettings(await liveCrlConfig(target));
  if (settings !== undefined) await configure(target, 'crl', settings);
}

/**
 * Runs a task during which a revocation does not rebuild the CRL.
 * @param needsDelta whether the task builds delta CRLs
 */
export async function withoutRebuilds(
  target: ItemTarget,
  { needsDelta }: { readonly needsDelta: boolean },
  task: () => Promise<void>,
): Promise<void> {
  const config = await liveCrlConfig(target);
  if (config.disable || (needsDelta ? config.enable_delta : config.auto_rebuild)) return task();
  const own = { ...config, ...replacedSettings(config) };
  const saved = REPLACED.map((field) => own[field]);
  const digits = BigInt(`0x${Buffer.from(JSON.stringify(saved)).toString('hex')}`);
  const lifetime = parseDuration(config.expiry.replace(/^\d+$/, '$&s'), 'the expiry of the CRL');
  // A server demands that both periods are shorter than the lifetime.
  const seconds = Math.max(0, Math.floor(lifetime / 1_000) - 1);
  const modes = { auto_rebuild: true, enable_delta: needsDelta };
  const periods = {
    auto_rebuild_grace_period: `${seconds}.000000000${digits}s`,
    delta_rebuild_interval: `${seconds}s`,
  };
  try {
    await configure(target, 'crl', { ...modes, ...periods }, modes);
    await task();
  } finally {
    await configure(uninterrupted(target), 'crl', settingsFrom(saved));
  }
}
