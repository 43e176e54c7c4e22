/** Takes the place of `kubectl proxy`, through which the plugin reaches the API server. */
export class ProxyProcess {
  readonly listening = Promise.resolve();
  readonly socket = '/tmp/proxy.sock';
  readonly hasEnded = false;

  /** Does nothing: there is no process to stop. */
  stop(): void {
    // Requests go to the fake without it.
  }
}
