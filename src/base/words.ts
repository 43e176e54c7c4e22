/**
 * Text that is not worded yet. Code that finds a problem does not know who reads about it: a setting is a field to a
 * user with an OpenBaoCluster, and a flag, a variable or a key of a file to others. So it states the parts, and a
 * program words them once, at its edge.
 */

/** A setting, by its field of an OpenBaoCluster or, if it has none, by its flag without the dashes. */
export type SettingRef = { readonly field: string } | { readonly flag: string };

/** Why a part of a text stands out. */
export type Tone = 'good' | 'warning' | 'bad' | 'heading';

type Part =
  | string
  | { readonly setting: SettingRef }
  | { readonly kubernetes: Words; readonly machine: Words }
  | { readonly tone: Tone; readonly text: Words }
  | { readonly label: Words; readonly body: Words }
  | { readonly ofDestination: Words }
  | { readonly forReader: (reader: Audience) => string };

/** Text with parts that depend on its reader. As a string it is worded for Kubernetes, without colours. */
export class Phrase {
  readonly parts: readonly Part[];

  constructor(parts: readonly Part[]) {
    this.parts = parts;
  }

  /** The text for Kubernetes. */
  toString(): string {
    return render(this, KUBERNETES);
  }
}

/** Text for people. A plain string is the same for every reader. */
export type Words = string | Phrase;

/** Who reads a text. */
export interface Audience {
  /** Whether the reader has an OpenBaoCluster, or runs the executor on a machine. */
  readonly place: 'kubernetes' | 'machine';
  /** What the reader calls a setting. */
  readonly nameOf: (setting: SettingRef) => string;
  /** Makes a part stand out; without it, none does. */
  readonly style?: ((tone: Tone, text: string) => string) | undefined;
  /** Lays out a {@link paragraph}; without it, each is one line. */
  readonly fit?: ((label: string, body: string) => string) | undefined;
  /** What the reader calls a setting of a copy's destination; the default is `nameOf`. */
  readonly nameInDestination?: Audience['nameOf'] | undefined;
  /** The flags that lead a printed command, by its name, to the reader's cluster or store. They are already quoted. */
  readonly flagsFor?: ((command: string) => readonly string[]) | undefined;
  /** The flags that lead a printed command to a copy's destination; the default is `flagsFor`. */
  readonly flagsForDestination?: Audience['flagsFor'];
  /** The name of the reader's OpenBaoCluster, if the program works on one. */
  readonly cluster?: string | undefined;
}

/** The reader of a status, or of a Job's log. */
export const KUBERNETES: Audience = {
  place: 'kubernetes',
  nameOf: (setting) => ('field' in setting ? setting.field : `--${setting.flag}`),
};

/** A template literal that keeps the parts of its values. */
export function words(literals: TemplateStringsArray, ...values: readonly (Words | number)[]): Words {
  return joinWords(literals.flatMap((literal, index) => [literal, values[index] ?? '']));
}

/** Like `join` of an array. The result is a plain string if all pieces are. */
export function joinWords(pieces: readonly (Words | number)[], separator = ''): Words {
  if (!pieces.some((piece) => piece instanceof Phrase)) return pieces.map(String).join(separator);
  const partsOf = (piece: Words | number): readonly Part[] => (piece instanceof Phrase ? piece.parts : [String(piece)]);
  return new Phrase(pieces.flatMap((piece, index) => [index === 0 ? '' : separator, ...partsOf(piece)]));
}

/** Joins the sentences that there are. */
export function sentences(...all: readonly (Words | undefined)[]): Words {
  return joinWords(
    all.filter((each) => each !== undefined),
    ' ',
  );
}

/** The name of the setting that is this field of an OpenBaoCluster, such as `spec.backup.target.bucket`. */
export function field(path: string): Phrase {
  return new Phrase([{ setting: { field: path } }]);
}

/** The name of the setting with this flag, which is given without its dashes. */
export function flag(name: string): Phrase {
  return new Phrase([{ setting: { flag: name } }]);
}

/** Text that differs in more than a name. */
export function byPlace({ kubernetes = '', machine = '' }: Partial<Record<Audience['place'], Words>>): Phrase {
  return new Phrase([{ kubernetes, machine }]);
}

/** A printed command that is complete only with the flags of its reader. */
export function forReader(print: (reader: Audience) => string): Phrase {
  return new Phrase([{ forReader: print }]);
}

/** Text that stands out on a terminal. */
export function toned(tone: Tone, text: Words): Phrase {
  return new Phrase([{ tone, text }]);
}

/** A line of a log that `--quiet` still shows. */
export function warning(text: Words): Words {
  return words`${toned('warning', 'warning:')} ${text}`;
}

/** A remark below a result. */
export function note(text: Words, indent = ''): Phrase {
  return paragraph(words`${indent}${toned('warning', 'note:')} `, text);
}

/**
 * A line that a terminal wraps, with the body indented by its label. Lines after the first stay whole, since they may
 * be commands.
 */
export function paragraph(label: Words, body: Words): Phrase {
  return new Phrase([{ label, body }]);
}

/** Text whose settings are those of a copy's destination, not of its source. */
export function ofDestination(text: Words): Words {
  return text instanceof Phrase ? new Phrase([{ ofDestination: text }]) : text;
}

/** Whether a part of the text is a warning, or worse. */
export function isAlarming(text: Words): boolean {
  if (!(text instanceof Phrase)) return false;
  return text.parts.some(
    (part) => typeof part !== 'string' && 'tone' in part && (part.tone === 'warning' || part.tone === 'bad'),
  );
}

/** Words a text for its reader. */
export function render(text: Words, reader: Audience): string {
  if (!(text instanceof Phrase)) return text;
  return text.parts.map((part) => renderPart(part, reader)).join('');
}

function renderPart(part: Part, reader: Audience): string {
  if (typeof part === 'string') return part;
  if ('setting' in part) return reader.nameOf(part.setting);
  if ('kubernetes' in part) return render(part[reader.place], reader);
  if ('forReader' in part) return part.forReader(reader);
  if ('ofDestination' in part) return render(part.ofDestination, inDestination(reader));
  if ('label' in part) {
    const { fit = (label: string, body: string) => label + body } = reader;
    return fit(render(part.label, reader), render(part.body, reader));
  }
  const inner = render(part.text, reader);
  return reader.style?.(part.tone, inner) ?? inner;
}

function inDestination(reader: Audience): Audience {
  const { nameInDestination: nameOf = reader.nameOf, flagsForDestination: flagsFor = reader.flagsFor } = reader;
  return { ...reader, nameOf, flagsFor };
}

/** Data in which any text may not be worded yet. */
export type Unworded<T> = string extends T
  ? T | Phrase
  : T extends object
    ? { readonly [K in keyof T]: Unworded<T[K]> }
    : T;

/** Words each text in arrays and plain objects. What has none is not copied: a listing can be large. */
export function renderAll<T>(data: Unworded<T>, reader: Audience): T {
  const visit = (value: unknown): unknown => {
    if (value instanceof Phrase) return render(value, reader);
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
    const entries = Object.entries(value as Record<string, unknown>);
    const worded = entries.map(([name, each]) => [name, visit(each)] as const);
    if (worded.every(([, each], index) => each === entries[index]?.[1])) return value;
    return Array.isArray(value) ? worded.map(([, each]) => each) : Object.fromEntries(worded);
  };
  return visit(data) as T;
}
