import { Failure, type FailureDetails } from '../base/failure.ts';

/** The store protects an object from deletion, until a certain date or by a hold. No permission is missing. */
export class ObjectProtected extends Failure {
  constructor(subject: string, details: FailureDetails = {}) {
    super('store-forbidden', `${subject} is protected from deletion`, {
      hint: 'It can be deleted once its retention or immutability policy has expired, and no hold is on it.',
      ...details,
    });
  }
}

/** The store has no room for a new object, or a quota is used up. */
export class StoreFull extends Failure {}

/** Whether an error, or one that led to it, is a {@link StoreFull}. */
export function isStoreFull(error: unknown): boolean {
  return error instanceof StoreFull || (error instanceof Failure && isStoreFull(error.cause));
}

/**
 * The store no longer knows an upload that was not committed. Nothing of it is visible or can be resumed: start a new
 * one.
 */
export class UploadLost extends Failure {
  constructor(subject: string, details: FailureDetails = {}) {
    super('store-failed', `${subject}: the store no longer knows the upload`, details);
  }
}
