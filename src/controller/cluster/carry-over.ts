/** What becomes of the stored conditions for which a reconcile has no finding. */
import { BACKUP_ALARMS } from '../../api/backup-state.ts';
import { type Condition, findCondition, type Finding } from '../../api/condition.ts';
import type { ConditionType } from '../../api/reasons.ts';
import { loginNotAsked } from '../openbao/backup-role.ts';

/** The reconcile that has no finding for a condition. */
interface Occasion {
  readonly generation: number;
  /** What it has found about other conditions. */
  readonly findings: readonly Finding[];
  /** Whether it could not look at the cluster at all. */
  readonly isBlind: boolean;
}

/** What a condition states from now on; undefined removes it. */
type Rule = (stored: Condition, occasion: Occasion) => Finding | undefined;

function isOfThisSpec({ observedGeneration }: Condition, { generation }: Occasion): boolean {
  return (observedGeneration ?? generation) === generation;
}

/** Whether the last check still counts. Some checks are made only now and then, and after each change of the spec. */
function stillCounts(stored: Condition, occasion: Occasion): boolean {
  return !occasion.isBlind && isOfThisSpec(stored, occasion);
}

/** For a condition that every reconcile finds. */
const never: Rule = () => undefined;

/** For a condition that compares the cluster with its spec, and so says nothing about another spec. */
const forThisSpec: Rule = (stored, occasion) =>
  stillCounts(stored, occasion) || (stored.status === 'False' && isOfThisSpec(stored, occasion)) ? stored : undefined;

/** For a condition whose alarm only a check may end. Anything else goes once the last check no longer counts. */
function untilChecked(isAlarm: (stored: Condition) => boolean): Rule {
  return (stored, occasion) => (isAlarm(stored) || stillCounts(stored, occasion) ? stored : undefined);
}

const isFalse = ({ status }: Condition): boolean => status === 'False';

/** Whether a condition says that backups need attention. */
export function isBackupAlarm(stored: Condition): boolean {
  return BACKUP_ALARMS.some(({ type, status }) => type === stored.type && status === stored.status);
}

/** Each look at the backups finds `BackupHealthy`, and with it all their conditions that still apply. */
const ofBackups: Rule = (stored, occasion) =>
  findCondition(occasion.findings, 'BackupHealthy') ? undefined : untilChecked(isBackupAlarm)(stored, occasion);

/** This one stays as long as there are backups: that it exists shows that their login is checked. */
const ofLogin: Rule = (stored, occasion) => {
  const health = findCondition(occasion.findings, 'BackupHealthy');
  if (health?.reason === 'NotWanted') return undefined;
  return untilChecked(isFalse)(stored, occasion) ?? loginNotAsked();
};

/** The emergency login needs the operator's own, so it is not available while OpenBao refuses that. */
const ofEmergencyLogin: Rule = (stored, occasion) => {
  const access = findCondition(occasion.findings, 'OperatorAccess')?.reason;
  if (stored.reason === 'Available' && (access === 'LoginRefused' || access === 'RightsMissing')) return undefined;
  return untilChecked(({ reason }) => reason === 'NotPrepared' || reason === 'NotSwitchedOff')(stored, occasion);
};

/** The compiler demands a rule for each new type. */
const RULES: Readonly<Record<ConditionType, Rule>> = {
  Ready: never,
  Reconciling: never,
  Stalled: never,
  // How a cluster got its first data does not change.
  Initialized: (stored) => stored,
  Upgraded: forThisSpec,
  SelfInitApplied: forThisSpec,
  ImagesPulled: forThisSpec,
  ProductionReady: forThisSpec,
  OperatorAccess: untilChecked(isFalse),
  MembersJoined: untilChecked(({ status }) => status !== 'True'),
  EmergencyLoginReady: ofEmergencyLogin,
  CertificatesValid: untilChecked(isFalse),
  BackupLogin: ofLogin,
  BackupReady: ofBackups,
  BackupHealthy: ofBackups,
  BackupRestorable: ofBackups,
  BackupCopied: ofBackups,
  BackupsIntact: ofBackups,
  RetentionHeld: ofBackups,
  PredecessorBackups: ofBackups,
};

/** What still holds of the stored conditions without a finding. A type of another release is dropped. */
export function carriedOver(stored: readonly Condition[], occasion: Occasion): Finding[] {
  return stored
    .filter(({ type }) => Object.hasOwn(RULES, type) && findCondition(occasion.findings, type) === undefined)
    .flatMap((condition) => RULES[condition.type](condition, occasion) ?? []);
}
