import { expect, test } from '@jest/globals';
import { installCommand } from './helm.ts';

test.each([
  ['ghcr.io/example', 'oci://ghcr.io/example/charts/openbao-operator'],
  ['localhost:5000/example', 'oci://localhost:5000/example/charts/openbao-operator --plain-http'],
  [undefined, 'CHART'],
])('the command that installs a release from %s', (registry, chart) => {
  expect(installCommand(registry)).toBe(
    `helm install openbao-operator ${chart} --namespace openbao-system --create-namespace`,
  );
});
