import type { BundledPackage } from '../bundle.ts';

/** The bill of materials, in the folder of a release. */
export const MATERIALS_FILE = 'sbom.spdx.json';

/** A package of npm in a release. */
type Part = Omit<BundledPackage, 'folder'>;

/** What a bill of materials is of. */
export interface Product {
  readonly name: string;
  readonly version: string;
  /** The Node that runs it, and that the CA certificates are from. */
  readonly node: string;
  /** The images, one for each processor, that the C library and setpriv are from. */
  readonly bases: readonly string[];
}

/** The package URL of a version of Node. */
export const nodeUrl = (version: string): string => `pkg:github/nodejs/node@v${version}`;

/** The package URL of an image such as `node:26-trixie-slim`. */
export const imageUrl = (image: string): string => `pkg:docker/${image.replace(':', '@')}`;

/**
 * What images and archives are made of, in the format SPDX 2.3: the packages that are in the bundles, Node, and the
 * bases.
 */
export function billOfMaterials(product: Product, packages: readonly Part[], created: Date): string {
  const { name, version, node, bases } = product;
  const parts = [
    part({ name, version, license: 'Apache-2.0' }, `pkg:generic/${name}@${version}`),
    part({ name: 'node', version: node, license: 'MIT' }, nodeUrl(node)),
    ...bases.map((base) => {
      const [image = '', tag = ''] = base.split(':');
      return part({ name: image, version: tag }, imageUrl(base));
    }),
    ...packages.map((each) => part(each, `pkg:npm/${each.name.replace('@', '%40')}@${each.version}`)),
  ];
  const [root = '', ...others] = parts.map(({ SPDXID }) => SPDXID);
  const bill = {
    spdxVersion: 'SPDX-2.3',
    dataLicense: 'CC0-1.0',
    SPDXID: 'SPDXRef-DOCUMENT',
    name: `${name}-${version}`,
    documentNamespace: `https://spdx.org/spdxdocs/${name}-${version}-${created.getTime()}`,
    creationInfo: {
      created: created.toISOString().replace(/\.\d+/, ''),
      creators: [`Organization: ${name}`],
    },
    packages: parts,
    relationships: [
      relation('SPDXRef-DOCUMENT', 'DESCRIBES', root),
      ...others.map((other) => relation(root, 'CONTAINS', other)),
    ],
  };
  return `${JSON.stringify(bill, undefined, 2)}\n`;
}

function part({ name, version, license = 'NOASSERTION' }: Part, locator: string) {
  return {
    name,
    SPDXID: `SPDXRef-${`${name}-${version}`.replaceAll(/[^\w.-]+/g, '-').replaceAll('_', '-')}`,
    versionInfo: version,
    licenseDeclared: license,
    downloadLocation: 'NOASSERTION',
    filesAnalyzed: false,
    externalRefs: [{ referenceCategory: 'PACKAGE-MANAGER', referenceType: 'purl', referenceLocator: locator }],
  };
}

function relation(spdxElementId: string, relationshipType: string, relatedSpdxElement: string) {
  return { spdxElementId, relationshipType, relatedSpdxElement };
}
