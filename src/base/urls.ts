/** Why a server URL is invalid, as a phrase that follows the field name; undefined if it is valid. */
export function urlProblem(text: string): string | undefined {
  if (!/^https?:\/\/[^/\s]/i.test(text)) return 'is not a URL that begins with https:// or http://';
  if (URL.canParse(text)) return undefined;
  const [, port = ''] = /:(\d+)\/*$/.exec(text) ?? [];
  return Number(port) > 65_535 ? `has the port ${port}, and the last one is 65535` : 'is not a valid URL';
}

/** Removes the user name and password from a URL in a text. */
export function withoutPassword(text: string): string {
  return text.replace(/(\/\/).*@/, '$1');
}

/** Lowercases the scheme of a URL, since clients compare it case-sensitively. */
export function withPlainScheme(url: string): string {
  return url.replace(/^https?/i, (scheme) => scheme.toLowerCase());
}
