import * as z from 'zod';
import type { ConditionType, Reason } from './reasons.ts';

const conditionSchema = z.object({
  type: z.string().describe('Type, such as Ready.'),
  status: z.enum(['True', 'False', 'Unknown']).describe('Status of the condition.'),
  reason: z.string().describe('Reason in one word, for programs.'),
  message: z.string().describe('Reason in words.'),
  lastTransitionTime: z.string().meta({ format: 'date-time', description: 'When the status last changed.' }),
  observedGeneration: z.int().min(0).optional().describe('Generation of the spec that it is based on.'),
});

/** What a condition states, without its times. */
export interface ConditionState<Type extends string = string, Why extends string = string> {
  readonly type: Type;
  readonly status: 'True' | 'False' | 'Unknown';
  readonly reason: Why;
  readonly message: string;
}

/** A standard Kubernetes condition, as a status stores it. */
export type StoredCondition<State extends ConditionState> = State &
  Pick<z.output<typeof conditionSchema>, 'lastTransitionTime' | 'observedGeneration'>;

/** A condition of an OpenBaoCluster as a reconcile finds it. Its type decides which reasons it can have. */
export type Finding<Type extends ConditionType = ConditionType> = {
  [Each in Type]: ConditionState<Each, Reason<Each>>;
}[Type];

/**
 * A stored condition of an OpenBaoCluster. Types and reasons are those of this release, so that the compiler refuses a
 * misspelt one. Another release may have stored others: a table or `switch` over them needs a default.
 */
export type Condition<Type extends ConditionType = ConditionType> = StoredCondition<Finding<Type>>;

/** The fields that the status of every kind has. `State` is only for the compiler: any type and reason is valid. */
export function commonStatus<State extends ConditionState>(): {
  observedGeneration: z.ZodOptional<z.ZodInt>;
  conditions: z.ZodOptional<z.ZodArray<z.ZodType<StoredCondition<State>>>>;
} {
  return {
    observedGeneration: z
      .int()
      .optional()
      .describe('Generation of the spec that this status is based on; -1 before the first reconcile.'),
    conditions: z
      .array(conditionSchema as z.ZodType as z.ZodType<StoredCondition<State>>)
      .optional()
      .meta({
        description: 'Conditions, such as Ready or Complete.',
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['type'],
      }),
  };
}

/** The condition of a type, with the reasons of that type. Of several findings of one type, the last one counts. */
export function findCondition<Each extends Finding, Type extends ConditionType>(
  conditions: readonly Each[] | undefined,
  wanted: Type,
): (Each & Finding<Type>) | undefined {
  return conditions?.findLast((each): each is Each & Finding<Type> => each.type === wanted);
}

/** The condition `Stalled` if members wait for a person. A schedule that is not valid stops nothing. */
export function blockingStall(conditions: readonly Condition[] | undefined): Condition<'Stalled'> | undefined {
  const stalled = findCondition(conditions, 'Stalled');
  return stalled?.status === 'True' && stalled.reason !== 'ScheduleNotValid' ? stalled : undefined;
}

/** Whether `Ready` reports a leader that fails requests, or a member that cannot lead. */
export function reportsOutage({
  conditions,
}: { readonly conditions?: readonly Condition[] | undefined } = {}): boolean {
  return conditions?.some(({ type, reason }) => type === 'Ready' && reason === 'NotServing') === true;
}
