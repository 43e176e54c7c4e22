import * as z from 'zod';
import type { foreign } from '../schema.ts';
import { nonEmptyText, secretRef, shaped, withRules } from '../schema.ts';

const plugin = withRules(
  z.object({
    image: shaped(
      /^[^:@/]+(:[0-9]+)?(\/[^:@/]+)+$/,
      'is not an image without a tag: write it like ghcr.io/openbao/openbao-plugin-kms-aws, and set the tag in version',
      255,
    )
      .optional()
      .describe('Image that contains the plugin. Members download it once and keep it on their volumes.'),
    file: shaped(/^(\/[^/]+)+$/, 'is not an absolute path', 255)
      .optional()
      .describe('Path of the plugin in spec.image, if that image already contains it.'),
    version: nonEmptyText('Tag of the image.').max(128).optional(),
    binaryName: nonEmptyText(
      'File name of the plugin in the image. ' +
        'The default is the program that the image runs; before 2.7, the name of the ' +
        'image.',
    )
      .max(255)
      .optional(),
    sha256: shaped(/^[0-9a-fA-F]{64}$/, 'is not a SHA-256 checksum: write its 64 hexadecimal digits').describe(
      'SHA-256 checksum of the plugin file, not of its image. Members run no other file.',
    ),
    pullSecretRef: secretRef(
      'Secret of type kubernetes.io/dockerconfigjson, for a registry that requires a login.',
    ).optional(),
  }),
  {
    rule: 'has(self.image) != has(self.file)',
    message: 'give either image or file as the source of the plugin',
  },
  {
    rule: 'has(self.image) == has(self.version)',
    message: 'version is the tag of image: give both, or neither',
  },
  {
    rule: 'has(self.image) || !(has(self.binaryName) || has(self.pullSecretRef))',
    message: 'binaryName and pullSecretRef are only for image',
  },
);

/** The options of seals that are credentials or keys. */
export const SECRET_OPTIONS = [
  ...['token', 'secret_key', 'session_token', 'client_secret', 'access_secret', 'pin'],
  ...['current_key', 'previous_key'],
] as const;

/** A value that only says where a secret is. */
export const POINTS_TO_SECRET = '^(env|file)://';

/** Why {@link SECRET_OPTIONS} are refused, and what to do. */
export const SECRET_IN_CONFIG =
  'would be readable in this resource and in a ConfigMap: put it into the Secret of unseal.credentialsSecretRef, ' +
  'under the name of its environment variable';

const secretOption = withRules(z.string().max(1_024), {
  rule: `self.matches('${POINTS_TO_SECRET}')`,
  message: `a secret ${SECRET_IN_CONFIG}`,
})
  .optional()
  .describe('Only as env://NAME or file://PATH.');

const config = z
  .looseObject(Object.fromEntries(SECRET_OPTIONS.map((name) => [name, secretOption])))
  .optional()
  .meta({
    description:
      'Options of the seal stanza. Secrets go into credentialsSecretRef. For static, the operator creates a key in a ' +
      'Secret.',
    'x-kubernetes-preserve-unknown-fields': true,
  }) as z.ZodType as ReturnType<typeof foreign>;

/** `unseal` in the `spec` of an OpenBaoCluster. */
export const unsealSchema = withRules(
  z.object({
    type: nonEmptyText('Type of the seal: static, transit, awskms, gcpckms, azurekeyvault, …').default('static'),
    config,
    plugin: plugin
      .optional()
      .describe(
        'Plugin for a seal that OpenBao does not include: from 2.7 on awskms, azurekeyvault, gcpckms, ' +
          'alicloudkms, ocikms and ' +
          'pkcs11. Versions that include the seal ignore it.',
      ),
    credentialsSecretRef: secretRef('Secret whose keys become environment variables of OpenBao.').optional(),
    acceptKeyInSecret: z
      .boolean()
      .default(false)
      .describe('Profile Hardened: allow type static, whose key is stored in a Secret next to the data.'),
  }),
  {
    rule: "self.type != 'shamir'",
    message: 'type shamir needs manual unsealing after every restart: choose a seal that unseals automatically',
  },
  {
    rule: "self.type != 'static' || !has(self.plugin)",
    message: 'OpenBao includes the seal static: leave plugin out, or set type to the seal that the plugin is for',
  },
  {
    rule: 'self.type == oldSelf.type',
    message: 'the type of the seal cannot be changed: OpenBao could no longer unseal its data',
  },
);
