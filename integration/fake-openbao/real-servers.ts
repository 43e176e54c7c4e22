import { GenericContainer, type StartedTestContainer, Wait } from 'testcontainers';
import { IMAGES } from '../../emulators/images.ts';
import { ownerLabel } from '../../scripts/orphans.ts';
import type { Request, Response } from '../../simulation/openbao/messages.ts';
import { parseJson } from '../../src/base/json.ts';
import { sleep } from '../../src/base/time.ts';
import { initializeStanza } from '../../src/controller/manifests/configuration.ts';
import { publishedAddress } from '../servers/container.ts';
import { send } from '../servers/http.ts';
import { API_PORT } from '../servers/openbao-config.ts';
import {
  type DiskChange,
  firstRequests,
  keyOf,
  MEMBERS,
  type Name,
  NAMES,
  type Servers,
  type Start,
} from './servers.ts';

const hostAddressOf = (name: Name): string => `127.0.0.${10 + NAMES.indexOf(name)}`;
/** The port of a second listener, for the test. OpenBao takes the next one too. */
const publishedPortOf = (name: Name): number => 9000 + 2 * NAMES.indexOf(name);

const DISK_COMMANDS: Readonly<Record<DiskChange, string>> = {
  lose: 'rm -rf data',
  copy: 'rm -rf old && cp -r data old',
  'put back': 'rm -rf data && cp -r old data',
};

/**
 * Real servers as processes of one container, each with a loopback address of its own. Unlike the nodes of
 * `OpenBaoServer`, they keep address and disk while they are stopped, and start again with other keys.
 */
export class RealServers implements Servers {
  readonly #container: StartedTestContainer;

  private constructor(container: StartedTestContainer) {
    this.#container = container;
  }

  /** Starts the container, in which no server runs yet. */
  static async create(): Promise<RealServers> {
    const container = new GenericContainer(IMAGES.openbao)
      .withLabels(ownerLabel)
      .withUser('0')
      .withEntrypoint(['sh', '-c', 'mkdir -p /tmp && echo ready && exec sleep 86400'])
      .withExposedPorts(...NAMES.map(publishedPortOf))
      .withExtraHosts(NAMES.map((host) => ({ host, ipAddress: hostAddressOf(host) })))
      .withWaitStrategy(Wait.forLogMessage('ready'));
    return new RealServers(await container.start());
  }

  async start(name: Name, start: Start): Promise<void> {
    const serve = 'bao server -config=config.json & echo $! >pid; wait; rm pid';
    const script = `mkdir -p data && printf %s "$1" >config.json && { (${serve}) >>log 2>&1 & }`;
    await this.#run(name, script, JSON.stringify(configurationOf(name, start)));
  }

  async stop(name: Name, isOrderly: boolean): Promise<void> {
    await this.#run(name, `kill -${isOrderly ? 'TERM' : 'KILL'} $(cat pid) && while [ -e pid ]; do sleep 0.1; done`);
  }

  async changeDisk(name: Name, change: DiskChange): Promise<void> {
    await this.#run(name, DISK_COMMANDS[change]);
  }

  async send(name: Name, { method, path, token, body, upload }: Request): Promise<Response> {
    const url = `${publishedAddress(this.#container, publishedPortOf(name), false)}/v1/${path}`;
    const headers = token === undefined ? {} : { 'x-vault-token': token };
    const response = await send(url, { method, headers, body: upload ?? body, keepAlive: true }).catch(() => undefined);
    if (response === undefined) return { status: 0 };
    const isArchive = response.headers['content-type'] === 'application/gzip';
    return { status: response.status, body: isArchive ? response.body : parseJson(response.body.toString()) };
  }

  pass(milliseconds: number): Promise<void> {
    return sleep(milliseconds);
  }

  /** The last lines in the log of each server. */
  logs(lines = 15): Promise<string> {
    return this.#run(MEMBERS[0], `tail -n ${lines} ../*/log`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#container.stop({ timeout: 0 });
  }

  /** Runs a script in the folder of a server. */
  async #run(name: Name, script: string, argument = ''): Promise<string> {
    const inFolder = `mkdir -p /test/${name} && cd /test/${name} && ${script}`;
    const { exitCode, output } = await this.#container.exec(['sh', '-c', inFolder, 'sh', argument]);
    if (exitCode !== 0) throw new Error(`${name}: ${script} failed: ${output}`);
    return output;
  }
}

function configurationOf(name: Name, { keys: [current, previous], initializes }: Start): object {
  const joins = MEMBERS.map((member) => ({ leader_api_addr: `http://${member}:${API_PORT}` }));
  const addresses = [`${hostAddressOf(name)}:${API_PORT}`, `0.0.0.0:${publishedPortOf(name)}`];
  return {
    storage: {
      raft: {
        path: `/test/${name}/data`,
        node_id: name,
        performance_multiplier: 1,
        autopilot_reconcile_interval: '1s',
        autopilot_update_interval: '1s',
        ...(!initializes && { retry_join: joins }),
      },
    },
    listener: addresses.map((address) => ({ tcp: { address, tls_disable: true } })),
    api_addr: `http://${name}:${API_PORT}`,
    cluster_addr: `https://${name}:8201`,
    seal: {
      static: {
        current_key_id: current,
        current_key: keyOf(current),
        ...(previous !== undefined && { previous_key_id: previous, previous_key: keyOf(previous) }),
      },
    },
    ...(initializes && initializeStanza({ tests: firstRequests() })),
  };
}
