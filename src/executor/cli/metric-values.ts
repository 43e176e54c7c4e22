import type { ConditionState } from '../../api/condition.ts';
import type { CLUSTER_METRICS, FILE_METRICS } from '../../api/metrics.ts';
import type { ConditionType, Reason } from '../../api/reasons.ts';
import type { Settings } from '../../api/settings.ts';
import type { EndedRun } from './ended-run.ts';

/** The name of a metric that a metrics file can have. */
export type MetricName = keyof typeof CLUSTER_METRICS | keyof typeof FILE_METRICS;

/** The labels of a metric by their names. */
export type Labels = Readonly<Record<string, string>>;

/** The labels `status` and `reason` of a condition's metric. */
export type ConditionLabels<Type extends ConditionType> = Pick<ConditionState<Type, Reason<Type>>, 'status' | 'reason'>;

/**
 * What a command writes into the metrics file. It applies to every run, also to one that fails before its work begins.
 */
export interface CommandMetrics {
  /** Whether a file with the backup runs of another cluster is replaced, which ends that cluster's alerts. */
  readonly mayReplaceFile?: true;
  /** Whether the run shows nothing about the cluster with these labels, so that the file stays as it is. */
  readonly isAboutOthers?: (run: EndedRun, cluster: Labels) => boolean;
  /** Changes the values that the run knows. */
  readonly update: (values: MetricValues, run: EndedRun, settings: Settings) => void;
}

interface MetricValue {
  readonly name: MetricName;
  readonly labels: Labels;
  readonly value: number;
}

/** The metrics of one cluster: one value for each metric, except that each condition and each copy has its own. */
export class MetricValues {
  readonly #values = new Map<string, MetricValue>();

  /** All values, in the order in which they were first set. */
  get all(): MetricValue[] {
    return [...this.#values.values()];
  }

  /** A metric that has only one value. */
  get(name: MetricName): MetricValue | undefined {
    return this.#values.get(name);
  }

  /** Sets a metric. Without a value, it stays as it was. */
  set(name: MetricName, value: number | undefined, labels: Labels = {}): void {
    if (value !== undefined) this.#values.set(labels.type ?? name + (labels.copy ?? ''), { name, labels, value });
  }

  /** The state of a condition. Another release may have written the file, and with it a reason that this one lacks. */
  condition<Type extends ConditionType>(type: Type): ConditionLabels<Type> | undefined {
    return this.#values.get(type)?.labels as ConditionLabels<Type> | undefined;
  }

  /** Sets the state of a condition. */
  setCondition<Type extends ConditionType>(type: Type, { status, reason }: ConditionLabels<NoInfer<Type>>): void {
    this.set('openbao_cluster_condition', 1, { type, status, reason });
  }
}

/** A time as metrics have it: in seconds since 1970. */
export function secondsOf(time: Date | string): number {
  return new Date(time).getTime() / 1_000;
}
