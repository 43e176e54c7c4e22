import { stringify } from 'yaml';
import { shellWord } from '../../base/shell.ts';
import { formatDuration } from '../../base/units.ts';
import type { RehearsalStatus } from '../../model/backup/rehearsals.ts';
import type { Card, CardSeal } from '../state/card.ts';
import { breakCommand, WIDTH, wrap } from './text.ts';

/** Columns before what is said about each part. */
const LABEL = 12;

/** The card as one page of text, with commands that can be copied. */
export function describeCard(card: Card, now: Date): string {
  const { cluster, namespace, clusterId, target, backup, images, rehearsal } = card;
  const part = (label: string, ...lines: readonly (string | undefined)[]): string[] =>
    lines
      .filter((line) => line !== undefined)
      .map((line, at) =>
        line.startsWith('kubectl ')
          ? breakCommand(line, ' '.repeat(LABEL))
          : wrap(line, LABEL, at === 0 ? label : ''),
      );
  return [
    `RECOVERY CARD of the OpenBao cluster ${cluster}`.padEnd(WIDTH - 10) + now.toISOString().slice(0, 10),
    '',
    ...part('Cluster', `${cluster} in the namespace ${namespace}`, clusterId && `ID ${clusterId}`),
    ...part('Bucket', target, isInside(card) ? INSIDE : undefined),
    ...part(
      'Backup',
      backup.key,
      `${minuteOf(backup.time)}, ${backup.bytes.toLocaleString('en')} bytes, SHA-256`,
      backup.sha256,
    ),
    ...part('Seal', ...sealIn(card), previousKeyIn(card.seal)),
    ...part('Images', images.openbao, images.executor),
    ...part('Rehearsal', rehearsalIn(rehearsal)),
    '',
    'WHEN KUBERNETES IS GONE: keep the manifest for a new one (manual: Restore).',
    'Until then, on a machine with Docker, in an empty folder. Replace each … first.',
    // From the first column on: an indented END would not end what is in between.
    ...stepsOf(card).flatMap(({ title, commands }, at) => ['', `# ${at + 1}. ${title}`, ...commands]),
  ].join('\n');
}

/** Whether the store seems to run in the Kubernetes cluster whose loss the card is for. */
function isInside({ settings: { endpoint = '' } }: Card): boolean {
  const { hostname = '' } = URL.parse(endpoint) ?? {};
  return /\.svc$|\.svc\.|\.cluster\.local$/.test(hostname) || (hostname !== '' && !/[.:]/.test(hostname));
}

const INSIDE =
  'WARNING: this store seems to run in the same Kubernetes cluster, and would be gone with it. Copy the backups elsewhere.';

function minuteOf(time: string): string {
  return `${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC`;
}

function sealIn({ seal, namespace }: Card): (string | undefined)[] {
  const { type, keyId, sha256, secret } = seal;
  if (type === 'shamir') return ['Shamir. Keep enough unseal keys elsewhere: a restore needs them.'];
  const id = keyId === undefined ? '' : `, key ID ${keyId}`;
  if (type === undefined) {
    return [
      `run by others${id}. Keep a copy of the stanza "seal" of their configuration, and access to its key.`,
    ];
  }
  if (type !== 'static') {
    return [
      `${type}${id}. Without this key no backup can be decrypted: protect it from deletion.`,
      secret && `Keep the Secret ${secret} elsewhere as a file seal.env, with NAME=VALUE for each key.`,
    ];
  }
  if (seal.keyMissing === true) {
    return [
      `static${id}. WARNING: the Secret ${secret ?? ''} does not have this key, and nothing else opens the backup. Find it, and keep a copy elsewhere.`,
    ];
  }
  return [
    `static${id}. The key is not on this card: keep a copy elsewhere, which this prints:`,
    `kubectl get secret ${secret ?? ''} --namespace=${namespace} --output=jsonpath='{.data.key}'`,
    sha256 && 'SHA-256 of the key:',
    sha256,
  ];
}

function previousKeyIn({ previousKeyId }: CardSeal): string | undefined {
  return previousKeyId && `Keep the earlier key ${previousKeyId} too: a restore needs both.`;
}

const LEVELS = ['', 'the backup is complete', 'a server took it', 'it was opened', 'a known secret was read'];

function rehearsalIn({ time = '', level = 0, recoverySeconds }: Partial<RehearsalStatus> = {}): string {
  if (time === '') return 'never: this restore was not tried yet';
  const took =
    recoverySeconds === undefined ? '' : `, recovery time ${formatDuration(recoverySeconds * 1_000)}`;
  return `${minuteOf(time)}: ${LEVELS[level] ?? ''}${took}`;
}

/** Commands for the day when Kubernetes is gone. */
export interface Step {
  readonly title: string;
  readonly commands: readonly string[];
}

const ADDRESS = 'http://127.0.0.1:8200';

/** The way from an empty folder to a server with the data of the latest backup. */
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
  title: 'When it says "is sealed": in another terminal, once for each key needed',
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

/** A field of a JSON object in lines that fit, as far as no text in it has a space. */
function jsonLines(name: string, value: unknown): string[] {
  const plain = JSON.stringify(value);
  if (/\s/.test(plain)) return [`${name}${plain},`];
  const [first = '', ...others] = wrap(`${JSON.stringify(value, undefined, 1)},`, 4).split('\n');
  return [name + first.trimStart(), ...others];
}
