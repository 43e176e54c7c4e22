/** Which version of OpenBao a rebuilt cluster starts with. Only an upgrade takes data to another minor version. */
import { isOlder, minorOf } from '../../../base/version.ts';
import { versionOf, withImageVersion } from '../../../model/image-version.ts';
import type { ReadContext } from '../../model/context.ts';
import { imageOf, wantedImage } from '../../model/settings.ts';
import type { FoundBackup } from './search.ts';

/** The first version that can unseal and initialize itself, as members do. */
const OLDEST_MEMBER = '2.4.0';

/** The version that has made a backup, if members can run it and the spec asks for a later minor version. */
export function earlierVersionOf({ operator, spec }: ReadContext, backup: FoundBackup | undefined): string | undefined {
  const { product, openbaoVersion: made } = backup ?? {};
  const wanted = versionOf(wantedImage(spec, operator.settings));
  if (product === 'vault' || made === undefined || wanted === undefined || isOlder(made, OLDEST_MEMBER))
    return undefined;
  return isOlder(made, wanted) && minorOf(made) !== minorOf(wanted) ? made : undefined;
}

/**
 * The image of the first member. It has the version of the spec until its disk is known to be empty: a kept disk may
 * have been upgraded after the backup.
 */
export function firstImage({ operator: { settings }, cluster, spec }: ReadContext): string {
  const wanted = wantedImage(spec, settings);
  const { version } = cluster.status?.initFrom ?? {};
  if (version === undefined || !isOlder(version, versionOf(wanted))) return wanted;
  return spec.image === undefined ? imageOf(version, settings) : withImageVersion(spec.image, version);
}
