import { VERSIONS } from '../../emulators/versions.ts';
import { SimulatedClock } from '../../simulation/machine/clock.ts';
import type { Disk } from '../../simulation/openbao/disk.ts';
import type { Request, Response } from '../../simulation/openbao/messages.ts';
import { OpenBao } from '../../simulation/openbao/openbao.ts';
import { type SealKey, sealKeyOf } from '../../simulation/openbao/seal.ts';
import type { InitRequest, Server } from '../../simulation/openbao/server.ts';
import { Random } from '../../src/base/testing/oracle.ts';
import { type DiskChange, firstRequests, keyOf, MEMBERS, type Name, type Servers, type Start } from './servers.ts';

/** Milliseconds that are enough for an election, a join and the vote after it. */
const SETTLING_MS = 25_000;

/** Servers of the fake, on a clock of their own. */
export class FakeServers implements Servers {
  readonly #clock = new SimulatedClock(Date.now());
  readonly #openbao = new OpenBao(this.#clock, new Random(1));
  readonly #disks = new Map<Name, Disk>();
  readonly #copies = new Map<Name, Disk>();

  /** The server of a name; undefined while it is stopped. */
  at(name: Name): Server | undefined {
    return this.#openbao.raft.at(name);
  }

  /** The disk of a server, whether it runs or not. */
  diskOf(name: Name): Disk {
    const disk = this.#disks.get(name) ?? {};
    this.#disks.set(name, disk);
    return disk;
  }

  /** Whether there is an old disk to put back. */
  hasCopy(name: Name): boolean {
    return this.#copies.has(name);
  }

  /** Makes a server win the next elections if it can. Among real servers, chance decides. */
  favor(name: Name | undefined): void {
    this.#openbao.raft.favorite = name;
  }

  /**
   * Waits until nothing changes any more. If the favorite is then a voter that follows, it takes over, as on a busy
   * machine.
   */
  async settle(): Promise<void> {
    await this.pass(SETTLING_MS);
    const { raft } = this.#openbao;
    const favorite = raft.at(raft.favorite ?? '');
    if (favorite?.leader === undefined || favorite.isLeader) return;
    raft.stepDown(favorite.leader);
    await this.pass(SETTLING_MS);
  }

  start(name: Name, { keys: [current, previous], initializes }: Start): Promise<void> {
    const key = (id: string): SealKey => sealKeyOf(id, Buffer.from(keyOf(id), 'hex'));
    const keys = [key(current), ...(previous === undefined ? [] : [key(previous)])] as const;
    const start = initializes ? { initialize: firstRequests() as InitRequest[] } : { joins: MEMBERS };
    this.#openbao.start({ id: name, host: name, version: VERSIONS.openbao, keys, ...start }, this.diskOf(name));
    return Promise.resolve();
  }

  stop(name: Name, isOrderly: boolean): Promise<void> {
    const server = this.at(name);
    if (server === undefined) throw new Error(`${name} does not run`);
    this.#openbao.stop(server, isOrderly);
    return Promise.resolve();
  }

  changeDisk(name: Name, change: DiskChange): Promise<void> {
    if (change === 'copy') this.#copies.set(name, { ...this.diskOf(name) });
    else this.#disks.set(name, change === 'lose' ? {} : { ...this.#copies.get(name) });
    return Promise.resolve();
  }

  async send(name: Name, request: Request): Promise<Response> {
    const server = this.at(name);
    if (server === undefined) return { status: 0 };
    while (server.isRestoring) await this.pass(500);
    return this.#openbao.respond(server, request);
  }

  async pass(milliseconds: number): Promise<void> {
    await this.#clock.run(milliseconds);
  }
}
