import { stringify } from 'yaml';
import { RETIRED_PREFIX } from '../../api/cluster/unseal-rotation.ts';
import { breakCommand, WIDTH, wrap } from '../../base/layout.ts';
import { shellWord } from '../../base/shell.ts';
import type { Card, CardSeal } from '../state/card.ts';

/** One step of a restore without Kubernetes. */
export interface CardStep {
  readonly title: string;
  readonly commands: readonly string[];
}

const ADDRESS = 'http://127.0.0.1:8200';

/** The way back into a new Kubernetes cluster; undefined for external servers. */
export function kubernetesStepOf({ namespace, cluster, copy, seal, isExternal }: Card): CardStep | undefined {
  if (isExternal === true) return undefined;
  const source = copy === undefined ? '{}' : `{ copy: ${copy} }`;
  const load = `kubectl openbao seal-key load … --namespace=${namespace} --for=${cluster}`;
  return {
    title:
      `Apply namespace, credentials and manifest with spec.initFrom: { source: ${source} }. For an earlier backup, ` +
      'add before: TIME to source, confirm as status shows, and remove it later. Then log in, and back up.',
    commands: [
      'helm install openbao-operator ./chart -n openbao-system --create-namespace -f …',
      ...linesOf(`kubectl apply --namespace=${namespace} --filename=…`),
      ...(seal.type === 'static' ? linesOf(load) : []),
    ],
  };
}

/**
 * Whether an image of the executor has the name that a clone builds. Without its `localhost`, Docker would look for it
 * in an account on Docker Hub that is not ours, and run what it finds beside the seal key.
 */
export function isLocalBuild(executorImage: string): boolean {
  return /^(((index\.)?docker\.io|localhost)\/)?openbao\//.test(executorImage);
}

/** The steps from an empty folder to a server with the data of a backup. */
export function stepsOf(card: Card): CardStep[] {
  const { settings, seal, images, credentials } = card;
  const pull = isLocalBuild(images.executor) ? '--pull=never ' : '';
  const executor = `run --rm ${pull}--network container:bao ${shellWord(images.executor)}`;
  const isShamir = seal.type === 'shamir';
  const folder = credentials.keys.length > 0 && { 'credentials-dir': 'credentials' };
  return [
    {
      title:
        (credentials.secret === undefined
          ? 'Bucket credentials of a user who may read it'
          : `Bucket credentials from the Secret ${credentials.secret}`) +
        (seal.type === 'static' ? ', then the seal key file' : ''),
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
      title: 'Restore the last backup from before the loss: give its ID, or latest',
      commands: [
        ...linesOf(`executor() { ${executor} "$@" --config backups.yaml; }`),
        'executor list',
        `executor restore …${isShamir ? ' --force --wait 1h' : ''}`,
      ],
    },
    ...(isShamir ? [UNSEAL] : []),
    {
      title: 'Log in as a user from before, and read a secret that you know',
      commands: ['docker exec -it bao bao login -method=userpass username=…', 'docker exec bao bao kv get …'],
    },
  ];
}

const UNSEAL: CardStep = {
  title: 'When it prints "is sealed": in another terminal, once per unseal key',
  commands: ['docker exec -it bao bao operator unseal'],
};

const linesOf = (command: string): string[] => breakCommand(command, '').split('\n');

/** Credentials that are files of their own, and not a line to type. */
const FILES: ReadonlySet<string> = new Set(['credentials.json', 'caCert']);

function keysFor({ credentials: { keys }, seal }: Card): string[] {
  return [
    `umask 077; mkdir data${keys.length > 0 ? ' credentials' : ''}`,
    ...keys.map((key) => (FILES.has(key) ? `cp … credentials/${key}` : `printf %s '…' > credentials/${key}`)),
    ...(seal.type === 'static' ? staticKeysFor(seal) : []),
    ...(hasVariables(seal) ? [`cp … seal.env`] : []),
  ];
}

/**
 * Takes the keys from the key file. One that was saved after a rotation has them under the names of retired keys, which
 * sort last.
 */
function staticKeysFor({ keyId, previousKeyId }: CardSeal): string[] {
  const extract = (entry: string, id: string, file: string): string[] => {
    const names = /^[0-9a-f]{8}$/.test(id) ? `(${entry}|${RETIRED_PREFIX}${id})` : entry;
    const find = `awk '/ ${names}:/{k=$2} END{print k}' … |`;
    const decode = `base64 -d > ${file}`;
    return find.length + decode.length < WIDTH ? [`${find} ${decode}`] : [find, `  ${decode}`];
  };
  return [
    ...extract('key', keyId ?? '', 'seal.key'),
    ...(previousKeyId === undefined ? [] : extract('previous', previousKeyId, 'previous.key')),
    'sha256sum seal.key',
  ];
}

/** Whether OpenBao reaches its seal with variables from a Secret. */
function hasVariables({ type, secret }: CardSeal): boolean {
  return type !== 'static' && secret !== undefined;
}

/**
 * The commands that start and initialize an empty server in Docker.
 * @param shares what `bao operator init` makes: keys for Shamir, and recovery keys for all other seals
 */
function startOf({ seal, images }: Card, shares: 'key' | 'recovery'): string[] {
  const variables = hasVariables(seal) ? '--env-file seal.env ' : '';
  return [
    `export BAO_ADDR=${ADDRESS}`,
    'run() { docker run -u 0 -v "$PWD:/w" -w /w -e BAO_ADDR -e BAO_TOKEN "$@"; }',
    ...linesOf(
      `run -d --name bao -p 127.0.0.1:8200:8200 ${variables}--entrypoint bao ${shellWord(images.openbao)} ` +
        'server -config server.json',
    ),
    // It does not respond at once, and never if it has exited.
    ...linesOf(
      `until docker exec bao bao operator init -${shares}-shares=1 -${shares}-threshold=1 > new.txt; do sleep 1; ` +
        'docker top bao > /dev/null || break; done',
    ),
    ...(shares === 'key' ? ["docker exec bao bao operator unseal $(sed -n 's/^Unseal Key 1: //p' new.txt)"] : []),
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
    `  "api_addr": "${ADDRESS}", "cluster_addr": "http://127.0.0.1:8201" }`,
  ];
}

/** Wraps a field of a JSON object, unless a string in it has a space. */
function jsonLines(name: string, value: unknown): string[] {
  const plain = JSON.stringify(value);
  if (/\s/.test(plain)) return [`${name}${plain},`];
  const [first = '', ...others] = wrap(`${JSON.stringify(value, undefined, 1)},`, 4).split('\n');
  return [name + first.trimStart(), ...others];
}
