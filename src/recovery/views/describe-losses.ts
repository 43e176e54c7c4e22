/** The end of `compare`: how each missing thing comes back. */
import type { Preview } from '../../api/preview.ts';
import { joinWords, type Words, words } from '../../base/words.ts';
import { waysBack } from '../../ways-back/choose.ts';
import { describeWay, listWaysBack, type WayReader } from '../../ways-back/describe.ts';

/** What a comparison of two backups, or with the live data, says of the ways back. */
type Comparison = Pick<Preview, 'losses' | 'isOfLaterVersion'> & { readonly clusters?: object | undefined };

/** A comparison with the ways back below it, if anything is missing. */
export function withWaysBack(text: string, comparison: Comparison, { servers, source }: WayReader): Words {
  const { losses, clusters, isOfLaterVersion = false } = comparison;
  const [first] = losses;
  if (first === undefined) return text;
  const given = { ...servers, isForeignBackup: clusters !== undefined || isOfLaterVersion };
  const ways = waysBack(first, given);
  const whole = losses.some((loss) => waysBack(loss, given).length === 1);
  const last = whole ? [] : [describeWay(ways.at(-1) ?? ways[0], first, source, 'Or ')];
  const heading = "How what is missing comes back, with an administrator's token:";
  return words`${text}\n\n${heading}\n\n${joinWords([...listWaysBack(losses, given, source), ...last], '\n')}`;
}
