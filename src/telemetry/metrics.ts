import { Counter, Gauge, Histogram, Registry } from 'prom-client';

/** The operator's metrics about its own work. Each process has one of these; there is no global registry. */
export interface Metrics {
  /** Where further metrics are registered, and what `/metrics` shows. */
  readonly registry: Registry;
  readonly reconciles: Counter<'controller' | 'outcome'>;
  readonly reconcileSeconds: Histogram<'controller'>;
  readonly queueDepth: Gauge<'controller'>;
  readonly requests: Counter<'verb' | 'code'>;
  readonly leader: Gauge;
}

/** Creates the metrics in a new registry. */
export function createMetrics(): Metrics {
  const registry = new Registry();
  const registers = [registry];
  processMetrics(registers);
  return {
    registry,
    reconciles: new Counter({
      name: 'openbao_operator_reconciles_total',
      help: 'Number of reconciles by controller and outcome: done, failed or panicked.',
      labelNames: ['controller', 'outcome'],
      registers,
    }),
    reconcileSeconds: new Histogram({
      name: 'openbao_operator_reconcile_seconds',
      help: 'Duration of reconciles in seconds.',
      labelNames: ['controller'],
      buckets: [0.01, 0.05, 0.25, 1, 5, 30, 120],
      registers,
    }),
    queueDepth: new Gauge({
      name: 'openbao_operator_queue_depth',
      help: 'Number of objects waiting for a worker.',
      labelNames: ['controller'],
      registers,
    }),
    requests: new Counter({
      name: 'openbao_operator_kube_requests_total',
      help: 'Number of requests to the Kubernetes API by verb and HTTP status; code 0 means no response.',
      labelNames: ['verb', 'code'],
      registers,
    }),
    leader: new Gauge({
      name: 'openbao_operator_leader',
      help: '1 if this process is the leader.',
      registers,
    }),
  };
}

/** Memory and CPU under their standard names. Collected on scrape, so that an idle process stays idle. */
function processMetrics(registers: Registry[]): void {
  new Gauge({
    name: 'process_resident_memory_bytes',
    help: 'Resident memory in bytes.',
    registers,
    collect() {
      this.set(process.memoryUsage.rss());
    },
  });
  new Counter({
    name: 'process_cpu_seconds_total',
    help: 'Total CPU time in seconds.',
    registers,
    collect() {
      const { user, system } = process.cpuUsage();
      this.reset();
      this.inc((user + system) / 1e6);
    },
  });
  new Gauge({
    name: 'process_start_time_seconds',
    help: 'Unix time at which the process started.',
    registers,
  }).set(Math.round(Date.now() / 1_000 - process.uptime()));
}
