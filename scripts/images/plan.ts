/** The registry of images whose name has none. */
export const DOCKER_HUB = 'registry-1.docker.io';

/** An image that is wanted, and the recipe that would build it now; undefined where there is none. */
export interface Wanted {
  readonly name: string;
  readonly recipe: string | undefined;
}

/** The state of a machine that the plan depends on. */
export interface Machine {
  /**
   * The wanted images that its engine has: the recipe that built each, or undefined for one that was not built here.
   */
  readonly images: ReadonlyMap<string, string | undefined>;
  /** The registries that it reaches. */
  readonly registries: ReadonlySet<string>;
}

/** How an image gets onto the engine, and why so; `missing`: not at all. */
export interface Decision {
  readonly name: string;
  readonly action: 'keep' | 'pull' | 'build' | 'missing';
  readonly because: string;
}

/** The host of the registry that an image's name leads to. */
export function registryOf(name: string): string {
  const [host = '', ...path] = name.split('/');
  const isHost = path.length > 0 && /[.:]|^localhost$/.test(host);
  return isHost && host !== 'docker.io' ? host : DOCKER_HUB;
}

/** Whether a registry, with or without port and path, is on this machine. */
export function isLocalRegistry(registry: string): boolean {
  return /^(localhost|127(\.\d+){3})(:\d+)?(\/|$)/.test(registry);
}

/** An image's name with its registry, as nodes of Kubernetes list it. */
export function fullName(name: string): string {
  return registryOf(name) !== DOCKER_HUB || name.startsWith('docker.io/') ? name : `docker.io/${name}`;
}

/** Whether an image only ever comes from its recipe. */
export function isUnpublished({ name, recipe }: Wanted): boolean {
  return recipe !== undefined && name.startsWith('localhost/');
}

/** Keeps an up-to-date image; otherwise pulls it if possible, else builds it. */
export function decide({ name, recipe }: Wanted, { images, registries }: Machine): Decision {
  if (images.has(name)) {
    const built = images.get(name);
    if (recipe === undefined) return { name, action: 'keep', because: 'it is there' };
    if (built === undefined) return { name, action: 'keep', because: 'it is there, and was not built here' };
    if (built === recipe) return { name, action: 'keep', because: 'it is there, built by this recipe' };
  }
  const registry = registryOf(name);
  const cause = images.has(name) ? 'its recipe has changed' : 'it is not there';
  if (isUnpublished({ name, recipe })) return { name, action: 'build', because: `${cause}, and it is not published` };
  if (registries.has(registry)) return { name, action: 'pull', because: `${cause}, and ${registry} responds` };
  const action = recipe === undefined ? 'missing' : 'build';
  return { name, action, because: `${cause}, and ${registry} does not respond` };
}
