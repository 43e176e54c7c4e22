/**
 * Whether a real request can show that an answer differs. A server answers for any path, also where nothing is mounted
 * or can be listed. What stays in doubt counts as shown.
 */
import { asFailure, Failure } from '../base/failure.ts';
import { isRecord } from '../base/json.ts';
import { isRefusedFor } from '../openbao/refusal.ts';
import {
  ANY_SEGMENT,
  patternOfSample,
  patternsMeet,
  segmentsWithin,
  standsFor,
  widestPatternOf,
} from '../policies/path-patterns.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import { requestSandbox, type SandboxLogin } from '../sandbox/login.ts';
import type { PathQuestion, TrialQuestion } from './access-question.ts';
import { stringsIn } from './ask.ts';
import { OF_FOLDERS } from './ask-access.ts';
import { type MountEndpoint, readEndpoints, typeOfMount } from './endpoints.ts';
import { AS_LIST } from './trial-questions.ts';

/** What real requests make of the changes in one answer. */
export interface RealEffect {
  /** The changes that none can show. */
  readonly idle: readonly string[];
  /** A folder whose listing shows the change. It has `+` for the names that are stored in its mount. */
  readonly folder?: string | undefined;
}

/** The most lists that are read to find one folder with entries. */
const MAX_LISTS = 200;
/** The types of fields that refuse a list. */
const SCALARS: ReadonlySet<string | undefined> = new Set(['string', 'integer', 'number', 'boolean']);

interface Place {
  readonly mount: MountInSandbox;
  readonly path: string;
}

/** Asks the new server, with its root token. */
export class RealEffects {
  readonly #sandbox: SandboxLogin;
  readonly #mounts: readonly MountInSandbox[];
  readonly #endpoints = new Map<string, Promise<MountEndpoint[] | undefined>>();
  readonly #lists = new Map<string, Promise<string[] | Failure>>();

  /** @param mounts all that the old server has, also those that do not work in a sandbox */
  constructor(sandbox: SandboxLogin, mounts: readonly MountInSandbox[]) {
    this.#sandbox = sandbox;
    this.#mounts = mounts;
  }

  /** @param changed the capabilities in which the answers differ */
  async atPath(question: PathQuestion, changed: readonly string[]): Promise<RealEffect> {
    const places = this.#mounts.flatMap((mount) => placeIn(mount, question));
    // A sealed namespace does not show its mounts.
    if (places.length === 0) return { idle: isRefusedFor(await this.#list(question.path), 'no-mount') ? changed : [] };
    const ofFolders = changed.filter((capability) => OF_FOLDERS.includes(capability));
    // The answer for all that is below a path needs no single folder.
    if (ofFolders.length === 0 || question.holdsAt(`${question.path}/${ANY_SEGMENT}`)) return { idle: [] };
    const budget = { lists: MAX_LISTS };
    for (const place of places)
      if (await this.#hasEntries(place, question, budget)) return { idle: [], folder: patternOfSample(place.path) };
    return { idle: ofFolders };
  }

  /** @param changed the requests whose answers differ */
  async ofTrial({ parameter }: TrialQuestion, changed: readonly string[]): Promise<RealEffect> {
    if (parameter === undefined) return { idle: [] };
    const pattern = widestPatternOf(parameter.pattern);
    const mounts = this.#mounts.filter(({ path }) => patternsMeet(pattern, `${path}*`));
    if (mounts.length === 0) return { idle: isRefusedFor(await this.#list(pattern), 'no-mount') ? changed : [] };
    for (const mount of mounts) {
      const types = ((await this.#endpointsOf(mount)) ?? [])
        .filter(
          (endpoint) => endpoint.fields.has(parameter.name) && patternsMeet(pattern, mount.path + endpoint.pattern),
        )
        .map(({ fields }) => fields.get(parameter.name));
      if (types.length === 0 || !types.every((type) => SCALARS.has(type))) return { idle: [] };
    }
    return { idle: AS_LIST.filter((request) => changed.includes(request)) };
  }

  /** Whether a folder that the path stands for has entries. It tries the names at its first open segment. */
  async #hasEntries({ mount, path }: Place, question: PathQuestion, budget: { lists: number }): Promise<boolean> {
    budget.lists -= 1;
    if (budget.lists < 0) return true;
    const listed = await this.#list(path);
    const isUnlistable = isRefusedFor(listed, 'unsupported-path') || isRefusedFor(listed, 'unsupported-operation');
    if (listed instanceof Failure ? !isUnlistable : listed.length > 0) return true;
    for (const next of await this.#narrowed({ mount, path }, isUnlistable))
      if (question.holdsAt(next) && (await this.#hasEntries({ mount, path: next }, question, budget))) return true;
    return false;
  }

  /** The paths with a name in place of the first open segment. */
  async #narrowed({ mount, path }: Place, onlyFixed: boolean): Promise<string[]> {
    const segments = path.split('/');
    const open = segments.findIndex((segment) => segment.endsWith(ANY_SEGMENT));
    if (open < 0) return [];
    return [...(await this.#namesIn(mount, segments.slice(0, open), onlyFixed))]
      .filter((name) => standsFor(segments[open] ?? '', name) && !name.endsWith(ANY_SEGMENT))
      .map((name) => segments.with(open, name).join('/'));
  }

  /** The names in a folder: the fixed ones of endpoints, and unless `onlyFixed` those that are stored. */
  async #namesIn(mount: MountInSandbox, folder: readonly string[], onlyFixed: boolean): Promise<Set<string>> {
    const fixed = ((await this.#endpointsOf(mount)) ?? [])
      .map(({ pattern }) => (mount.path + pattern).split('/'))
      .filter((segments) => folder.every((name, at) => [name, '+'].includes(segments[at] ?? '')))
      .flatMap((segments) => segments[folder.length]?.match(/^[\w.-]+$/) ?? []);
    const listed = onlyFixed ? [] : await this.#list(folder.join('/'));
    const stored = (listed instanceof Failure ? [] : listed).filter((key) => mount.type !== 'kv' || key.endsWith('/'));
    return new Set([...fixed, ...stored.map((key) => key.replace(/\/$/, ''))]);
  }

  #list(folder: string): Promise<string[] | Failure> {
    const keysOf = (response: unknown): string[] =>
      isRecord(response) && isRecord(response.data) ? stringsIn(response.data.keys) : [];
    return this.#lists.getOrInsertComputed(folder, () =>
      requestSandbox(this.#sandbox, 'LIST', `${folder}/`).then(keysOf, asFailure),
    );
  }

  #endpointsOf(mount: MountInSandbox): Promise<MountEndpoint[] | undefined> {
    // The two versions of KV have one type.
    const key = mount.type === 'kv' ? mount.uuid : typeOfMount(mount);
    return this.#endpoints.getOrInsertComputed(key, () => readEndpoints(this.#sandbox, mount));
  }
}

/** The path of a question within a mount, if the same rules cover it there. */
function placeIn(mount: MountInSandbox, { path, holdsAt }: PathQuestion): Place[] {
  const inside = segmentsWithin(mount.path, path);
  if (inside === undefined) return [];
  const inMount = [mount.path.slice(0, -1), ...inside].join('/');
  return [inMount, `${inMount}/${ANY_SEGMENT}`]
    .filter(holdsAt)
    .slice(0, 1)
    .map((each) => ({ mount, path: each }));
}
