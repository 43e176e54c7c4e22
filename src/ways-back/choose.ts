/** The one place that chooses between `recover`, a partial restore and a whole restore. */
import type { Loss, LostMount } from '../api/named-loss.ts';
import { cliOf, type Product } from '../api/product.ts';
import { BAO } from '../printed/bao.ts';

/** The servers that are to get something back. What is not known counts as OpenBao that the operator runs. */
export interface Servers {
  readonly product?: Product | undefined;
  readonly isShamir?: boolean | undefined;
  /** Whether they belong to an OpenBaoCluster with `spec.external`, to which the operator has no login. */
  readonly isExternal?: boolean | undefined;
  /** Whether the backup is of another cluster, or of a later version. A partial restore takes no such backup. */
  readonly isForeignBackup?: boolean | undefined;
}

/** What a way costs, from the least to the most. `describe.ts` has the sentence for each. */
export const COSTS = [
  'look',
  'nothing',
  'file',
  'by-hand',
  'later-values',
  'other-name',
  'pause',
  'moved-mount',
  'new-mount',
  'new-namespace',
  'deleted-namespace',
  'whole-mount',
  'whole-mount-if-there',
  'everything',
] as const;
/** One of {@link COSTS}. */
export type Cost = (typeof COSTS)[number];

/** What a command needs besides the flags that lead to the store. */
export interface Needs {
  /** The seal, unless a person types unseal keys. */
  readonly sealFile: boolean;
  /** In Kubernetes: the Secret with a token for the Job. */
  readonly tokenSecret: boolean;
}

/** One way back. */
export interface Way {
  readonly cost: Cost;
  /** `only` and `reset` are the flags of a partial restore. Absent if no command of ours does it. */
  readonly command?: 'compare' | 'recover' | 'only' | 'reset' | 'restore';
  /** What the command names, from the root namespace. */
  readonly path: string;
  /** For `recover`: the path to write to, if it has to be named. */
  readonly to?: string | undefined;
  /** For `recover`: the version of a secret, which goes to a file. */
  readonly version?: number | undefined;
  /** The commands of `bao` or `vault` that come first. */
  readonly first?: readonly string[];
  readonly needs: Needs;
}

type Choice = Omit<Way, 'needs'>;

/** The ways back for a loss, the least costly first. There is always one. */
export function waysBack(loss: Loss, servers: Servers = {}): [Way, ...Way[]] {
  const { isShamir = false, isExternal = false, isForeignBackup = false } = servers;
  const isPartial = ({ command }: Choice): boolean => command === 'only' || command === 'reset';
  const withNeeds = (way: Choice): Way => ({ ...way, needs: { sealFile: !isShamir, tokenSecret: isExternal } });
  const look = withNeeds({ cost: 'look', command: 'compare', path: '' });
  const whole = withNeeds({ cost: 'everything', command: 'restore', path: '' });
  if (loss.kind === 'unnamed') return [look];
  if (loss.kind === 'cluster') return [look, whole];
  const [first, ...others] = waysForPart(loss, servers)
    .filter((way) => !(isForeignBackup && isPartial(way)))
    .map(withNeeds);
  return first === undefined ? [whole] : [first, ...others, whole];
}

/** The ways that leave the rest of the cluster as it is. What is gone around a loss decides before its kind. */
function waysForPart(loss: Loss, servers: Servers): Choice[] {
  const { lostNamespace, within } = loss;
  if (lostNamespace?.state === 'gone') {
    const create = BAO.createNamespaces({ ...programOf(servers), from: lostNamespace.path, to: namespaceOf(loss) });
    const copies = intoNewMount(loss, servers).map(({ first = [], ...way }): Choice => {
      return { ...way, cost: 'new-namespace', first: [create, ...first] };
    });
    return [{ cost: 'pause', command: 'only', path: lostNamespace.path }, ...copies];
  }
  if (lostNamespace?.state === 'replaced') {
    const copies = within?.state === 'gone' ? intoNewMount(loss, servers) : copy(loss);
    return [...copies, { cost: 'deleted-namespace', command: 'only', path: lostNamespace.path }];
  }
  if (within === undefined) return outsideMounts(loss);
  if (within.state === 'gone')
    return [{ cost: 'pause', command: 'only', path: pathOf(within) }, ...intoNewMount(loss, servers)];
  return within.state === 'replaced' ? besideReplacement(loss, within, servers) : inSameMount(loss, within);
}

function outsideMounts(loss: Loss): Choice[] {
  if (loss.kind === 'single') return [{ cost: 'pause', command: 'only', path: loss.path }];
  return loss.kind === 'setting' ? [{ cost: 'by-hand', path: loss.path }] : copy(loss);
}

/** The ways for a mount that may still exist. `--only` would reset it too, so they say `--reset`. */
function inSameMount(loss: Loss, within: LostMount): Choice[] {
  const path = pathOf(within);
  const reset: Choice = {
    cost: within.state === 'exists' ? 'whole-mount' : 'whole-mount-if-there',
    command: 'reset',
    path,
  };
  const isPartOfIt = loss.kind === 'stored' && loss.path !== path;
  return [...(isPartOfIt ? [{ cost: 'by-hand', path: loss.path } as const] : copy(loss)), reset];
}

/**
 * The ways for a mount whose path another one has. A copy serves the clients of an engine. Those of an auth method
 * also need its accessor and their credentials, so there the original comes first.
 */
function besideReplacement(loss: Loss, within: LostMount, servers: Servers): Choice[] {
  const from = pathOf(within);
  const move = BAO.moveMount({ ...programOf(servers), from, to: `${from.slice(0, -1)}-new/` });
  const original: Choice = { cost: 'moved-mount', command: 'only', path: from, first: [move] };
  if (!isAuthMethod(within)) return [...copy(loss), original];
  return [original, ...copy(loss).map((way): Choice => ({ ...way, cost: 'new-mount' }))];
}

/** The way of `recover` into a mount that is there, if it knows the kind. */
function copy({ kind, path, version, isChanged }: Loss): Choice[] {
  if (kind === 'secret-version') return [{ cost: 'file', command: 'recover', path, version }];
  if (kind === 'key-versions') return [{ cost: 'other-name', command: 'recover', path, to: `${path}-recovered` }];
  if (kind !== 'secret' && kind !== 'item' && kind !== 'folder') return [];
  const cost = isChanged === true ? 'later-values' : 'nothing';
  // The executor writes one secret only with `--to`.
  return [{ cost, command: 'recover', path, to: kind === 'secret' ? path : undefined }];
}

/** The ways of `recover` if the mount is gone. It enables an engine for a folder or an item, and nothing else. */
function intoNewMount(loss: Loss, servers: Servers): Choice[] {
  const { within } = loss;
  const [way] = copy(loss);
  if (way === undefined || within === undefined) return copy(loss);
  const place = { ...within, ...programOf(servers) };
  const inNew = { ...way, cost: 'new-mount' } as const;
  if (isAuthMethod(within)) {
    const path = within.mount.slice(AUTH.length, -1);
    const type = within.type.slice(AUTH.length);
    return [{ ...inNew, first: [BAO.enableAuthMethod({ ...place, path, type })] }];
  }
  if (loss.kind !== 'secret') return [inNew];
  return [
    { cost: 'new-mount', command: 'recover', path: pathOf(within) },
    { ...inNew, first: [BAO.enableKv({ ...place, engine: within.engine ?? 2 })] },
  ];
}

const AUTH = 'auth/';

const isAuthMethod = ({ type }: LostMount): boolean => type.startsWith(AUTH);
const pathOf = ({ namespace, mount }: LostMount): string => namespace + mount;
const programOf = ({ product }: Servers): { program: 'bao' | 'vault' } => ({ program: cliOf(product) });

/** The innermost namespace of a loss. What is in no mount of its own is in `sys/`. */
function namespaceOf({ within, path }: Loss): string {
  return within?.namespace ?? path.replace(/(?<=^|\/)sys\/.*/, '');
}
