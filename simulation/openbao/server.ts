import type { AuditSettings } from './audit.ts';
import type { Advertisement, Disk, Replica } from './disk.ts';
import { RAFT_TLS } from './first-data.ts';
import type { Fields } from './messages.ts';
import { hasNewestKey, keyringOpens, opens, rootKeyIn, type SealKeys } from './seal.ts';
import { entriesSeenBy, type MissedRestore } from './standby.ts';
import type { Entries } from './storage.ts';

/** The version that the fake was compared with. */
export const VERSION = '2.6.2';

/** A request of self-initialization. */
export interface InitRequest {
  readonly path: string;
  readonly data?: Fields;
}

/** What a server is started with. */
export interface ServerSettings {
  /** Its name in the configuration of Raft. */
  readonly id: string;
  /** The host of its API and of Raft. */
  readonly host: string;
  readonly version: string;
  readonly keys: SealKeys;
  /** Hosts at which it looks for a cluster while its disk is empty. */
  readonly joins?: readonly string[];
  readonly joinsAsNonVoter?: boolean;
  /** If present, an empty disk becomes a new cluster, even if there is one to join. */
  readonly initialize?: readonly InitRequest[] | undefined;
  readonly audit?: AuditSettings;
  /** The certificate that a client has to trust; undefined for a listener without TLS. */
  readonly ca?: string | undefined;
}

/** One running process of OpenBao. */
export class Server {
  readonly settings: ServerSettings;
  readonly disk: Disk;
  isStopped = false;
  /** Whether it applies a snapshot, during which it responds to nothing. */
  isRestoring = false;
  /** The server that it follows, or itself. */
  leader: Server | undefined;
  /** When it was last elected, in milliseconds since the epoch. */
  elected = 0;
  /** Until when no election makes it active, in milliseconds since the epoch. */
  restsUntil = 0;
  /**
   * The TLS key of its Raft connections; undefined while its Raft does not run. Only servers with the same one reach
   * each other. It is loaded at the start or at a join, and a restore does not replace it.
   */
  raftKey: unknown;
  /** A restore that it got as a standby. It keeps the earlier mounts and policies until it restarts or leads. */
  missedRestore: MissedRestore | undefined;
  /** Whether it has missed a rotation of the keyring. Until it restarts, it can neither read secrets nor lead. */
  lacksEncryptionKey = false;
  /**
   * Whether it was elected, and could not set up its audit devices. It stays a standby, but its pod has the label of
   * the leader.
   */
  claimsLead = false;
  /**
   * Whether its audit devices fail, as on a full volume. If it leads, all requests but those for its state fail too.
   */
  failsAudit = false;
  /** The Raft index that its disk had at the start. */
  readonly firstIndex: number;
  /** Called when its role or state may have changed. */
  onChange: () => void = () => undefined;
  #isUnsealed = false;

  constructor(settings: ServerSettings, disk: Disk) {
    this.settings = settings;
    this.disk = disk;
    this.firstIndex = disk.replica?.index ?? 0;
    this.unseal();
  }

  /** Its data; undefined if it is stopped, sealed or not initialized. */
  get replica(): Replica | undefined {
    return this.#isUnsealed && !this.isStopped ? this.disk.replica : undefined;
  }

  /** Whether it is the active server. */
  get isLeader(): boolean {
    return this.leader === this;
  }

  /** The active server according to its own data, which may be outdated. */
  get advertised(): Advertisement | undefined {
    const { advertised } = this.replica ?? {};
    return this.isLeader || advertised?.host !== this.settings.host ? advertised : undefined;
  }

  /** Where its API is. */
  get address(): string {
    return `${this.settings.ca === undefined ? 'http' : 'https'}://${this.settings.host}:8200`;
  }

  /** Opens its disk and starts its Raft, if it has the seal key. It needs that key again only for a restore. */
  unseal(): void {
    const { entries } = this.disk.replica ?? {};
    if (entries === undefined || !opens(this.settings.keys, rootKeyIn(entries))) return;
    this.#isUnsealed = true;
    this.raftKey ??= entries.get(RAFT_TLS);
  }

  /** Seals it and ends its Raft, until it restarts. */
  seal(): void {
    this.#isUnsealed = false;
    this.raftKey = undefined;
  }

  /** Stores what its leader has committed. */
  receive(replica: Replica): void {
    const before = this.replica;
    this.disk.replica = replica;
    if (before === undefined) this.unseal();
    else if (before.restores !== replica.restores) this.#reload(before.entries, replica.entries);
  }

  /**
   * Takes the data of a leader that it has not followed so far. It reloads nothing, even if there was a restore
   * meanwhile.
   */
  catchUp(replica: Replica): void {
    const before = this.replica;
    this.disk.replica = replica;
    if (before === undefined) this.unseal();
    else if (before.restores === replica.restores) {
      this.lacksEncryptionKey ||= !keyringOpens(before.entries, replica.entries);
    } else {
      // It gets a snapshot instead of the log, and so never sees a link to a new key.
      this.lacksEncryptionKey ||= !hasNewestKey(before.entries, replica.entries);
      this.#miss(before.entries, replica.entries);
    }
  }

  #reload(before: Entries, now: Entries): void {
    if (!keyringOpens(before, now) && !opens(this.settings.keys, rootKeyIn(now))) this.seal();
    else if (!this.isLeader) this.#miss(before, now);
  }

  #miss(before: Entries, now: Entries): void {
    this.missedRestore = { before: entriesSeenBy(this.missedRestore, before), now };
  }
}
