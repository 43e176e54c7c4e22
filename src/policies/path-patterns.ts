/** The paths of policies, in which `+` is one segment and a last `*` is any rest. */

/** Stands where a pattern allows anything. */
export const ANY_SEGMENT = 'x0x';

const WILDCARDS = /(?<=^|\/)\+(?=\/|$)|\*$/g;

/** The beginning of a pattern up to its first wildcard, without a slash at its end. */
export function fixedPartOf(pattern: string): string {
  return pattern.replace(/(^|\/)\+(\/.*)?$|\/?\*?$/s, '');
}

/** Whether a pattern covers a path. */
export function coversPath(pattern: string, path: string): boolean {
  const isGlob = pattern.endsWith('*');
  const stem = isGlob ? pattern.slice(0, -1) : pattern;
  if (!stem.includes('+')) return isGlob ? path.startsWith(stem) : path === stem;
  const wanted = stem.split('/');
  const given = path.split('/');
  if (isGlob ? given.length < wanted.length : given.length !== wanted.length) return false;
  return wanted.every((segment, at) => {
    const actual = given[at] ?? '';
    return segment === '+' || (isGlob && at === wanted.length - 1 ? actual.startsWith(segment) : actual === segment);
  });
}

function sampleOf(pattern: string): string {
  return pattern.replace(WILDCARDS, ANY_SEGMENT);
}

/** A path that a pattern covers, and for `folder/*` also the folder. None has a slash at its end. */
export function samplePathsOf(pattern: string): string[] {
  const patterns = pattern.endsWith('/*') ? [pattern, pattern.slice(0, -1)] : [pattern];
  return patterns.map((each) => sampleOf(each).replace(/\/$/, '')).filter(Boolean);
}

/** A path that both patterns cover, where a server has to choose between their rules; undefined if there is none. */
export function sharedPathOf(one: string, other: string): string | undefined {
  const first = one.split('/');
  const second = other.split('/');
  const narrowness = (segment = '+'): number =>
    segment === '+' ? 0 : segment.endsWith('*') ? segment.length : Infinity;
  const path = Array.from({ length: Math.max(first.length, second.length) }, (_none, at) =>
    sampleOf((narrowness(first[at]) >= narrowness(second[at]) ? first[at] : second[at]) ?? '+'),
  ).join('/');
  return coversPath(one, path) && coversPath(other, path) ? path.replace(/\/$/, '') : undefined;
}

/** A pattern that covers whatever a template can yield. A value may have slashes, so all after it is open. */
export function widestPatternOf(template: string): string {
  return template.replace(/\{\{.*/s, '*');
}

/** Whether one request can be covered by both patterns. A server matches a folder with and without its slash. */
export function patternsMeet(one: string, other: string): boolean {
  const first = fixedPartOf(one);
  const second = fixedPartOf(other);
  if (!first.startsWith(second) && !second.startsWith(first)) return false;
  const forms = (pattern: string): string[] => (pattern.endsWith('*') ? [pattern] : [pattern, `${pattern}/`]);
  return forms(one).some((form) => forms(other).some((each) => sharedPathOf(form, each) !== undefined));
}

/** Whether a server takes the rules of `one` for a request that both patterns cover, and ignores those of `other`. */
export function takesPrecedence(one: string, other: string): boolean {
  const rankOf = (pattern: string): number[] => {
    const wildcards = [...pattern.matchAll(WILDCARDS)];
    return [wildcards[0]?.index ?? Infinity, pattern.endsWith('*') ? 0 : 1, -wildcards.length, pattern.length];
  };
  const first = rankOf(one);
  const second = rankOf(other);
  const at = first.findIndex((value, index) => value !== second[index]);
  return at < 0 ? one > other : (first[at] ?? 0) > (second[at] ?? 0);
}

/** Whether a segment of a sample path can stand for a name. */
export function standsFor(segment: string, name: string): boolean {
  return segment.endsWith(ANY_SEGMENT) ? name.startsWith(segment.slice(0, -ANY_SEGMENT.length)) : segment === name;
}

/** The segments of a sample path below a mount; undefined if the path cannot lead into that mount. */
export function segmentsWithin(mount: string, path: string): string[] | undefined {
  const segments = path.split('/');
  const own = mount.split('/').slice(0, -1);
  const mayLeadThere = own.slice(0, segments.length).every((name, at) => standsFor(segments[at] ?? '', name));
  return mayLeadThere ? segments.slice(own.length) : undefined;
}

/** The pattern of a sample path, with `+` for each segment that is open. */
export function patternOfSample(path: string): string {
  return path
    .split('/')
    .map((segment) => (segment.endsWith(ANY_SEGMENT) ? '+' : segment))
    .join('/');
}
