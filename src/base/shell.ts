/** Characters without a special meaning in any position of a POSIX shell's word. */
const PLAIN = /^[\w@%+:,./-][\w@%+=:,./-]*$/;

/** Quotes text as one argument of a printed command, so that a POSIX shell passes it on unchanged. */
export function shellWord(text: string): string {
  return PLAIN.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
