import { describe, expect, test } from '@jest/globals';
import { withDefaults } from './bootstrap.ts';

const tokens = {
  issuer: 'https://kubernetes.default.svc.cluster.local',
  keys: ['-----BEGIN PUBLIC KEY-----'],
};

const BACKUPS = { namespace: 'prod', name: 'bao-backup-serviceaccount' };

describe('completeRequest', () => {
  test('completes the role of the usual guide', () => {
    const { request, changes } = withDefaults(
      {
        name: 'role',
        operation: 'update',
        path: 'auth/jwt/role/backup',
        data: {
          role_type: 'jwt',
          bound_audiences: ['openbao-internal'],
          bound_claims: { 'kubernetes.io/namespace': 'openbao', 'kubernetes.io/serviceaccount/name': 'x' },
        },
      },
      tokens,
      BACKUPS,
    );
    expect(request.data).toEqual({
      role_type: 'jwt',
      user_claim: 'sub',
      bound_audiences: ['openbao-internal'],
      bound_claims: { '/kubernetes.io/namespace': 'openbao', '/kubernetes.io/serviceaccount/name': 'x' },
    });
    expect(changes).toHaveLength(2);
  });

  test.each([
    [
      { bound_subject: 'system:serviceaccount:default:bao-backup-serviceaccount' },
      { bound_subject: 'system:serviceaccount:prod:bao-backup-serviceaccount' },
    ],
    [
      {
        bound_claims: {
          'kubernetes.io/namespace': 'openbao',
          'kubernetes.io/serviceaccount/name': 'bao-backup-serviceaccount',
        },
      },
      {
        bound_claims: {
          '/kubernetes.io/namespace': 'prod',
          '/kubernetes.io/serviceaccount/name': 'bao-backup-serviceaccount',
        },
      },
    ],
  ])('lets in the backups of this cluster where a guide names another namespace: %j', (bound, right) => {
    const role = { role_type: 'jwt', user_claim: 'sub' };
    const path = 'auth/jwt/role/backup';
    const request = { name: 'role', operation: 'update' as const, path, data: { ...role, ...bound } };
    const { request: completed, changes } = withDefaults(request, tokens, BACKUPS);
    expect(completed.data).toEqual({ ...role, ...right });
    expect(changes).toContain('the namespace of bao-backup-serviceaccount is set to prod, where this cluster runs');
  });

  test('completes issuer and keys of the usual guide', () => {
    const { request, changes } = withDefaults(
      {
        name: 'config',
        operation: 'update',
        path: 'auth/jwt/config',
        data: {
          bound_issuer: 'https://kubernetes.default.svc',
          jwt_validation_pubkeys: ['<K8S_JWT_PUBLIC_KEY>'],
        },
      },
      tokens,
      BACKUPS,
    );
    expect(request.data).toEqual({ bound_issuer: tokens.issuer, jwt_validation_pubkeys: tokens.keys });
    expect(changes).toHaveLength(2);
  });

  test.each([
    ['auth/jwt/config', { bound_issuer: 'https://issuer.example', jwt_validation_pubkeys: ['-----BEGIN PUBLIC KEY'] }],
    ['auth/jwt/role/a', { role_type: 'jwt', user_claim: 'email', bound_claims: { team: 'a' } }],
    ['auth/jwt/role/a', { role_type: 'oidc', allowed_redirect_uris: ['https://a'] }],
    ['secret/config', { 'kubernetes.io/namespace': 'a' }],
  ])('leaves what works as it is: %s %j', (path, data) => {
    const request = { name: 'a', operation: 'update' as const, path, data };
    expect(withDefaults(request, tokens, BACKUPS)).toEqual({ request, changes: [] });
  });
});

test('where Kubernetes does not publish its keys, only a placeholder for them is refused', () => {
  const configure = (key: string) => {
    const data = { bound_issuer: 'https://kubernetes.default.svc', jwt_validation_pubkeys: [key] };
    const request = { name: 'config', operation: 'update' as const, path: 'auth/jwt/config', data };
    return withDefaults(request, { issuer: '', keys: [] }, BACKUPS).changes;
  };
  expect(configure('-----BEGIN PUBLIC KEY-----')).toEqual([]);
  expect(() => configure('<K8S_JWT_PUBLIC_KEY>')).toThrow('does not publish its keys');
});
