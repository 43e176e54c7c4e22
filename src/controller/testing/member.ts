import type { Member } from '../../model/members.ts';

/** A ready member that is outdated. */
export function member(ordinal: number, more: Partial<Member> = {}): Member {
  const version = more.version ?? '2.4.0';
  return {
    namespace: 'team',
    cluster: 'bao',
    pod: `bao-${ordinal}`,
    uid: String(ordinal),
    ready: true,
    serves: more.ready ?? true,
    active: false,
    empty: false,
    idle: false,
    down: false,
    settled: true,
    sealed: false,
    version,
    image: `openbao/openbao:${version}`,
    since: new Date(0),
    current: false,
    leaving: false,
    volumeLeaving: false,
    problem: undefined,
    ...more,
  };
}
