import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder, fillOnce } from './cache.ts';
import { step } from './progress.ts';
import { succeeds } from './run.ts';
import { fetchFromConda } from './tools/conda.ts';
import { countPackages, go, QUICK_BUILD } from './tools/go.ts';

/** Where a program comes from: conda-forge if it has a package and micromamba is installed, else `go install`. */
interface Tool {
  readonly conda?: string;
  readonly go: string;
}

/** The programs that scripts and tests run, pinned. */
export const TOOLS = {
  actionlint: { conda: 'actionlint=1.7.12', go: 'github.com/rhysd/actionlint/cmd/actionlint@v1.7.12' },
  age: { conda: 'age=1.3.1', go: 'filippo.io/age/cmd/age@v1.3.1' },
  cosign: { conda: 'cosign=3.0.4', go: 'github.com/sigstore/cosign/v3/cmd/cosign@v3.0.4' },
  crane: { conda: 'crane=0.21.6', go: 'github.com/google/go-containerregistry/cmd/crane@v0.21.6' },
  helm: { conda: 'kubernetes-helm=3.19.0', go: 'helm.sh/helm/v3/cmd/helm@v3.19.0' },
  kind: { go: 'sigs.k8s.io/kind@v0.33.0' },
  // The last version of each source.
  minio: {
    conda: 'minio-server=2025.01.20.14.49.07',
    go: 'github.com/minio/minio@v0.0.0-20260212201848-7aac2a2c5b7c',
  },
} as const satisfies Record<string, Tool>;

/** The name of such a program. */
export type ToolName = keyof typeof TOOLS;

/** Where a program is or will be. Other pins lead to another folder. */
export function toolPath(name: ToolName): string {
  const versions = Object.values<string>(TOOLS[name]).map((pin) => pin.replace(/.*[=@]/, ''));
  return join(cacheFolder(), 'bin', [name, ...versions].join('-'), name);
}

/** Whether {@link ensureTool} would have to compile a program. */
export async function needsGo(name: ToolName): Promise<boolean> {
  return !existsSync(toolPath(name)) && (await condaPackageOf(name)) === undefined;
}

/** Gets a program unless it is cached, and returns its path. */
export async function ensureTool(name: ToolName): Promise<string> {
  const path = toolPath(name);
  await fillOnce(join(path, '..'), (folder) =>
    step(`Get ${name}`, async (at) => {
      const conda = await condaPackageOf(name);
      if (conda !== undefined) return fetchFromConda({ packages: [conda], programs: [name] }, folder, at);
      const flags = ['-v', '-trimpath', '-ldflags=-s -w', QUICK_BUILD];
      await go(['install', ...flags, TOOLS[name].go], { env: { GOBIN: folder }, onLine: countPackages(at) });
    }),
  );
  return path;
}

async function condaPackageOf(name: ToolName): Promise<string | undefined> {
  const { conda }: Tool = TOOLS[name];
  return conda !== undefined && (await succeeds('micromamba', '--version')) ? conda : undefined;
}
