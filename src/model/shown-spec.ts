import type { Ages } from '../api/ages.ts';
import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import { versionOf } from './image-version.ts';

/** The fields of a spec that are shown. */
export interface ShownSpec {
  readonly replicas: number;
  readonly version?: string;
  readonly image?: string;
  readonly deletionPolicy?: string;
  readonly storage?: { readonly size?: string; readonly storageClassName?: string };
  readonly auditStorage?: object;
  readonly paused?: boolean;
  readonly unseal: { readonly type: string };
  readonly selfInit?: { readonly requests?: readonly unknown[] };
  readonly initFrom?: { readonly source?: object; readonly ifNone?: string };
  readonly external?: {
    readonly addresses?: readonly string[];
    readonly caSecretRef?: { readonly name: string };
    readonly certAuthRole?: string;
  };
  readonly backup?: {
    readonly schedule?: string;
    readonly suspend?: boolean;
    readonly executorImage?: string;
    readonly retention?: Ages;
    readonly rehearsal?: { readonly copy?: string; readonly sealSecretRef?: object };
    readonly copies?: readonly { readonly name: string; readonly retention?: Ages }[];
    readonly authPath?: string;
    readonly jwtAuthRole?: string;
    readonly tokenSecretRef?: { readonly name: string };
    readonly appRoleSecretRef?: { readonly name: string };
    readonly target?: { readonly provider?: string };
  };
}

/**
 * Reads the fields of {@link ShownSpec} without validation, so that an invalid cluster is shown too. A cluster without
 * a spec has no defaults. The backups of members are always rehearsed.
 */
export function shownSpecOf({ spec }: Pick<OpenBaoCluster, 'spec'>): ShownSpec {
  const shown = { replicas: 3, unseal: { type: 'static' }, ...(spec as Partial<ShownSpec> | undefined) };
  return shown.backup && !shown.external ? { ...shown, backup: { rehearsal: {}, ...shown.backup } } : shown;
}

/** The version that a spec asks for; undefined if it names none. */
export function shownVersionOf({ image, version }: ShownSpec): string | undefined {
  return image === undefined ? version : versionOf(image);
}
