import { openRepository, type SourceSettings } from '../config/repository.ts';
import type { Repository } from '../repository/repository.ts';

/** One repository and one listing for all steps of a command that does not write to the store. */
export class SharedRepository implements AsyncDisposable {
  readonly #settings: SourceSettings;
  #repository: Repository | undefined;

  constructor(settings: SourceSettings) {
    this.#settings = settings;
  }

  /** Opens the store at the first call, since a snapshot file needs none. Do not dispose of the result. */
  async open(): Promise<Repository> {
    this.#repository ??= await openRepository(this.#settings);
    this.#repository.keepListing();
    return this.#repository;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#repository?.[Symbol.asyncDispose]();
  }
}
