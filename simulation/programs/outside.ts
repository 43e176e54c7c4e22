import type { AuditDevice } from '../../src/api/audit-device.ts';
import type { HttpRequest, HttpResponse } from '../../src/kube/http.ts';
import type { SimulatedProcess } from '../machine/process.ts';
import type { MemorySocket } from '../machine/socket.ts';
import type { Bucket } from '../store/bucket.ts';
import type { Right } from '../store/memory-store.ts';

/** A server of OpenBao that has opened a backup. */
export interface OpenedSandbox {
  readonly address: string;
  readonly token: string;
  readonly clusterId: string;
  readonly auditDevices: readonly AuditDevice[];
  readonly close: () => void;
}

/** How a child process has ended. */
export interface ChildResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** All that the programs can reach. The world implements it. */
export interface Outside {
  /** A bucket by its name, and what credentials may do there; undefined if there is none. */
  bucket(name: string, accessKey: string | undefined): { bucket: Bucket; rights: readonly Right[] } | undefined;
  /** Called around each request of a process to a bucket, so that changes can be attributed to it. */
  asProcess<T>(process: SimulatedProcess, work: () => T): T;
  /**
   * Gives the server's end of a new connection to what listens at a host.
   * @param ca the certificate that the client trusts; undefined without TLS
   * @returns the code of the error if that fails
   */
  accept(socket: MemorySocket, host: string, ca: string | undefined): string | undefined;
  /** The response of the API server. */
  kubernetes(process: SimulatedProcess, request: HttpRequest): HttpResponse;
  /** Runs `kubectl`. */
  kubectl(args: readonly string[], ended: (result: ChildResult) => void): void;
  /** Receives a notification. */
  notify(process: SimulatedProcess, url: URL): void;
  /** Opens a snapshot with the options of a static seal; undefined if it stays sealed. */
  openSandbox(
    process: SimulatedProcess,
    snapshot: Buffer,
    seal: Readonly<Record<string, string>>,
  ): OpenedSandbox | undefined;
}

/** What one instance of a program runs as, and on. */
export interface Host {
  readonly process: SimulatedProcess;
  readonly outside: Outside;
}
