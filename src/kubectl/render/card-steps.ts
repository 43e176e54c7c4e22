import { stringify } from 'yaml';
import { shellWord } from '../../base/shell.ts';
import type { Card, CardSeal } from '../state/card.ts';
import { breakCommand, wrap } from './text.ts';

/** One step of a restore without Kubernetes. */
export interface Step {
  readonly title: string;
  readonly commands: readonly string[];
}

const ADDRESS = 'http://127.0.0.1:8200';

/** The steps from an empty folder to a server with the data of the latest backup. */
export function stepsOf(card: Card): Step[] {
  const { settings, seal, images, credentials } = card;
  const executor = `run --rm --network container:bao ${shellWord(images.executor)}`;
  const isShamir = seal.type === 'shamir';
  const folder = credentials.keys.length > 0 && { 'credentials-dir': 'credentials' };
  return [
    {
      title:
        credentials.secret === undefined
          ? 'Keys: those of a user who may read the bucket'
          : `Keys: for the bucket those of the Secret ${credentials.secret}`,
      commands: keysFor(card),
    },
    {
      title: 'Settings',
      commands: [
        "cat > backups.yaml <<'END'",
        ...stringify({ ...settings, ...folder }, { lineWidth: 0 })
          .trimEnd()
          .split('\n'),
        'END',
        "cat > server.json <<'END'",
        ...serverJson(seal),
        'END',
      ],
    },
    {
      title: 'A new server, and its first token. If it exits, see: docker logs bao',
      commands: startOf(card, isShamir ? 'key' : 'recovery'),
    },
    {
      title: 'Restore. If the latest is from after the loss, add --before TIME',
      commands: [
        ...linesOf(`executor() { ${executor} "$@" --config backups.yaml; }`),
        `executor list && executor restore${isShamir ? ' --force --wait 1h' : ''}`,
      ],
    },
    ...(isShamir ? [UNSEAL] : []),
    {
      title: 'Log in as a user from before, and read a secret that you know',
      commands: ['docker exec -it bao bao login -method=userpass username=…', 'docker exec bao bao kv get …'],
    },
  ];
}

const UNSEAL: Step = {
  title: 'When it prints "is sealed": in another terminal, once for each key needed',
  commands: ['docker exec -it bao bao operator unseal'],
};

const linesOf = (command: string): string[] => breakCommand(command, '').split('\n');

/** Credentials that are files of their own, and not a line to type. */
const FILES: ReadonlySet<string> = new Set(['credentials.json', 'caCert']);

function keysFor({ credentials: { keys }, seal }: Card): string[] {
  return [
    `mkdir data${keys.length > 0 ? ' credentials' : ''}`,
    ...keys.map((key) => (FILES.has(key) ? `cp … credentials/${key}` : `printf %s '…' > credentials/${key}`)),
    ...(seal.type === 'static' ? ["echo '…' | base64 -d > seal.key; sha256sum seal.key"] : []),
    ...(seal.type === 'static' && seal.previousKeyId !== undefined
      ? ["echo '…' | base64 -d > previous.key"]
      : []),
    ...(hasVariables(seal) ? [`cp … seal.env`] : []),
  ];
}

/** Whether OpenBao reaches its seal with variables from a Secret. */
function hasVariables({ type, secret }: CardSeal): boolean {
  return type !== 'static' && secret !== undefined;
}

/** @param shares what `bao operator init` makes: keys for Shamir, and recovery keys for all other seals */
function startOf({ seal, images }: Card, shares: 'key' | 'recovery'): string[] {
  const variables = hasVariables(seal) ? '--env-file seal.env ' : '';
  return [
    `export BAO_ADDR=${ADDRESS}`,
    'run() { docker run -u 0 -v "$PWD:/w" -w /w -e BAO_ADDR -e BAO_TOKEN "$@"; }',
    ...linesOf(
      `run -d --name bao -p 127.0.0.1:8200:8200 ${variables}--entrypoint bao ${shellWord(images.openbao)} server -config server.json`,
    ),
    // It does not respond at once, and never if it has exited.
    ...linesOf(
      `until docker exec bao bao operator init -${shares}-shares=1 -${shares}-threshold=1 > new.txt; do sleep 1; docker top bao > /dev/null || break; done`,
    ),
    ...(shares === 'key'
      ? ["docker exec bao bao operator unseal $(sed -n 's/^Unseal Key 1: //p' new.txt)"]
      : []),
    "export BAO_TOKEN=$(sed -n 's/^Initial Root Token: //p' new.txt)",
  ];
}

/** The configuration of a server that can open the backup. */
function serverJson({ type, configuration }: CardSeal): string[] {
  const missing = type === undefined ? ['  "seal": PUT THE STANZA "seal" OF YOUR SERVERS HERE,'] : [];
  return [
    '{ "storage": [{ "raft": { "path": "data" } }],',
    '  "listener": [{ "tcp": { "address": "0.0.0.0:8200", "tls_disable": true,',
    '    "http_read_timeout": "60m" } }],',
    ...Object.entries(configuration).flatMap(([name, value]) => jsonLines(`  "${name}": `, value)),
    ...missing,
    `  "api_addr": "${ADDRESS}",`,
    '  "cluster_addr": "http://127.0.0.1:8201" }',
  ];
}

/** Wraps a field of a JSON object, unless a string in it has a space. */
function jsonLines(name: string, value: unknown): string[] {
  const plain = JSON.stringify(value);
  if (/\s/.test(plain)) return [`${name}${plain},`];
  const [first = '', ...others] = wrap(`${JSON.stringify(value, undefined, 1)},`, 4).split('\n');
  return [name + first.trimStart(), ...others];
}
