import { X509Certificate } from 'node:crypto';
import { Failure, messageOf } from './failure.ts';
import { type Words, words } from './words.ts';

const FRAMED = /-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----([^-]*)-----END \1-----/g;

/**
 * Extracts the certificates from a text as normalized PEM, even if its line breaks were mangled. Unreadable ones are
 * skipped, since corporate bundles often contain some.
 * @param name field or flag, for messages
 * @throws {Failure} `config` if no certificate is readable
 */
export function readCertificates(text: string, name: Words): string[] {
  // A line break that was written as `\n` in a template.
  const framed = [...text.replace(/\\[rn]/g, '\n').matchAll(FRAMED)].map(([, label = '', body = '']) =>
    toPem(label, body),
  );
  if (framed.length === 0) {
    const instead = /PRIVATE KEY-----/.test(text) ? ', but a private key' : '';
    throw new Failure('config', words`${name}: contains no complete certificate${instead}`, {
      hint: 'Provide the CA in PEM form, from -----BEGIN CERTIFICATE----- to -----END CERTIFICATE-----.',
    });
  }
  const problems = framed.map(problemOf);
  const good = framed.filter((_pem, index) => problems[index] === undefined);
  if (good.length > 0) return good;
  const which = framed.length === 1 ? 'its certificate is' : `all ${framed.length} certificates are`;
  throw new Failure('config', words`${name}: ${which} damaged (${problems[0] ?? ''})`, {
    hint: 'Copy the whole CA again: a line may be missing, or a placeholder may have been left in.',
  });
}

function toPem(label: string, body: string): string {
  const lines = body.replace(/\s+/g, '').match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n');
}

function problemOf(pem: string): string | undefined {
  try {
    new X509Certificate(pem);
    return undefined;
  } catch (error) {
    return messageOf(error).replace(/^error:.*::/, '');
  }
}
