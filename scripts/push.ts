/**
 * Builds our two images of this checkout, pushes them, and prints the command that installs them:
 * `node scripts/push.ts registry.example.com/team linux-arm64`.
 */
import packageJson from '../package.json' with { type: 'json' };
import { type Architecture, ARCHITECTURES, buildFromCheckout, sourceDigest } from './app-images.ts';
import { ensureEngine } from './engine.ts';
import { pushImage, requireRegistry } from './images/registry.ts';
import { interruptible } from './interruption.ts';
import { step } from './progress.ts';
import { succeeds } from './run.ts';
import { script } from './script.ts';

/** The processor that `PLATFORM` names. There is no default: the machine that builds says nothing about the nodes. */
function chooseArchitecture(platform: string): Architecture {
  const architecture = ARCHITECTURES.find((each) => platform === `linux-${each}`);
  if (architecture !== undefined) return architecture;
  const choices = ARCHITECTURES.map((each) => `linux-${each}`).join(' or ');
  throw new Error(
    `PLATFORM is ${platform || 'empty'}, and has to be that of your nodes: ${choices}. ` +
      '`kubectl get nodes --label-columns=kubernetes.io/arch` shows it.',
  );
}

/** @returns the tag of both images */
async function buildAndPush(registry: string, architecture: Architecture, signal: AbortSignal): Promise<string> {
  await ensureEngine();
  // Nodes do not pull a tag again, so other source or another processor needs another tag.
  const tag = `v${packageJson.version}-${await sourceDigest()}-${architecture}`;
  const images = {
    'openbao-operator': `${registry}/openbao-operator:${tag}`,
    'backup-executor': `${registry}/backup-executor:${tag}`,
  };
  try {
    await buildFromCheckout(images, architecture, signal);
    for (const name of Object.values(images)) {
      signal.throwIfAborted();
      await step(`Push ${name}`, (at) => pushImage(name, at));
    }
  } finally {
    // After a failed build, one or both are missing.
    await succeeds('docker', 'rmi', ...Object.values(images));
  }
  return tag;
}

/** The command that installs the pushed images. It also upgrades an installation, which keeps its other values. */
function helmCommand(registry: string, tag: string): string {
  // A digest among the kept values would take precedence over the tag.
  const set = (value: string, name: string): string =>
    `--set ${value}.repository=${registry}/${name},${value}.tag=${tag},${value}.digest=`;
  return [
    'helm upgrade --install openbao-operator ./chart --namespace openbao-system ' +
      '--create-namespace --reset-then-reuse-values',
    set('image', 'openbao-operator'),
    set('executor.image', 'backup-executor'),
  ].join(' \\\n  ');
}

await script(async () => {
  const [registry = '', platform = ''] = process.argv.slice(2);
  requireRegistry(registry);
  const architecture = chooseArchitecture(platform);
  const tag = await interruptible((signal) => buildAndPush(registry, architecture, signal));
  process.stderr.write('\nThis installs or upgrades the operator in your current cluster:\n\n');
  process.stdout.write(`${helmCommand(registry, tag)}\n`);
});
