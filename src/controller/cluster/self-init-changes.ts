import type { SelfInitRequest } from '../../api/cluster/self-init.ts';
import { findCondition } from '../../api/condition.ts';
import type { EventDetails } from '../../kube/events.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import type { ReadContext } from '../model/context.ts';
import type { StatusUpdate } from './status.ts';

const TYPE = 'SelfInitApplied';

/**
 * Remembers the requests that OpenBao is initialized with, and reports those that came later. A request that is removed
 * is not reported: that is how a password leaves the manifest.
 */
export function reportSelfInit(
  { cluster, spec }: Pick<ReadContext, 'cluster' | 'spec'>,
  isSetUp: boolean,
): Required<StatusUpdate> {
  if (spec.external !== undefined) return { fields: {}, findings: [], events: [] };
  const { selfInitDigests: stored, conditions = [] } = cluster.status ?? {};
  const { requests } = spec.selfInit;
  // If the status was lost, the present requests are all that is known.
  const applied = isSetUp && stored !== undefined ? stored : requests.map(requestDigest);
  const fields = { selfInitDigests: applied };
  const late = requests.filter((request) => !applied.includes(requestDigest(request)));
  const before = findCondition(conditions, TYPE);
  if (late.length === 0) {
    const message = 'spec.selfInit has no request that came too late';
    return {
      fields,
      findings: before ? [{ type: TYPE, status: 'True', reason: 'Applied', message }] : [],
      events: [],
    };
  }
  const message =
    `spec.selfInit.requests, ${late.map(({ name }) => name).join(', ')}: no effect, ` +
    'because OpenBao was initialized before. Make the ' +
    'change with bao, and remove them. If no person can log in, do as the manual shows under "Locked out"';
  const event: EventDetails = {
    type: 'Warning',
    reason: 'SelfInitIgnored',
    action: 'SelfInit',
    note: message,
  };
  return {
    fields,
    findings: [{ type: TYPE, status: 'False', reason: 'ChangedTooLate', message }],
    events: before?.message === message ? [] : [event],
  };
}

/**
 * The digest of a request. It has only 16 bits: a request may contain a password, and the status is not redacted in
 * reports.
 */
function requestDigest(request: SelfInitRequest): string {
  return digestOf(JSON.stringify(request)).slice(0, 4);
}
