import type { BackupManifest } from '../manifest.ts';

/** A manifest as a run writes it; `changes` replace its fields. */
export function aManifest(changes: Partial<BackupManifest> = {}): BackupManifest {
  return {
    version: 2,
    key: 'security/prod/20261218T030000.000Z-scheduled-56153d23.snap',
    kind: 'scheduled',
    bytes: 16_314,
    sha256: 'ad8d5e83cc47b5f2743bf50efc55415408408a3009c5f13a86121dfaa6b4e063',
    entries: [],
    raft: { index: 39, term: 3 },
    cluster: { id: '56153d23-8f63-ebfb-71c4-61be7ddd241c', name: 'vault-cluster-607eec29' },
    openbao: { version: '2.4.0' },
    seal: { type: 'static', keyId: 'k1' },
    started: new Date('2026-12-18T03:00:00Z'),
    finished: new Date('2026-12-18T03:00:04Z'),
    executor: '0.7.0',
    provenBy: 'crc32',
    ...changes,
  };
}
