import * as z from 'zod';
import { type CelRule, foreign, nonEmptyText, shaped, withRules } from '../schema.ts';

const enable = (types: string) =>
  z.object({
    type: nonEmptyText(`Type, such as ${types}.`),
    description: z.string().optional().describe('Description that OpenBao shows.'),
    options: foreign('Options of the mount.'),
    config: foreign('Configuration of the mount.'),
  });

/** One request of OpenBao's declarative self-initialization. */
export const requestSchema = withRules(
  z.object({
    name: shaped(
      /^[A-Za-z_][A-Za-z0-9_-]*$/,
      'may contain only letters, digits, _ and -, and must not begin with a digit',
    ).describe('Name of the request; unique in the list.'),
    operation: z
      .enum(['create', 'read', 'update', 'delete', 'list', 'patch'])
      .describe('Operation to perform on the path.'),
    path: shaped(/^[^/]/, 'must not be empty, nor begin with a slash', 1_000).describe(
      'Path in the OpenBao API, without v1/.',
    ),
    authMethod: enable('jwt or userpass').optional().describe('Auth method to enable at a path below sys/auth/.'),
    secretEngine: enable('kv or pki').optional().describe('Secrets engine to enable at a path below sys/mounts/.'),
    policy: z
      .object({ policy: nonEmptyText('Text of the policy.') })
      .optional()
      .describe('Policy to write at a path below sys/policies/acl/.'),
    data: foreign('Body of any other request.'),
    allowFailure: z.boolean().optional().describe('Continue with the next request if this one fails.'),
  }),
  {
    rule:
      '[has(self.data), has(self.authMethod), has(self.secretEngine), has(self.policy)].filter(given, ' +
      'given).size() <= 1',
    message: 'a request has one body: give only one of data, authMethod, secretEngine and policy',
  },
  {
    rule: "self.path != 'auth/token/revoke-self'",
    message: 'leave out auth/token/revoke-self: the operator revokes the root token itself, after the last request',
  },
);

/** `spec.selfInit` of an OpenBaoCluster. */
export const selfInitSchema = z.object({
  requests: withRules(z.array(requestSchema).max(64), {
    rule: 'self.all(one, self.exists_one(other, other.name == one.name))',
    message: 'the names of the requests must be unique',
  })
    .default([])
    .describe('Requests that OpenBao runs once, in this order, when it is initialized.'),
});

/** Rule between `spec.backup` and the fields with which the operator creates no login. */
export const backupLoginRule: CelRule = {
  rule:
    '!has(self.backup) || has(self.backup.jwtAuthRole) || has(self.backup.tokenSecretRef) || ' +
    'has(self.backup.appRoleSecretRef) || ' +
    '(has(self.external) ? has(self.external.certAuthRole) : ' +
    '!has(self.backup.authPath) && size(self.selfInit.requests) == 0)',
  message:
    'with selfInit, external or authPath, the operator creates no login for backups: ' +
    'give exactly one way to log in to OpenBao: ' +
    'jwtAuthRole, tokenSecretRef or appRoleSecretRef',
  fieldPath: '.backup',
};

/** One request as the user wrote it. */
export type SelfInitRequest = z.output<typeof requestSchema>;
