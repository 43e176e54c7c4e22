/** What the text of an ACL policy shows without a parser. It is HCL or JSON. */

function withoutComments(text: string): string {
  // A string may contain what begins a comment.
  return text.replace(/("(?:[^"\\]|\\.)*")|#.*|\/\/.*|\/\*[^]*?\*\//g, '$1');
}

/** Whether a policy has a word, such as an accessor or `issuer/ID`, and not only a longer one that begins with it. */
export function namesWord(text: string, word: string): boolean {
  const [, ...rests] = withoutComments(text).split(word);
  return rests.some((rest) => !/^[\w-]/.test(rest));
}
