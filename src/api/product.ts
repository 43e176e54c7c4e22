import * as z from 'zod';

/** What a server runs. */
export const productSchema = z.enum(['openbao', 'vault']);
