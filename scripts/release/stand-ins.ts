import * as z from 'zod';
import { IMAGES } from '../../emulators/images.ts';
import { CURRENT_OPENBAO } from '../../emulators/openbao.ts';
import { ensureImages } from '../images.ts';
import { run } from '../run.ts';

/** An image of OpenBao that tests ran in place of a published one. */
export const standInSchema = z.object({ wanted: z.string(), ran: z.string(), isPulled: z.boolean() });

/** One of {@link standInSchema}. */
export type StandIn = Readonly<z.output<typeof standInSchema>>;

/** An image of OpenBao that tests run, with the published one that a release asks for. */
export interface TestedOpenBao extends StandIn {
  readonly id: string;
}

/** The OpenBao that clusters run in tests, and the one that they are upgraded to. Missing images are pulled or built. */
export async function readTestedOpenBao(): Promise<TestedOpenBao[]> {
  const keys = ['openbao', 'nextOpenbao'] as const;
  await ensureImages(keys);
  return Promise.all(
    keys.map(async (key) => {
      const inspected = await run('docker', [
        'image',
        'inspect',
        '--format={{.Id}} {{len .RepoDigests}}',
        IMAGES[key],
      ]);
      const [id = '', digests] = inspected.split(' ');
      return { wanted: CURRENT_OPENBAO[key], ran: IMAGES[key], isPulled: digests !== '0', id };
    }),
  );
}

/** Those that are not what a release asks for. A name alone proves nothing: any image can be given it. */
export function standInsOf(tested: readonly StandIn[]): StandIn[] {
  return tested
    .filter(({ wanted, ran, isPulled }) => ran !== wanted || !isPulled)
    .map(({ wanted, ran, isPulled }) => ({ wanted, ran, isPulled }));
}

/** `openbao/openbao:2.4.0 (not pulled from a registry) in place of the published openbao/openbao:2.6.2`, for each. */
export function describeStandIns(standIns: readonly StandIn[]): string {
  return standIns
    .map(
      ({ wanted, ran, isPulled }) =>
        `${ran}${isPulled ? '' : ' (not pulled from a registry)'} in place of the published ${wanted}`,
    )
    .join(', and ');
}
