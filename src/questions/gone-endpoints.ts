/** The rules that allow a request to an endpoint that the new server lacks. `sys/capabilities` still says yes there. */
import type { AnswerDifference } from '../api/upgrade-rehearsal.ts';
import { firstNames } from '../base/first-names.ts';
import { fixedPartOf, patternsMeet, widestPatternOf } from '../policies/path-patterns.ts';
import { isDefaultPolicy, policiesAmong, type PolicyRule } from '../policies/policy-rules.ts';
import { holdersOf, labelsAmong } from './callers.ts';
import { type EndpointsByType, type MountEndpoint, typeOfMount } from './endpoints.ts';
import type { FirstInterview } from './interview.ts';

const MAX_NAMED_ENDPOINTS = 3;

/**
 * A rule that reaches only removed endpoints of a mount was written for them, and is a difference. A wider one says
 * nothing about their use, and gives a note. Those for the whole mount share one. `default` is passed over, since it
 * has the rules of its version.
 */
export function findGoneEndpoints(
  { rules, callers, endpoints, parts }: FirstInterview,
  removed: EndpointsByType,
): Record<'differences' | 'notes', AnswerDifference[]> {
  const granting = [...rules.values()].flat().filter(({ isDeny, policy }) => !isDeny && !isDefaultPolicy(policy));
  const found: Record<'differences' | 'notes', AnswerDifference[]> = { differences: [], notes: [] };
  for (const mount of parts.flatMap((part) => part.mount ?? [])) {
    const gone = removed.get(typeOfMount(mount)) ?? [];
    const reaches = ({ pattern }: PolicyRule, endpoint: MountEndpoint): boolean =>
      patternsMeet(widestPatternOf(pattern), mount.path + endpoint.pattern);
    const left = (endpoints.get(typeOfMount(mount)) ?? []).filter((endpoint) => !gone.includes(endpoint));
    const describe = (subject: string, own: readonly PolicyRule[]): AnswerDifference => {
      const paths = gone
        .filter((each) => own.some((rule) => reaches(rule, each)))
        .map(({ pattern }) => mount.path + pattern);
      const policies = policiesAmong(own);
      const after = `the new version has no ${firstNames(paths, MAX_NAMED_ENDPOINTS)}`;
      return {
        kind: 'AccessLost',
        cause: 'EndpointGone',
        subject,
        after,
        policies,
        who: labelsAmong(holdersOf(callers, policies)),
      };
    };
    const touched = granting.filter((rule) => gone.some((endpoint) => reaches(rule, endpoint)));
    const wide = touched.filter((rule) => left.some((endpoint) => reaches(rule, endpoint)));
    found.differences.push(
      ...touched.filter((rule) => !wide.includes(rule)).map((rule) => describe(rule.pattern, [rule])),
    );
    const subjectOf = ({ pattern }: PolicyRule): string =>
      fixedPartOf(widestPatternOf(pattern)).startsWith(mount.path) ? pattern : mount.path;
    found.notes.push(...Array.from(Map.groupBy(wide, subjectOf), ([subject, own]) => describe(subject, own)));
  }
  return found;
}
