import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { parseTarget } from '../../../api/parse-target.ts';
import type { TargetInput } from '../../../api/target.ts';
import { smallestPolicies } from './iam-policy.ts';

const policiesOf = (target: TargetInput, pathPrefix = '') =>
  smallestPolicies(parseTarget(target), { pathPrefix, namespace: 'team-a', cluster: 'bao' });

/** The three policies for a target. */
function allOf(target: TargetInput, pathPrefix = ''): string[] {
  const { policy, policies } = policiesOf(target, pathPrefix);
  return [policy, policies?.writer ?? '', policies?.prune ?? ''];
}

/** What a shell passes on as the value of a flag in printed commands. */
function valueOf(flag: string, commands: string): string | undefined {
  const script = `az() { printf '%s\\n' "$@"; }; gcloud() { az "$@"; }\n${commands.replaceAll(/^\S.*$/gm, '')}`;
  const words = execFileSync('sh', ['-c', script], { encoding: 'utf8' }).split('\n');
  return words.includes(flag) ? words[words.indexOf(flag) + 1] : undefined;
}

test.each([
  ['us-east-1', undefined, 'arn:aws:s3:::backups'],
  ['cn-north-1', undefined, 'arn:aws-cn:s3:::backups'],
  ['cn-north-1', 'https://s3.cn-north-1.amazonaws.com.cn', 'arn:aws-cn:s3:::backups'],
  ['us-gov-west-1', undefined, 'arn:aws-us-gov:s3:::backups'],
  ['cn-north-4', 'https://obs.cn-north-4.myhuaweicloud.com', 'arn:aws:s3:::backups'],
])('the policy for region %s at %s is about %s', (region, endpoint, arn) => {
  const { policy } = policiesOf({ bucket: 'backups', region, endpoint });
  const { Statement } = JSON.parse(policy) as { Statement: { Resource: string }[] };
  expect(Statement.slice(0, 3).map(({ Resource }) => Resource)).toEqual([`${arn}/team-a/bao/*`, arn, arn]);
});

interface Statement {
  readonly Action: string | string[];
  readonly Resource: string;
  readonly Condition?: object;
}

test.each([
  ['1234-abcd', 'arn:aws:kms:eu-west-1:*:key/1234-abcd', undefined],
  ['arn:aws:kms:eu-west-1:1:key/1234', 'arn:aws:kms:eu-west-1:1:key/1234', undefined],
  ['alias/backups', 'arn:aws:kms:eu-west-1:*:key/*', 'alias/backups'],
  ['arn:aws:kms:eu-west-1:1:alias/backups', 'arn:aws:kms:eu-west-1:*:key/*', 'alias/backups'],
])('the policy allows the key %s', (kmsKey, resource, alias) => {
  const target = { bucket: 'backups', region: 'eu-west-1', kmsKey, tags: { team: 'a' } };
  const { Statement } = JSON.parse(policiesOf(target).policy) as { Statement: Statement[] };
  expect(Statement[0]?.Action).toContain('s3:PutObjectTagging');
  expect(Statement.at(-1)).toEqual({
    Effect: 'Allow',
    Action: ['kms:GenerateDataKey', 'kms:Decrypt'],
    Resource: resource,
    ...(alias && { Condition: { 'ForAnyValue:StringEquals': { 'kms:ResourceAliases': alias } } }),
  });
});

test.each([
  ['', 'team-a/bao/*'],
  ['clusters/a', 'clusters/a/team-a/bao/*'],
  ['a*?$/${aws:username}', 'a${*}${?}$/${$}{aws:username}/team-a/bao/*'],
])('KEY-4: with the prefix %j, each policy for AWS grants objects and lists only for %s', (prefix, below) => {
  for (const policy of allOf({ bucket: 'shared' }, prefix)) {
    const { Statement } = JSON.parse(policy) as { Statement: Statement[] };
    const [objects, lists, ...others] = Statement;
    expect(objects?.Resource).toBe(`arn:aws:s3:::shared/${below}`);
    expect(lists?.Condition).toEqual({ StringLike: { 's3:prefix': below } });
    for (const { Action } of others)
      expect(String(Action)).toMatch(/^s3:ListBucketMultipartUploads(,s3:GetBucket\w+)+$/);
  }
});

test.each([
  ['', 'team-a/bao/'],
  [`it's "a,b" $HOME\\`, String.raw`it's \x22a\x2cb\x22 $HOME\x5c/team-a/bao/`],
])('KEY-4: with the prefix %j, each role of Google is bound for the objects in %s', (prefix, folder) => {
  for (const commands of allOf({ provider: 'gcs', bucket: 'shared' }, prefix)) {
    expect(valueOf('--condition', commands)?.split(',')).toEqual([
      'title=openbao-backups',
      'expression=resource.name == "projects/_/buckets/shared" || ' +
        `resource.name.startsWith("projects/_/buckets/shared/objects/${folder}")`,
    ]);
  }
});

test('Google shows the names in the whole bucket, and the notes say so', () => {
  const { policyNotes } = policiesOf({ provider: 'gcs', bucket: 'shared' });
  expect(policyNotes).toContainEqual(expect.stringContaining('cannot limit listing to a folder'));
});

const AZURE = { provider: 'azure', bucket: 'shared', azure: { storageAccount: 'a' } } as const;

test.each([undefined, { team: 'a' }])(
  'KEY-4: with the tags %j, the condition of Azure covers each action of its role, which cannot delete the container',
  (tags) => {
    const verbs = allOf({ ...AZURE, tags }, '$a b').map((commands) => {
      const role = JSON.parse(valueOf('--role-definition', commands) ?? '') as Record<string, string[]>;
      const condition = valueOf('--condition', commands) ?? '';
      const limited = Array.from(condition.matchAll(/!\(ActionMatches\{'([^']+)'/g), ([, action]) => action);
      expect([...new Set(limited)]).toEqual(role.DataActions);
      expect(condition.match(/:\w+\] StringStartsWith '[^']*'/g)).toEqual([
        ":path] StringStartsWith '$a b/team-a/bao/'",
        ":prefix] StringStartsWith '$a b/team-a/bao/'",
      ]);
      expect(role.Actions).toEqual([expect.stringMatching(/containers\/read$/)]);
      expect(valueOf('--role', commands)).toBe(role.Name);
      return role.DataActions?.map((action) => action.split('/blobs/')[1]).join();
    });
    const more = tags === undefined ? '' : ',tags/write';
    expect(verbs).toEqual(['read,write,delete', 'read,write', 'read,write,delete'].map((some) => some + more));
  },
);

test('a prefix that no condition of Azure can name is said to open the whole container', () => {
  const { policy, policyNotes } = policiesOf(AZURE, "it's");
  expect(valueOf('--condition', policy)).toBeUndefined();
  expect(policyNotes).toContainEqual(expect.stringContaining('WHOLE container'));
  expect(String(policiesOf(AZURE).policyNotes)).not.toContain('WHOLE');
});

test('the commands for Google let the store use the key, and the login act as the account', () => {
  const kmsKey = 'projects/p/locations/eu/keyRings/r/cryptoKeys/k';
  const gcs = { impersonateServiceAccount: 'backup@p.iam.gserviceaccount.com' };
  const commands = policiesOf({ provider: 'gcs', bucket: 'backups', kmsKey, gcs }).policy;
  expect(commands).toContain(`gcloud storage service-agent --authorize-cmek ${kmsKey}`);
  expect(commands).toContain(`add-iam-policy-binding ${gcs.impersonateServiceAccount}`);
});
