/** What is wrong with the URL of a server, to follow its name; undefined when it can be used. */
export function urlProblem(text: string): string | undefined {
  if (!/^https?:\/\/[^/\s]/i.test(text)) return 'is not a URL that begins with https:// or http://';
  if (URL.canParse(text)) return undefined;
  const [, port = ''] = /:(\d+)\/*$/.exec(text) ?? [];
  return Number(port) > 65_535 ? `has the port ${port}, and the last one is 65535` : 'is not a valid URL';
}

/** A text that may hold a URL, without the name and password that can stand before its host. */
export function withoutPassword(text: string): string {
  return text.replace(/(\/\/).*@/, '$1');
}

/** The URL of a server with its scheme in small letters, by which programs tell https from http. */
export function withPlainScheme(url: string): string {
  return url.replace(/^https?/i, (scheme) => scheme.toLowerCase());
}
