import { ACCEPTED } from '../../src/printed/kubectl.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Run } from '../world/observations.ts';
import type { Site } from '../world/site.ts';
import type { World } from '../world/world.ts';

/** The fields of `kubectl openbao status --output=json` that are read. */
export interface Status {
  readonly state: 'healthy' | 'not ready yet' | 'needs attention';
  readonly attention: readonly { readonly commands: readonly string[] }[];
  readonly hints: Status['attention'];
}

/** What a program takes for `latest`. */
export interface Choice {
  /** Undefined if it refuses. */
  readonly key: string | undefined;
  /** Whether it warns, in a field or by a line with the label `warning:`. */
  readonly hasDoubt: boolean;
}

/** The owner of the processes that only ask. */
export const PROBE = 'probe';

const WARNING = /^warning:.*/m;
const KEY = /\S+\.snap\b/;

/**
 * Asks the programs what they think. That changes nothing, apart from the plugin's temporary listing Job. Each is asked
 * at most once until {@link forget}.
 */
export class Probes {
  readonly #world: World;
  readonly #site: Site;
  readonly #runs = new Map<string, Promise<Run>>();

  constructor(world: World, site: Site) {
    this.#world = world;
    this.#site = site;
  }

  /** Drops all answers, since the world has moved on. */
  forget(): void {
    this.#runs.clear();
  }

  /** What `status` prints; undefined without Kubernetes, or without a cluster. */
  async status(): Promise<(Status & { readonly text: string }) | undefined> {
    const run = await this.#plugin('status', 'bao', '--output=json');
    return run?.exitCode === 0 ? { ...(run.report as unknown as Status), text: run.process.stdout } : undefined;
  }

  /** What `backup-executor verify latest` takes, as `initFrom` does. */
  async verified(): Promise<Choice> {
    const site = this.#site;
    // Jobs get an acceptance from the cluster, before a backup has recorded it in the store.
    const accepted = site instanceof KubernetesSite ? site.resource?.metadata.annotations?.[ACCEPTED] : undefined;
    const flags = accepted ? [`--accepted-backup=${accepted}`] : [];
    const { exitCode, report } = await this.#executor('verify', 'latest', ...flags);
    return {
      key: exitCode === 0 ? report?.verified?.key : undefined,
      hasDoubt: report?.verified?.discarded !== undefined,
    };
  }

  /** What `backup-executor restore latest` would take from a bucket. */
  async restoredByExecutor(bucket = this.#site.settings.bucket): Promise<Choice> {
    const { exitCode, report, process } = await this.#executor('restore', 'latest', '--dry-run', `--bucket=${bucket}`);
    return {
      key: exitCode === 0 ? report?.verified?.key : undefined,
      hasDoubt: WARNING.test(process.stderr),
    };
  }

  /**
   * What `kubectl openbao restore` would take: the key that it shows before it asks. Without one it leaves the choice
   * to the executor.
   */
  async restoredByPlugin(): Promise<Choice> {
    const { process } = (await this.#plugin('restore', 'bao')) ?? {};
    if (process?.hasAsked !== true) return { key: undefined, hasDoubt: false };
    const key = KEY.exec(process.stderr.replace(WARNING, ''))?.[0] ?? (await this.verified()).key;
    return { key, hasDoubt: WARNING.test(process.stderr) };
  }

  #executor(...args: string[]): Promise<Run> {
    const launch = { owner: PROBE, env: { AWS_ACCESS_KEY_ID: 'reader' } };
    return this.#once(`executor ${args.join()}`, () => this.#world.finish(this.#site.startExecutor(args, launch)));
  }

  #plugin(...args: string[]): Promise<Run> | undefined {
    const site = this.#site;
    if (!(site instanceof KubernetesSite)) return undefined;
    return this.#once(`plugin ${args.join()}`, () => site.plugin(args, { owner: PROBE, answers: [] }, 5_000));
  }

  #once(name: string, start: () => Promise<Run>): Promise<Run> {
    const run = this.#runs.get(name) ?? start();
    this.#runs.set(name, run);
    return run;
  }
}
