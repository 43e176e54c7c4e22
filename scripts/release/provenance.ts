/** Says how a release was built, in the format of SLSA Provenance 1: https://slsa.dev/spec/v1.0/provenance. */
import { imageUrl, nodeUrl, type Product } from './materials.ts';

/** How the candidate was built. It is attested for the images and the chart. */
export const PROVENANCE_FILE = 'provenance.json';

/** The same, with the digest of each published file. */
export const STATEMENT_FILE = 'provenance.intoto.json';

/** One build of a candidate. */
export interface Build {
  readonly commit: string;
  /** The web address of the repository, if it has one. */
  readonly repository: string | undefined;
  readonly started: Date;
  readonly finished: Date;
}

/**
 * The provenance of a build.
 * @param env has the workflow and its run, if GitHub is the builder
 */
export function describeBuild({ name, version, node, bases }: Product, build: Build, env: NodeJS.ProcessEnv): string {
  const { commit, repository, started, finished } = build;
  const { GITHUB_SERVER_URL: server, GITHUB_WORKFLOW_REF: workflow } = env;
  const isWorkflow = Boolean(server && workflow);
  const provenance = {
    buildDefinition: {
      buildType: `urn:${name}:make-release:v1`,
      externalParameters: { command: 'make release', version },
      resolvedDependencies: [
        { name, uri: repository && `git+${repository}`, digest: { gitCommit: commit } },
        { uri: nodeUrl(node) },
        ...bases.map((base) => ({ uri: imageUrl(base) })),
      ],
    },
    runDetails: {
      // The name of a person's machine is not for the public.
      builder: { id: isWorkflow ? `${server}/${workflow}` : `urn:${name}:local-build` },
      metadata: {
        invocationId: isWorkflow
          ? `${repository}/actions/runs/${env.GITHUB_RUN_ID}/attempts/${env.GITHUB_RUN_ATTEMPT}`
          : undefined,
        startedOn: started.toISOString(),
        finishedOn: finished.toISOString(),
      },
    },
  };
  return `${JSON.stringify(provenance, undefined, 2)}\n`;
}

/**
 * The in-toto statement that a provenance is that of these files.
 * @param digests `sha256:…` by file name
 */
export function statementAbout(digests: Readonly<Record<string, string>>, provenance: string): string {
  const statement = {
    _type: 'https://in-toto.io/Statement/v1',
    subject: Object.entries(digests).map(([name, digest]) => ({
      name,
      digest: { sha256: digest.replace('sha256:', '') },
    })),
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: JSON.parse(provenance) as unknown,
  };
  return `${JSON.stringify(statement, undefined, 2)}\n`;
}
