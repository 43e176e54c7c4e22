/**
 * The README's first command, `make demo`: on a real Kubernetes a cluster is installed, backed up, lost with its
 * volumes, and restored from the bucket. It shows the commands that a user would type.
 */
import { formatDuration } from '../src/base/units.ts';
import { type Chapter, LOSS_AND_RESTORE, play, SECRET, type Shell, shellIn } from './demo/story.ts';
import { ensureSampleCluster, versionOption } from './kind.ts';
import { step } from './progress.ts';
import { checkRequirements } from './requirements.ts';
import { script } from './script.ts';

/** The demo's own namespace, so that it never touches what a user has made in the test cluster. */
const NAMESPACE = 'openbao-demo';
const MARK = 'openbao-operator.made-by=demo';

const INSTALL: Chapter = [
  'Install the operator',
  'helm upgrade --install openbao-operator ./chart --namespace openbao-system ' +
    `--create-namespace --wait${versionOption()}`,
];

/** Removes what an earlier run has left, finished or not, and creates the namespace. */
async function startOver(shell: Shell): Promise<void> {
  // A killed Helm leaves a record that blocks every later one.
  const pending = 'owner=helm,name=openbao-operator,status in (pending-install,pending-upgrade)';
  await shell(`kubectl delete secret --namespace=openbao-system --selector='${pending}'`);
  // An interrupted run may have left a seal key that was not saved.
  await shell(`kubectl openbao seal-key save --file="$SAFE_PLACE/earlier.yaml" || true`);
  await shell(`kubectl delete namespace --selector=${MARK} --timeout=5m`);
  await shell(
    `kubectl create namespace ${NAMESPACE} --dry-run=client --output=yaml |
      kubectl label --local --filename=- --output=yaml ${MARK} | kubectl create --filename=-`,
  );
}

await script(async () => {
  await checkRequirements('demo');
  const cluster = await ensureSampleCluster();
  await using shell = await shellIn(cluster, NAMESPACE);
  await step(`Create the namespace ${NAMESPACE}`, () => startOver(shell));
  const began = performance.now();
  const secret = await play([INSTALL, ...LOSS_AND_RESTORE], shell).catch((cause: unknown) => {
    throw new Error(
      `The demo failed. \`make kind-status\` shows the pods of ${NAMESPACE}; \`make demo\` starts over.`,
      { cause },
    );
  });
  if (secret !== SECRET) throw new Error(`The secret is "${secret}", and was "${SECRET}" before the loss.`);
  process.stdout.write(
    `\nThe test cluster keeps running: \`make kind-status\` shows how to use it, \`make kind-down\` removes it.\n` +
      `The secret is back, ${formatDuration(performance.now() - began)} after the installation began:\n\n${secret}\n`,
  );
});
