import { appendFile, mkdir } from 'node:fs/promises';
import { expect } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { PersistentVolumeClaim } from '../../../src/kube/kinds.ts';
import { type Stored } from '../../../src/kube/object.ts';
import { until } from '../../servers/until.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { writeManifests } from '../harness/git.ts';
import { chooseEmptyStart, untilCondition } from '../harness/managed.ts';
import type { TestNamespace } from '../harness/namespace.ts';
import type { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, type Terminal } from '../harness/terminal.ts';
import { loseNamespace, setReclaimPolicy } from './disks.ts';
import { runSection } from './drill.ts';

/** The commands below "What needs attention" in the output of `status`. */
export function commandsIn(output: string): string[] {
  return output.replace(/^.*What needs attention/s, '').match(/^ {5}(manifest=|kubectl )(.*\\\n)*.*$/gm) ?? [];
}

/** The cluster `bao` with one member, which is upgraded blue/green and then loses its namespace. */
export class BlueGreenCluster {
  readonly #space: () => TestNamespace;
  readonly #s3: () => StoreInCluster;
  readonly #terminal: () => Terminal;
  readonly #upgrade: object;
  #target: object | undefined;

  /** @param upgrade more fields of `spec.upgrade` */
  constructor(space: () => TestNamespace, s3: () => StoreInCluster, terminal: () => Terminal, upgrade: object = {}) {
    this.#upgrade = upgrade;
    this.#space = space;
    this.#s3 = s3;
    this.#terminal = terminal;
  }

  /** Writes the manifest, with more fields of the spec and of its `backup`. */
  async manifest(more: object = {}, ofBackup: object = {}): Promise<void> {
    this.#target ??= (await this.#s3().backupFrom(this.#space())).target;
    const upgrade = { ...this.#upgrade, strategy: 'BlueGreen', blueGreen: { verification: { minSyncDuration: '1s' } } };
    const backup = { target: this.#target, ...ofBackup };
    const spec = { replicas: 1, version: VERSIONS.nextOpenbao, resources: CPU_SHARE, backup, upgrade, ...more };
    await writeManifests(this.#terminal(), spec as never, this.#s3());
  }

  /** Applies the manifest, and waits until the cluster is ready. */
  async apply(): Promise<void> {
    expect(await this.#terminal().type('kubectl apply --filename=manifests/')).toEqual(succeeds());
    await this.untilReady();
  }

  /** Applies a manifest with the next version, and waits until the old member is gone. */
  async upgrade(): Promise<void> {
    await this.apply();
    const names = async () => String((await this.#claims()).map(({ metadata }) => metadata.name));
    await until('only the new member is left', async () => (await names()) === 'data-bao-green-0', 420_000);
    await untilCondition(this.#space(), 'bao', { type: 'Upgraded', status: 'True' });
    await this.untilReady();
  }

  /** Waits for the condition `Ready`. */
  async untilReady(): Promise<void> {
    await untilCondition(this.#space(), 'bao', { type: 'Ready', status: 'True' });
  }

  /** Types commands in the shell of an emergency login. */
  asAdmin(commands: string): ReturnType<Terminal['inLogin']> {
    return this.#terminal().inLogin('--emergency', commands);
  }

  /** The PersistentVolumes of all claims. */
  async volumes(): Promise<string[]> {
    return (await this.#claims()).map(({ spec }) => spec?.volumeName ?? '');
  }

  /** Retains the disk of the only member, and returns its name. */
  async retainDisk(): Promise<string> {
    const [volume = ''] = await this.volumes();
    await setReclaimPolicy(this.#space(), 'Retain', [volume]);
    return volume;
  }

  /**
   * Loses the namespace, and follows the manual with these disks.
   * @returns when it began to follow the manual, in milliseconds of `performance.now()`
   */
  async comeBackWith(...disks: readonly string[]): Promise<number> {
    await loseNamespace(this.#space());
    const started = performance.now();
    const env = { volumes: disks.join(' ') };
    await runSection(this.#terminal(), 'The namespace is lost, and its disks are kept', { env });
    return started;
  }

  /** Like {@link comeBackWith}, but an empty start is chosen before the operator sees the disks. */
  async comeBackEmpty(disk: string, ofBackup: object = {}): Promise<number> {
    await this.manifest({ paused: true }, ofBackup);
    const started = await this.comeBackWith(disk);
    await chooseEmptyStart(this.#space(), 'bao');
    await this.manifest({}, ofBackup);
    expect(await this.#terminal().type('kubectl apply --filename=manifests/')).toEqual(succeeds());
    return started;
  }

  /**
   * What `status` prints. With a scene, it is recorded with the seconds since `started`.
   * @param started in milliseconds of `performance.now()`
   */
  async status(scene?: string, started = 0): Promise<string> {
    const seconds = Math.ceil((performance.now() - started) / 1_000);
    const { output } = await this.#terminal().type('kubectl openbao status');
    if (scene !== undefined) await this.record(`${scene}, after ${seconds} s`, output);
    return output;
  }

  /** Keeps what a command has printed in the test results. */
  async record(heading: string, output: string): Promise<void> {
    await mkdir('test-results', { recursive: true });
    await appendFile('test-results/retired-disks.txt', `# ${heading}\n${output}\n`);
  }

  #claims(): Promise<Stored<PersistentVolumeClaim>[]> {
    return this.#space().client.list(PersistentVolumeClaim, { namespace: this.#space().name });
  }
}
