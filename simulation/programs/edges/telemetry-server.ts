/** Takes the place of the server for metrics and probes, which needs a real port. */
export function serveTelemetry(): Promise<{ close: () => void }> {
  return Promise.resolve({ close: () => undefined });
}

/** Returns 0, since there is no port. */
export function telemetryPort(): number {
  return 0;
}
