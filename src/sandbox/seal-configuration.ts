import * as z from 'zod';
import { SERVER_ENV } from '../api/sandbox.ts';
import { byPlace, field, type Words, words } from '../base/words.ts';

/** How the servers of a cluster unseal themselves. */
export interface Seal {
  /** Such as `static`, `transit` or `awskms`. */
  readonly type: string;
  readonly options: Readonly<Record<string, unknown>>;
  /** Stanzas of the plugins that provide seals. */
  readonly plugins: readonly object[];
  /** Settings for all plugins, such as `plugin_directory`. */
  readonly pluginSettings: Readonly<Record<string, unknown>>;
  /** Only for a disabled seal: the type of the one that the servers have migrated to. */
  readonly replacedBy?: string;
}

const blockSchema = z.record(z.string(), z.unknown());

/**
 * The blocks in a value, as a list. A configuration in JSON has one block as an object, and any number of them as a
 * list.
 */
function blocksIn(value: unknown): z.output<typeof blockSchema>[] {
  return z.array(blockSchema).safeParse([value].flat()).data ?? [];
}

/** One stanza `seal`. */
export interface SealStanza extends Pick<Seal, 'type' | 'options'> {
  /** Whether the stanza is disabled, as is the seal that a migration leaves. */
  readonly isDisabled: boolean;
}

/** All seals in a server's configuration. */
export function sealsIn(configuration: unknown): SealStanza[] {
  return blocksIn(blockSchema.safeParse(configuration).data?.seal)
    .flatMap((stanza) => Object.entries(stanza))
    .flatMap(([type, block]) =>
      blocksIn(block).map(({ disabled, ...options }) => ({
        type: type.toLowerCase(),
        options,
        isDisabled: /^(1|t|true)$/i.test(String(disabled)),
      })),
    );
}

/** What decides between the seals of a configuration. */
export interface SealChoice {
  /** Type of the backup's seal. A backup from before a migration needs the disabled one. */
  readonly type?: string | undefined;
  /** `BAO_SEAL_TYPE`, which replaces the type of the enabled seal, or makes one. */
  readonly override?: string | undefined;
  /** Take only a disabled seal of that type, as after a migration from one transit key to another. */
  readonly isDisabled?: boolean | undefined;
}

/**
 * Extracts the seal from a server's configuration. Other plugins are not needed to read the data.
 * @returns undefined if it has none that is enabled or of the backup's type, or a Shamir seal
 */
export function sealIn(configuration: unknown, choice: SealChoice = {}): Seal | undefined {
  const settings = blockSchema.safeParse(configuration).data ?? {};
  const seals = sealsIn(configuration);
  const chosen = choose(seals, choice);
  if (chosen === undefined || chosen.type === 'shamir') return undefined;
  return {
    type: chosen.type,
    options: chosen.options,
    ...(chosen.isDisabled && { replacedBy: choose(seals, { override: choice.override })?.type ?? 'shamir' }),
    plugins: blocksIn(settings.plugin).flatMap(({ kms }) => (kms === undefined ? [] : [{ kms }])),
    pluginSettings: Object.fromEntries(Object.entries(settings).filter(([name]) => name.startsWith('plugin_'))),
  };
}

function choose(seals: readonly SealStanza[], { type, override, isDisabled }: SealChoice): SealStanza | undefined {
  if (isDisabled === true) return seals.find((each) => each.isDisabled && each.type === type);
  const written = seals.find(({ isDisabled }) => !isDisabled);
  const enabled = override ? { options: {}, ...written, type: override, isDisabled: false } : written;
  return [enabled, ...seals].find((each) => each !== undefined && each.type === type) ?? enabled;
}

/** The variables that the options of a seal name with `env://`. */
export function variablesOf({ options }: Seal): string[] {
  return Object.values(options).flatMap((value) => /^env:\/\/(.+)$/.exec(String(value))?.[1] ?? []);
}

/** Advice for a seal with an `env://` option whose variable the sandbox does not get. */
export function unsetVariableHint(seal: Seal | undefined, env: Readonly<Record<string, string>>): Words | undefined {
  const name = seal && variablesOf(seal).find((each) => env[each] === undefined);
  if (name === undefined) return undefined;
  const setting = byPlace({
    kubernetes: words`${name} in ${field('spec.backup.rehearsal.env')}`,
    machine: `${SERVER_ENV}${name}`,
  });
  return words`The sandbox does not inherit ${name}: set ${setting}.`;
}

/** The stanzas that configure a seal. */
export function sealStanzas({ type, options, plugins, pluginSettings }: Seal): object {
  return { seal: [{ [type]: options }], ...(plugins.length > 0 && { plugin: plugins, ...pluginSettings }) };
}

/** The `reason` of the failure of a program that does not include a type of seal. */
export const SEAL_NOT_INCLUDED = 'seal-not-included';
