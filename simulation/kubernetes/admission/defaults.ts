import type { Job, Pod, Secret } from '../../../src/kube/kinds.ts';
import { type Json, merged } from '../json.ts';
import type { AnyObject } from '../objects.ts';
import { conformed, schemaOf } from './schemas.ts';

/** The labels that Kubernetes gives to a Job's pods. */
const JOB_LABELS = { uid: 'batch.kubernetes.io/controller-uid', name: 'batch.kubernetes.io/job-name' };

/** Keeps a claim until no pod uses it. */
export const CLAIM_PROTECTION = 'kubernetes.io/pvc-protection';

/** The merge patch that a new object gets, by its kind. Most defaults of built-in kinds are not simulated. */
const AT_CREATION: Readonly<Record<string, (object: AnyObject) => Json>> = {
  Namespace: () => ({ status: { phase: 'Active' } }),
  Pod: (pod) => ({
    spec: { serviceAccountName: (pod as Pod).spec?.serviceAccountName ?? 'default' },
    status: { phase: 'Pending' },
  }),
  PersistentVolumeClaim: ({ metadata: { finalizers = [] } }) => ({
    metadata: { finalizers: [...new Set([...finalizers, CLAIM_PROTECTION])] },
    status: { phase: 'Pending' },
  }),
  Job: (job) => {
    const { uid, name } = job.metadata;
    const labels = {
      [JOB_LABELS.uid]: uid,
      [JOB_LABELS.name]: name,
      'controller-uid': uid,
      'job-name': name,
    };
    const selector = { matchLabels: { [JOB_LABELS.uid]: uid } };
    return {
      spec: { selector, suspend: (job as Job).spec?.suspend ?? false, template: { metadata: { labels } } },
    };
  },
};

/** A new object with what the API server adds. */
export function initialized(object: AnyObject): AnyObject {
  const patch = AT_CREATION[object.kind]?.(object);
  return patch === undefined ? object : (merged(object, patch) as AnyObject);
}

/**
 * An object in the form in which it is stored: with the defaults of its CRD, and without unknown fields or empty
 * metadata.
 */
export function normalized(given: AnyObject, before?: AnyObject): AnyObject {
  const object = { ...given, metadata: withoutEmpty(given.metadata) };
  const schema = schemaOf(object.kind);
  if (schema !== undefined) return conformed(object, schema, before) as AnyObject;
  return object.kind === 'Secret' ? withData(object) : object;
}

function withoutEmpty(metadata: AnyObject['metadata']): AnyObject['metadata'] {
  const lists = ['labels', 'annotations', 'finalizers', 'ownerReferences'] as const;
  const empty = lists.filter((name) => metadata[name] && Object.keys(metadata[name]).length === 0);
  if (empty.length === 0) return metadata;
  return merged(metadata, Object.fromEntries(empty.map((name) => [name, null]))) as AnyObject['metadata'];
}

function withData(object: AnyObject): AnyObject {
  const { stringData = {}, type = 'Opaque' } = object as Secret;
  const texts = Object.entries(stringData).map(([key, text]) => [key, Buffer.from(text).toString('base64')] as const);
  const data = { ...(object as Secret).data, ...Object.fromEntries(texts) };
  return merged(object, {
    type,
    stringData: null,
    data: Object.keys(data).length > 0 ? data : null,
  }) as AnyObject;
}
