import * as z from 'zod';

/** What a server runs. */
export const productSchema = z.enum(['openbao', 'vault']);

/** OpenBao or Vault. */
export type Product = z.output<typeof productSchema>;

/** Product and version of a server, such as `OpenBao 2.6.2`. */
export function programName(product: Product = 'openbao', version = ''): string {
  return `${product === 'vault' ? 'Vault' : 'OpenBao'} ${version}`.trim();
}

/** The name of a product's command-line program. */
export function cliOf(product: Product | undefined): 'bao' | 'vault' {
  return product === 'vault' ? 'vault' : 'bao';
}

/**
 * Whether a program is the one that made a backup, both as {@link programName} has them. An adopted backup records no
 * version, so only its product counts.
 */
export function isSameProgram(program: string, maker: string): boolean {
  return `${program} `.startsWith(`${maker} `);
}
