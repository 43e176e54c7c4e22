import { join } from 'node:path';

/**
 * The programs, as the global set-up has bundled them. A bundle is what users run, and starts in less than half the
 * time of the source. It is not in `dist/`, which the cluster tests replace while these run.
 */
export const BUNDLES = join(import.meta.dirname, '../node_modules/.cache/programs');

/** The bundled `backup-executor`. */
export const EXECUTOR = join(BUNDLES, 'backup-executor.mjs');
