import { type Document, isScalar, parseAllDocuments, parseDocument, stringify } from 'yaml';
import { API_VERSION, GROUP } from '../../src/api/cluster/resource.ts';
import { DEFAULT_OPENBAO_VERSION } from '../../src/api/cluster/spec.ts';
import { KINDS } from '../../src/api/kinds.ts';
import { APP_IMAGES, type AppImages } from '../app-images.ts';

/** Every image that an installation may pull, by what it is for. */
export const IMAGES_NEEDED = { ...APP_IMAGES, openbao: `openbao/openbao:${DEFAULT_OPENBAO_VERSION}` };

/** Where the values name each of our images. */
const IMAGE_VALUES = { 'openbao-operator': ['image'], 'backup-executor': ['executor', 'image'] } as const;

/** Formats a list for Artifact Hub, which takes lists as YAML inside of a string. */
const list = (value: unknown): string => stringify(value, { lineWidth: 0 });

function annotate(chart: string, annotations: Readonly<Record<string, string>>): Document {
  const document = parseDocument(chart);
  for (const [name, value] of Object.entries(annotations)) {
    document.setIn(['annotations', `artifacthub.io/${name}`], value);
  }
  return document;
}

/** Chart.yaml with what follows from the code: the version, the kinds and the images. */
export function describeChart(chart: string, version: string): string {
  const crds = KINDS.map(({ kind, plural, description }) => ({
    kind,
    version: API_VERSION.replace(`${GROUP}/`, ''),
    name: `${plural}.${GROUP}`,
    displayName: kind,
    description,
  }));
  const document = annotate(withImageList(chart, APP_IMAGES), { crds: list(crds) });
  for (const field of ['version', 'appVersion']) document.set(field, version);
  return document.toString({ lineWidth: 0 });
}

/** What only the package of a release has in its Chart.yaml. */
export interface ReleaseNotes {
  /** Manifests of which the first one is the example. */
  readonly sample: string;
  /** Its first entries are the changes. */
  readonly changelog: string;
  /** The web address of the repository. */
  readonly url: string | undefined;
}

/** Chart.yaml with the example, the changes and the repository of a release. */
export function describeRelease(chart: string, { sample, changelog, url }: ReleaseNotes): string {
  const document = annotate(chart, {
    crdsExamples: list([parseAllDocuments(sample)[0]?.toJS()]),
    changes: list(changesIn(changelog)),
  });
  if (url !== undefined) {
    document.set('home', url);
    document.set('sources', [url]);
  }
  return document.toString({ lineWidth: 0 });
}

/** Chart.yaml with these as our own among the images that Artifact Hub lists. */
export function withImageList(chart: string, images: AppImages): string {
  const all = Object.entries({ ...IMAGES_NEEDED, ...images }).map(([name, image]) => ({ name, image }));
  return annotate(chart, { images: list(all) }).toString({ lineWidth: 0 });
}

/**
 * values.yaml with other images, and nothing else changed.
 * @param images as `registry/name@sha256:…`
 */
export function withImages(values: string, images: AppImages): string {
  let pinned = values;
  for (const [target, path] of Object.entries(IMAGE_VALUES)) {
    const [repository = '', digest = ''] = images[target as keyof AppImages].split('@');
    pinned = withValue(withValue(pinned, [...path, 'repository'], repository), [...path, 'digest'], digest);
  }
  return pinned;
}

/** Replaces one scalar in the text, since serializing the document would reformat the rest. */
function withValue(values: string, path: readonly string[], value: string): string {
  const node = parseDocument(values).getIn(path, true);
  if (!isScalar(node) || !node.range) throw new Error(`values.yaml has no ${path.join('.')}: add it there.`);
  return `${values.slice(0, node.range[0])}'${value}'${values.slice(node.range[1])}`;
}

/** Artifact Hub's kind of change for each section of a version in the changelog. */
const KINDS_OF_CHANGE: Readonly<Record<string, string>> = { 'Before you upgrade': 'changed', New: 'added' };

/**
 * The entries of the newest version, without the headings that group them within a section.
 * @throws if that version has an unknown section
 */
function changesIn(changelog: string): { readonly kind: string; readonly description: string }[] {
  const newest = changelog.split(/^## /m)[1] ?? '';
  return newest
    .split(/^### /m)
    .slice(1)
    .flatMap((part) => {
      const section = part.slice(0, part.indexOf('\n'));
      const kind = KINDS_OF_CHANGE[section];
      if (kind === undefined)
        throw new Error(`CHANGELOG.md has the section ${section}. Use ${Object.keys(KINDS_OF_CHANGE).join(' or ')}.`);
      const entries = part
        .replaceAll(/^#### .*$/gm, '')
        .split(/^- /m)
        .slice(1);
      return entries.map((entry) => ({ kind, description: entry.replaceAll(/\s*\n\s*/g, ' ').trim() }));
    });
}
