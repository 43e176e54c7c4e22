import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { CopySpec } from '../../../api/cluster/copies.ts';
import { copyJobName } from '../../../health/copies.ts';
import { readStuck, type Run, runsOf } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { checkSecret, credentialsProblem, type SecretsCheck } from './check-secrets.ts';

/** The Job and the Secret of one copy. */
export interface ObservedCopy {
  readonly spec: CopySpec;
  readonly secret: SecretsCheck;
  /** Its current or last run. */
  readonly run: Run | undefined;
  /** Why the run has not started. */
  readonly stuck: string | undefined;
}

/** The copies of a cluster. */
export interface ObservedCopies {
  readonly wanted: readonly ObservedCopy[];
  /** The runs of copies that were removed from the spec. */
  readonly removed: readonly Run[];
}

/** Reads what the copies of a cluster depend on. */
export async function observeCopies(ctx: ReadContext, { copies = [] }: BackupSpec): Promise<ObservedCopies> {
  const runs = runsOf(ctx, 'copy');
  const wanted: ObservedCopy[] = [];
  for (const [at, spec] of copies.entries()) {
    const { name, target } = spec;
    const field = `spec.backup.copies[${at}].target.credentialsSecretRef`;
    const secret = await checkSecret(ctx, field, target.credentialsSecretRef, (keys) =>
      credentialsProblem(target, keys),
    );
    const run = runs.find(({ job }) => job.metadata.name === copyJobName(ctx.names.cluster, name));
    wanted.push({ spec, secret, run, stuck: await readStuck(ctx, run ? [run] : []) });
  }
  return { wanted, removed: runs.filter((run) => !wanted.some((copy) => copy.run === run)) };
}
