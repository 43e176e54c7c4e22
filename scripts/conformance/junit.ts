import XMLBuilder from 'fast-xml-builder';

/** Characters that XML cannot hold, even escaped. A failure may quote binary data. */
const ILLEGAL = /[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;

/**
 * A JUnit document.
 * @param suites its `testsuite` elements, in which keys that begin with `@` are attributes
 */
export function junitDocument(suites: readonly object[]): string {
  const builder = new XMLBuilder({ ignoreAttributes: false, attributeNamePrefix: '@', format: true });
  const xml = builder.build({ testsuites: { testsuite: suites } });
  return `<?xml version="1.0" encoding="UTF-8"?>\n${xml.replace(ILLEGAL, '\ufffd')}`;
}
