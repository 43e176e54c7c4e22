import type { Disk, Replica } from './disk.ts';
import type { Fields } from './messages.ts';
import { opens, rootKeyIn, type SealKeys } from './seal.ts';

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
  /** Called when its role or state may have changed. */
  onChange: () => void = () => undefined;

  constructor(settings: ServerSettings, disk: Disk) {
    this.settings = settings;
    this.disk = disk;
  }

  /** Its data; undefined if it is stopped, sealed or not initialized. */
  get replica(): Replica | undefined {
    const { replica } = this.disk;
    const isOpen = replica !== undefined && opens(this.settings.keys, rootKeyIn(replica.entries));
    return isOpen && !this.isStopped ? replica : undefined;
  }

  /** Whether it is the active server. */
  get isLeader(): boolean {
    return this.leader === this;
  }

  /** Where its API is. */
  get address(): string {
    return `${this.settings.ca === undefined ? 'http' : 'https'}://${this.settings.host}:8200`;
  }
}
