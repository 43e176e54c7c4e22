import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type CannedResponse, ReplayServer } from './replay-server.ts';

/** Responses of one server in one state, or to one kind of bad request, by method and path. */
export type Responses = Readonly<Record<string, CannedResponse>>;

/** The responses of one version of OpenBao; `make responses` records it. */
export interface Recording {
  /** What the servers call their version. */
  readonly version: string;
  /** Where they are from, unless that version was released. */
  readonly source?: string;
  /** By situation, such as `standby`. */
  readonly responses: Readonly<Record<string, Responses>>;
}

/** Where the recordings are, each in a file with the name of its version. */
export const RECORDINGS = join(import.meta.dirname, 'responses');

/** All recordings, each behind its version, as `test.each` takes them. */
export function recordings(): [version: string, recording: Recording][] {
  return readdirSync(RECORDINGS).map((file) => {
    const recording = JSON.parse(readFileSync(join(RECORDINGS, file), 'utf8')) as Recording;
    return [recording.version, recording];
  });
}

/** What stands in recordings instead of every random id. */
export const ID = '00000000-0000-0000-0000-000000000000';

/** A text with {@link ID} instead of every other id. */
export function withoutIds(text: string): string {
  return text.replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, ID);
}

/**
 * A server that responds as a recorded one did.
 * @param situations later ones take precedence: `active`, `unknown role` is an active server that gets a login for an
 * unknown role
 */
export function replay({ responses, version }: Recording, ...situations: string[]): Promise<ReplayServer> {
  const known: Responses = Object.fromEntries(
    situations.flatMap((situation) => Object.entries(responses[situation] ?? {})),
  );
  return ReplayServer.start((method, path) => {
    const request = `${method} ${withoutIds(path)}`;
    const missing = `${version} ${situations.join(', ')}: no response to ${request} is recorded`;
    return known[request] ?? { status: 599, body: { errors: [missing] } };
  });
}
