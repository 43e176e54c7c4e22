import type { EngineContents } from './census.ts';

/** What retention compares of one engine. */
export interface EngineCounts {
  /** Without issued certificates. */
  readonly entries: number;
  readonly secrets: number;
  readonly versions: number;
}

/** Engines in one manifest. At up to 36 bytes each, it stays below the 64 KiB that every release reads. */
export const MAX_LISTED_ENGINES = 1_500;

const ID_LENGTH = 8;
const ITEM = /^([\w-]{1,8}):(\d+)(?::(\d+):(\d+))?$/;

/**
 * The largest engines as a manifest lists them: `<id>:<entries>`, for KV version 2 `<id>:<entries>:<secrets>:<versions>`, separated by
 * spaces. IDs are cut to eight characters. One string takes a quarter of the space of indented JSON.
 */
export function formatEngineList(engines: readonly EngineContents[]): string {
  return engines
    .map((engine) => ({ ...engine, entries: engine.entries - engine.certificates }))
    .sort((a, b) => b.entries - a.entries)
    .slice(0, MAX_LISTED_ENGINES)
    .map(({ id, entries, secrets, versions }) =>
      [id.slice(0, ID_LENGTH), entries, ...(secrets + versions > 0 ? [secrets, versions] : [])].join(':'),
    )
    .join(' ');
}

/** The engines of a list by their short IDs; undefined if there is no list, or it is malformed. */
export function parseEngineList(list: string | undefined): ReadonlyMap<string, EngineCounts> | undefined {
  if (list === undefined) return undefined;
  const engines = new Map<string, EngineCounts>();
  for (const item of list.split(' ').filter(Boolean)) {
    const [, id, entries, secrets = 0, versions = 0] = ITEM.exec(item) ?? [];
    if (id === undefined) return undefined;
    // Of two engines with the same short ID, the larger one is compared.
    if (engines.has(id)) continue;
    engines.set(id, { entries: Number(entries), secrets: Number(secrets), versions: Number(versions) });
  }
  return engines;
}
