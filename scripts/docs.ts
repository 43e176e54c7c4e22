/**
 * Generates the reference pages and the chart's CRDs, README and annotations, and writes the default OpenBao version
 * into the chart's values and the upgrade guide: `node scripts/docs.ts`. With `--check` it writes nothing, and fails if
 * a file is out of date.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { format, resolveConfig } from 'prettier';
import packageJson from '../package.json' with { type: 'json' };
import { DEFAULT_OPENBAO_VERSION } from '../src/api/cluster/spec.ts';
import { KINDS } from '../src/api/kinds.ts';
import { type Setting, SETTINGS } from '../src/api/settings.ts';
import { kindReference } from './docs/api.ts';
import { conditionsPage } from './docs/conditions.ts';
import { crdTemplate } from './docs/crds.ts';
import { dashboard } from './docs/dashboard.ts';
import { exitCodesPage } from './docs/exit-codes.ts';
import { metricsPage } from './docs/metrics.ts';
import { readValues, valueRows, valuesSchema } from './docs/values.ts';
import { describeChart, IMAGES_NEEDED } from './release/chart.ts';
import { installCommand } from './release/helm.ts';

const MADE = '<!-- Made by scripts/docs.ts from the code: change it there. -->';
const cell = (text: string): string => text.replaceAll('|', '\\|');

function settings(): string {
  const rows = Object.values<Setting<unknown>>(SETTINGS).map((setting) =>
    [
      '',
      `\`--${setting.flag}\``,
      `\`${setting.env}\``,
      setting.field === undefined ? '' : `\`${setting.field}\``,
      cell(setting.description),
      cell(setting.default ?? ''),
      '',
    ].join(' | '),
  );
  return [
    '# Settings of backup-executor',
    MADE,
    'A flag takes precedence over its variable, ' +
      'and the variable over the [configuration file](../servers/set-up.md#back-up), whose keys are the ' +
      'flags without their dashes. `backup-executor COMMAND --help` shows the flags of one command, ' +
      'and names the topics of `help` with the others.',
    '| flag | variable | field of an OpenBaoCluster | description | default |\n| --- | --- | --- | --- | --- |\n' +
      rows.map((row) => row.trim()).join('\n'),
  ].join('\n\n');
}

/** The chart's values, with the default version of OpenBao. */
const VALUES_FILE = (await readFile('chart/values.yaml', 'utf8')).replace(
  /(?<=^ {2}defaultVersion: ).*$/m,
  DEFAULT_OPENBAO_VERSION,
);
const VALUES = readValues(VALUES_FILE);

const VALUES_TABLE = [
  '<!-- Made by scripts/docs.ts from chart/values.yaml: change it there. -->',
  'Helm refuses a value that is not listed here, except below `global`.',
  ['| value | description | default |', '| --- | --- | --- |', ...valueRows(VALUES)].join('\n'),
].join('\n\n');

/** What `helm show readme` and Artifact Hub show. It has no relative links: they would lead out of the package. */
function chartReadme(): string {
  return [
    '# openbao-operator',
    MADE,
    'Runs [OpenBao](https://openbao.org) on Kubernetes, with automatic unsealing, upgrades, and backups to S3, ' +
      'Google Cloud Storage or ' +
      'Azure. Every backup is verified before it is stored, and restores can be rehearsed on a schedule.',
    '## Install',
    '`CHART` is the `oci://` address, the package or the folder of this chart. ' +
      'With the folder, use the command that `make push` prints, which names your images.',
    `\`\`\`sh\n${installCommand()}\nhelm test openbao-operator --namespace openbao-system --logs\n\`\`\``,
    'Helm prints an OpenBaoCluster to paste, and the next command. ' +
      '`kubectl explain openbaocluster.spec` lists its fields. The manual is ' +
      'the folder `docs/` of the repository.',
    '## Upgrade and uninstall',
    '`helm upgrade` also upgrades the CRDs. ' +
      '`helm uninstall` keeps them, and so every cluster, unless `crds.keep` is false.',
    '## Values',
    VALUES_TABLE,
  ].join('\n\n');
}

function api(): string {
  return [
    '# Kinds',
    MADE,
    'All are of `openbao.org/v1alpha1`. `kubectl explain openbaocluster.spec` shows the same. ' +
      'A Secret is always in the namespace of ' +
      'the resource that refers to it. The lists below the tables are the rules that the API server enforces.',
    ...KINDS.flatMap(kindReference),
  ].join('\n\n');
}

/** The guide of upgrades, whose examples go to the default version: a later patch may not exist. */
const UPGRADES = (await readFile('docs/run/upgrades.md', 'utf8')).replaceAll(
  /(?<="version":"|^ *version: |openbao\/openbao:)\d+\.\d+\.\d+/gm,
  DEFAULT_OPENBAO_VERSION,
);

/** Generated files that are formatted with Prettier. */
const FORMATTED = {
  'docs/reference/api.md': api(),
  'docs/reference/conditions.md': conditionsPage(MADE),
  'docs/reference/exit-codes.md': exitCodesPage(MADE),
  'docs/reference/metrics.md': metricsPage(MADE),
  'docs/reference/settings.md': settings(),
  'docs/reference/values.md': `# Values of the chart\n\n${VALUES_TABLE}`,
  'chart/Chart.yaml': describeChart(await readFile('chart/Chart.yaml', 'utf8'), packageJson.version),
  'chart/README.md': chartReadme(),
  'chart/files/dashboard.json': JSON.stringify(dashboard()),
  'chart/values.schema.json': JSON.stringify(valuesSchema(VALUES)),
};

/** All files, each with its text. */
async function files(): Promise<[path: string, text: string][]> {
  const formatted = Object.entries(FORMATTED).map(async ([path, text]): Promise<[string, string]> => [
    path,
    await format(text, { ...(await resolveConfig(path)), filepath: path }),
  ]);
  return [
    ...(await Promise.all(formatted)),
    ['chart/values.yaml', VALUES_FILE],
    ['docs/run/upgrades.md', UPGRADES],
    ['docs/reference/images.txt', `${Object.values(IMAGES_NEEDED).join('\n')}\n`],
    ...KINDS.map((kind): [string, string] => [`chart/templates/crds/${kind.plural}.yaml`, crdTemplate(kind)]),
  ];
}

const check = process.argv.includes('--check');
for (const [path, text] of await files()) {
  if ((await readFile(path, 'utf8').catch(() => '')) === text) continue;
  if (!check) await writeFile(path, text);
  else {
    process.stderr.write(`${path} is out of date: run "make docs"\n`);
    process.exitCode = 1;
  }
}
