import * as z from 'zod';
import { IMAGES } from '../../emulators/images.ts';
import { CURRENT_OPENBAO } from '../../emulators/openbao.ts';
import { ensureImages } from '../images.ts';
import { run } from '../run.ts';
import { ensureTool } from '../tools.ts';
import { readImageIds } from './candidate.ts';

/** An image of OpenBao that tests ran, in place of the published one that a release asks for. */
export const standInSchema = z.object({ ran: z.string(), wanted: z.string() });

/** One of {@link standInSchema}. */
export type StandIn = Readonly<z.output<typeof standInSchema>>;

/** The OpenBao that clusters run in tests, and those that upgrades begin and end with. */
export interface TestedOpenBao {
  /** Reads the IDs that their images have now. */
  readonly readIds: () => Promise<Readonly<Record<string, string>>>;
  readonly standIns: StandIn[];
}

/** Looks at the images of OpenBao. Missing ones are pulled or built. */
export async function readTestedOpenBao(): Promise<TestedOpenBao> {
  const keys = ['openbao', 'previousOpenbao', 'nextOpenbao'] as const;
  await ensureImages(keys);
  const standIns: StandIn[] = [];
  for (const key of keys) {
    const ran = IMAGES[key];
    const wanted = CURRENT_OPENBAO[key];
    if (standIns.some((known) => known.ran === ran && known.wanted === wanted)) continue;
    if (ran !== wanted || !(await isPublished(ran))) standIns.push({ ran, wanted });
  }
  return {
    standIns,
    readIds: () => readImageIds(Object.fromEntries(keys.map((key) => [key, IMAGES[key]]))),
  };
}

/** Whether the engine's image is the one that its registry has under that name. Any image can be given a name. */
export async function isPublished(image: string): Promise<boolean> {
  const own = await run('docker', ['image', 'inspect', '--format={{join .RepoDigests " "}}', image]);
  if (own === '') return false;
  const published = await run(await ensureTool('crane'), ['digest', image]).catch(() => undefined);
  return own.split(' ').some((name) => published !== undefined && name.endsWith(`@${published}`));
}

/** `openbao/openbao:2.4.0 in place of the published openbao/openbao:2.6.2`, for each. */
export function describeStandIns(standIns: readonly StandIn[]): string {
  const describe = ({ ran, wanted }: StandIn): string =>
    ran === wanted ? `an ${ran} that its registry has not confirmed` : `${ran} in place of the published ${wanted}`;
  return standIns.map(describe).join(', and ');
}
