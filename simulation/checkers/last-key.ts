import { digestOf } from '../../src/base/digest.ts';
import { Secret } from '../../src/kube/kinds.ts';
import { rootKeyIn } from '../openbao/seal.ts';
import { KubernetesSite } from '../world/kubernetes-site.ts';
import type { Checker } from './checker.ts';

/** No program deletes or replaces the last copy of a seal key that a disk or a backup needs. */
export const lastKey: Checker = {
  name: 'last-key',
  isFinal: true,
  start({ site, model }, violated) {
    if (!(site instanceof KubernetesSite)) return {};
    let removed: string[] = [];
    site.kubernetes.api.onChange(({ kind, before }) => {
      removed = kind === Secret.kind ? Object.values((before as Secret | undefined)?.data ?? {}) : [];
    });
    return {
      // A request is reported right after its change.
      observe({ type }) {
        if (type !== 'request' || removed.length === 0) return;
        const kept = new Set([...site.keys.inSecrets(), ...site.keys.inFiles()]);
        const needed = [
          ...model.allBackups().map(({ snapshot }) => snapshot.sealKey),
          ...site.disks().flatMap(({ replica }) => (replica ? rootKeyIn(replica.entries) : [])),
        ];
        const digests = removed.map((value) => digestOf(Buffer.from(value, 'base64')));
        const gone = needed.find(({ digest }) => digests.includes(digest) && !kept.has(digest));
        if (gone !== undefined) violated('deleted', `the seal key ${gone.id} is in no Secret and no file any more`);
      },
    };
  },
};
