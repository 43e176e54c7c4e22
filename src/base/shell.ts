/** Characters without a special meaning in any position of a POSIX shell's word. */
const PLAIN = /^[\w@%+:,./-][\w@%+=:,./-]*$/;

/** Quotes text as one argument of a printed command, so that a POSIX shell passes it on unchanged. */
export function shellWord(text: string): string {
  return PLAIN.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Flags by name. One that is undefined or false is left out. */
export type ShellFlags = Readonly<Record<string, string | boolean | undefined>>;
type Value = string | readonly string[] | ShellFlags | undefined;

/** A template literal for a shell. It quotes each value: a list as several words, an object as flags. */
export function sh(literals: TemplateStringsArray, ...values: readonly Value[]): string {
  return literals.reduce((before, literal, index) => {
    const words = shellWords(values[index - 1]).join(' ');
    return `${words === '' ? before.trimEnd() : before + words}${literal}`;
  });
}

/** The quoted words of one value of {@link sh}. */
export function shellWords(value: Value = []): string[] {
  if (typeof value === 'string') return [shellWord(value)];
  if (Array.isArray(value)) return value.map(shellWord);
  return Object.entries(value).flatMap(([name, given = false]) => {
    if (typeof given === 'string') return `--${name}=${shellWord(given)}`;
    return given ? `--${name}` : [];
  });
}

/**
 * A command with its operands and then its flags. If an operand would be taken for a flag, they come last, after `--`.
 * @param flags already quoted
 */
export function withOperands(command: string, operands: readonly string[], flags: readonly string[]): string {
  const words = shellWords(operands);
  const hasDash = operands.some((operand) => operand.startsWith('-'));
  return [command, ...(hasDash ? [...flags, '--', ...words] : [...words, ...flags])].join(' ');
}
