import * as z from 'zod';

/** The fields that name an image in place of the operator's default. */
export const IMAGE_FIELDS = {
  server: 'spec.image',
  executor: 'spec.backup.executorImage',
  rehearsal: 'spec.backup.rehearsal.image',
} as const;

/** An entry of `status.pinnedImages`. */
export const pinnedImageSchema = z.object({
  field: z.enum(IMAGE_FIELDS).describe('The field that names it.'),
  image: z.string().describe('Name of the image.'),
  problem: z.string().optional().describe("Why it cannot be pulled, in Kubernetes' words. Absent if a pod has run it."),
});

/** An image that the spec names, and that a node has tried to pull. */
export type PinnedImage = z.output<typeof pinnedImageSchema>;
