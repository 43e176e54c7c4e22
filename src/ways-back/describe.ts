/** The ways back in words, each with its command in the program that the reader has. */
import type { Loss } from '../api/named-loss.ts';
import { printable } from '../base/layout.ts';
import { type Audience, forReader, joinWords, type Phrase, type Words, words } from '../base/words.ts';
import { EXECUTOR_COMMANDS } from '../printed/executor.ts';
import {
  type BackupChoice,
  type RecoverChoice,
  type RestoreSecrets,
  sharedKubectlCommands,
} from '../printed/kubectl.ts';
import { type Cost, COSTS, type Servers, type Way, waysBack } from './choose.ts';
import { onlyRestored } from './only-restored.ts';

/** Which backup a way reads, and who types its command. */
export interface WaySource extends BackupChoice {
  /** Only the executor has this flag. */
  readonly withoutManifest?: boolean | undefined;
  /** For `compare`: the backup to hold it against. The default is the live data. */
  readonly against?: string | undefined;
  /** The name of the OpenBaoCluster. */
  readonly cluster?: string | undefined;
  /** The user's namespace of OpenBao, with its final slash. */
  readonly userNamespace?: string | undefined;
  /** Set if that is not known, so that the command has to name the root namespace. */
  readonly isFromRoot?: boolean | undefined;
}

/** Whom the ways back are for. */
export interface WayReader {
  readonly servers: Servers;
  readonly source: WaySource;
}

/** How many ways a message offers. */
const OFFERED = 2;

/** The least costly ways back for a loss: for each a sentence with its cost, and below it the command. */
export function describeWaysBack(loss: Loss, servers: Servers, source: WaySource): Words {
  const ways = waysBack(loss, servers).slice(0, OFFERED);
  return joinWords(
    ways.map((way, index) => describeWay(way, loss, source, index === 0 ? '' : 'Or ')),
    '\n',
  );
}

/**
 * One way, as a sentence and its command.
 * @param lead comes before the sentence
 */
export function describeWay(way: Way, loss: Loss, source: WaySource, lead = ''): Words {
  const sentence = asSentence(lead + describeCost(way, loss));
  return way.command === undefined ? `${sentence}.` : words`${sentence}:\n  ${commandOfWay(way, source)}`;
}

/** How many commands with the same cost a list has, and how many paths one partial restore. */
const LISTED = 10;

/**
 * The least costly command for each of some losses, the cheapest first. What is gone comes back in one partial restore,
 * since a login may need its entities and their policies.
 */
export function listWaysBack(losses: readonly Loss[], servers: Servers, source: WaySource): Words[] {
  const chosen = losses
    .map((loss) => {
      const ways = waysBack(loss, servers);
      const way = ways.find(({ command }) => command !== undefined) ?? ways[0];
      const lead = way === ways[0] ? '' : 'Write again by hand what is missing. Or ';
      return { way, sentence: asSentence(lead + describeCost(way, loss)) };
    })
    .toSorted((a, b) => COSTS.indexOf(a.way.cost) - COSTS.indexOf(b.way.cost));
  return [...Map.groupBy(chosen, ({ sentence }) => sentence)].flatMap(([sentence, group]) => {
    const ways = [...new Map(group.map(({ way }) => [way.path, way])).values()];
    const [first] = ways;
    if (first?.cost === 'pause') return [`${sentence}:`, words`  ${commandOfWay(first, source, pathsOf(ways))}`];
    const more = ways.length > LISTED ? [`  and ${ways.length - LISTED} more in the same way`] : [];
    return [`${sentence}:`, ...ways.slice(0, LISTED).map((way) => words`  ${commandOfWay(way, source)}`), ...more];
  });
}

/** The paths for one partial restore; none for all that is missing. */
function pathsOf(ways: readonly Way[]): string[] {
  return ways.length > LISTED ? [] : ways.map(({ path }) => path);
}

function asSentence(text: string): string {
  return printable(text.charAt(0).toUpperCase() + text.slice(1));
}

/** What a way does and costs, as a sentence without its capital and its period. */
function describeCost({ cost, path }: Way, { within }: Loss): string {
  const lacks = onlyRestored(within?.type ?? '');
  const pause = 'All other data stays, and requests wait for some seconds';
  const changes = 'which discards its later changes, and passwords that it has rotated since';
  const mount = within?.mount.startsWith('auth/') === true ? 'auth method' : 'engine';
  const sentences: Record<Cost, string> = {
    look: 'see what is missing, and how each part comes back',
    nothing: 'copy it back, which changes nothing else',
    file: 'save an earlier version to a file, which changes nothing',
    'later-values': 'copy it back, which replaces what is there now',
    'other-name': 'copy the key of the backup to another name, which its clients then have to use',
    'by-hand': `create it again by hand, which changes nothing else${lacks === undefined ? '' : `, without ${lacks}`}`,
    pause: `restore what is gone, with its IDs. ${pause}`,
    'moved-mount': `move the new ${mount} aside, which ends its leases, and restore the original. ${pause}`,
    'new-mount': `copy into a new ${mount}, which has new IDs${lacks === undefined ? '' : `, and lacks ${lacks}`}`,
    'new-namespace': 'copy into a new namespace, which lacks the rest of the old one, and keeps that from coming back',
    'deleted-namespace': `empty and delete the new ${path}, since a namespace cannot be moved, and restore the old one`,
    'whole-mount': `put ALL of ${path} back to the backup, ${changes}`,
    'whole-mount-if-there': `restore ${path}. If it still exists, ALL of it goes back to the backup, ${changes}`,
    everything: 'restore the whole backup, which discards ALL writes since it was made',
  };
  return sentences[cost];
}

/**
 * The command of a way, with those that come before it. Words in capitals are for the reader to fill in.
 * @param paths what a partial restore takes, if that is more than the path of the way
 */
export function commandOfWay(way: Way, source: WaySource, paths: readonly string[] = [way.path]): Phrase {
  const { userNamespace = '', isFromRoot = false } = source;
  // Paths are relative to the user's namespace, so neither that nor anything outside it has a name there.
  const isInside = (path: string): boolean => path.startsWith(userNamespace) && path !== userNamespace;
  const isRelative = !isFromRoot && (userNamespace === '' || (paths.length > 0 && paths.every(isInside)));
  const relative = (path: string): string => (isRelative ? path.slice(userNamespace.length) : path);
  const typed = { ...way, path: relative(way.path), to: way.to && relative(way.to), paths: paths.map(relative) };
  const fromRoot = isRelative || way.path === '' ? '' : 'BAO_NAMESPACE=/ ';
  return forReader((reader) => {
    const own = reader.place === 'machine' ? inExecutor(typed, source, reader) : inPlugin(typed, source, reader);
    return [...(way.first ?? []), fromRoot + own].join(' && ');
  });
}

/** A way with its paths as the user types them. */
interface TypedWay extends Way {
  readonly paths: readonly string[];
}

function recoverChoice({ path, to, cost, version }: Way): RecoverChoice {
  if (version !== undefined) return { path, version };
  // One secret is replaced after the question alone.
  return { path, to, recursive: path.endsWith('/'), overwrite: cost === 'later-values' && to === undefined };
}

function comparedBy({ backup = 'latest', against = 'live' }: WaySource): string[] {
  return [backup, against];
}

function inExecutor(way: TypedWay, source: WaySource, { flagsFor }: Audience): string {
  const { command = 'restore', paths } = way;
  const given = { ...source, flags: flagsFor?.(command === 'only' || command === 'reset' ? 'restore' : command) ?? [] };
  if (command === 'compare') return EXECUTOR_COMMANDS.compare({ ...given, backups: comparedBy(source) });
  if (command === 'recover') return EXECUTOR_COMMANDS.recover({ ...given, ...recoverChoice(way) });
  if (command === 'restore') return EXECUTOR_COMMANDS.restore(given);
  return EXECUTOR_COMMANDS.restoreOnly({ ...given, how: command, paths });
}

function inPlugin(way: TypedWay, source: WaySource, reader: Audience): string {
  const { command = 'restore', path, to, paths } = way;
  const commands = sharedKubectlCommands(reader.flagsFor?.('kubectl') ?? []);
  const given = { cluster: reader.cluster, ...source, ...secretsFor(way) };
  if (command === 'compare') return commands.compare({ ...given, backups: comparedBy(source) });
  if (command === 'recover')
    return commands.recover({ ...given, ...recoverChoice(way), to: to === path ? undefined : to });
  return command === 'restore' ? commands.restore(given) : commands.restoreOnly({ ...given, how: command, paths });
}

/** The placeholder for the Secret that a restore in Kubernetes needs. */
export function secretsFor({ needs }: Way): RestoreSecrets {
  return { tokenSecret: needs.tokenSecret ? 'TOKEN-SECRET' : undefined };
}
