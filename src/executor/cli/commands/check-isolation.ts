import { asFailure, Failure } from '../../../base/failure.ts';
import { sleep } from '../../../base/time.ts';
import { openRepository } from '../../config/repository.ts';
import { type Command, STORE_SETTINGS } from '../command.ts';

/** Milliseconds that a NetworkPolicy may need to take effect for a new pod. */
const GRACE_MS = 10_000;
const POLL_MS = 1_000;
/** An object that need not exist. */
const ANY_KEY = 'isolation';

/** `check-isolation`: succeeds where the restored data of a live cluster can do no harm. */
export const checkIsolationCommand: Command = {
  name: 'check-isolation',
  isHidden: true,
  summary: 'check that this machine or pod is isolated, and cannot reach the store',
  details:
    'OpenBaoRestore runs it with the network of a member before it restores into a cluster with network.isolated.',
  settings: [...STORE_SETTINGS],
  examples: [
    {
      comment: 'Check that the store is out of reach',
      command: 'backup-executor check-isolation --endpoint https://minio.example.com --bucket openbao-backups',
    },
  ],
  run: async ({ settings, signal }) => {
    const deadline = performance.now() + GRACE_MS;
    for (;;) {
      // A new connection each time: one that is open already may outlast a new NetworkPolicy.
      await using repository = await openRepository(settings);
      const failure = await repository.exists(ANY_KEY, signal).then(() => undefined, asFailure);
      signal.throwIfAborted();
      if (failure?.code === 'store-unreachable')
        return { data: {}, text: `Isolated: ${repository.url} cannot be reached` };
      if (performance.now() > deadline) {
        throw new Failure('network-open', `${repository.url} can be reached, so the network is not isolated`, {
          hint:
            'The network of this Kubernetes cluster may not enforce NetworkPolicies. ' +
            'If the cluster in the backup is no longer in use, ' +
            'set network.isolated to false and restore again.',
        });
      }
      await sleep(POLL_MS, signal);
    }
  },
};
