import * as z from 'zod';
import { SERVER_ENV } from '../api/cluster/rehearsal.ts';

/** How the servers of a cluster unseal themselves. */
export interface Seal {
  /** Such as `static`, `transit` or `awskms`. */
  readonly type: string;
  readonly options: Readonly<Record<string, unknown>>;
  /** Stanzas of the plugins that provide seals. */
  readonly plugins: readonly object[];
  /** Settings for all plugins, such as `plugin_directory`. */
  readonly pluginSettings: Readonly<Record<string, unknown>>;
}

const blockSchema = z.record(z.string(), z.unknown());

/** A configuration in JSON has one block as an object, and any number of them as a list. */
function blocksIn(value: unknown): z.output<typeof blockSchema>[] {
  return z.array(blockSchema).safeParse([value].flat()).data ?? [];
}

/**
 * Extracts the seal from a server's configuration. Other plugins are not needed to read the data.
 * @returns undefined if it has none that is enabled
 */
export function sealIn(configuration: unknown): Seal | undefined {
  const settings = blockSchema.safeParse(configuration).data ?? {};
  const enabled = blocksIn(settings.seal)
    .flatMap((stanza) => Object.entries(stanza))
    .flatMap(([type, block]) => blocksIn(block).map((options) => ({ type, options })))
    .find(({ options }) => String(options.disabled) !== 'true');
  return (
    enabled && {
      ...enabled,
      plugins: blocksIn(settings.plugin).flatMap(({ kms }) => (kms === undefined ? [] : [{ kms }])),
      pluginSettings: Object.fromEntries(
        Object.entries(settings).filter(([name]) => name.startsWith('plugin_')),
      ),
    }
  );
}

/** Advice for a seal with an `env://` option whose variable the sandbox does not get. */
export function unsetVariableHint(
  seal: Seal | undefined,
  env: Readonly<Record<string, string>>,
): string | undefined {
  const name = Object.values(seal?.options ?? {})
    .map((value) => /^env:\/\/(.+)$/.exec(String(value))?.[1])
    .find((each) => each !== undefined && env[each] === undefined);
  return (
    name &&
    `The sandbox does not inherit ${name}: set ${SERVER_ENV}${name} (in Kubernetes, ${name} in spec.backup.rehearsal.env).`
  );
}

/** The stanzas that configure a seal. */
export function sealStanzas({ type, options, plugins, pluginSettings }: Seal): object {
  return { seal: [{ [type]: options }], ...(plugins.length > 0 && { plugin: plugins, ...pluginSettings }) };
}
