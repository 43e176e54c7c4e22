import { type StartedTestContainer, Wait } from 'testcontainers';
import { IMAGES } from '../../emulators/images.ts';
import { container } from './container.ts';

const PORT = 5432;
/** The password of the user `postgres`, who may do everything. */
const PASSWORD = 'test-root';

/** A real PostgreSQL. */
export class PostgresServer implements AsyncDisposable {
  /**
   * For other containers: a URL of its database, where `who` is a user and password such as
   * `{{username}}:{{password}}`.
   */
  readonly url: (who: string) => string;
  /** The administrator. */
  readonly admin = { username: 'postgres', password: PASSWORD };
  readonly #container: StartedTestContainer;

  private constructor(started: StartedTestContainer) {
    this.#container = started;
    const address = started.getIpAddress('bridge');
    this.url = (who) => `postgresql://${who}@${address}:${PORT}/postgres?sslmode=disable`;
  }

  static async start(): Promise<PostgresServer> {
    const script = [
      `initdb --username=postgres --pwfile=<(echo ${PASSWORD}) --auth=scram-sha-256 /tmp/data`,
      'echo host all all all scram-sha-256 >> /tmp/data/pg_hba.conf',
      // A test needs no data after a crash.
      "exec postgres -D /tmp/data -c listen_addresses='*' -c unix_socket_directories=/tmp -c fsync=off",
    ];
    const started = await container(IMAGES.postgres, PORT, { path: '/', tls: false })
      .withEntrypoint(['bash', '-ec', script.join('\n')])
      .withUser('postgres')
      .withWaitStrategy(Wait.forLogMessage('ready to accept connections'))
      .start();
    return new PostgresServer(started);
  }

  /** What a user gets for a statement; an error with the server's words if it is refused. */
  async query(sql: string, { username, password } = this.admin): Promise<string> {
    const url = `postgresql://${username}:${encodeURIComponent(password)}@127.0.0.1:${PORT}/postgres`;
    const { exitCode, output } = await this.#container.exec(['psql', url, '--tuples-only', '--command', sql]);
    if (exitCode !== 0) throw new Error(`${sql}: ${output}`);
    return output.trim();
  }

  /** Whether a user may log in. */
  async lets(user: { readonly username: string; readonly password: string }): Promise<boolean> {
    return this.query('SELECT 1', user).then(
      () => true,
      () => false,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#container.stop({ timeout: 0 });
  }
}
