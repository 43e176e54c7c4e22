import { parseBytes } from '../base/units.ts';

const FRACTIONS: Readonly<Record<string, number>> = { m: 1e-3, u: 1e-6, n: 1e-9 };

/** The value of a Kubernetes quantity, such as `0.5`, `1e9`, `250m` or `2Gi`. */
export function quantityValue(quantity: string): number {
  const plain = Number(quantity);
  if (!Number.isNaN(plain)) return plain;
  const fraction = FRACTIONS[quantity.slice(-1)];
  return fraction === undefined ? parseBytes(quantity, 'resources') : Number.parseFloat(quantity) * fraction;
}
