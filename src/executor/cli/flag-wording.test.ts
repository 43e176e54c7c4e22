import { expect, test } from '@jest/globals';
import { missingSetting } from '../config/settings.ts';
import { withFlagWording } from './flag-wording.ts';

test.each([
  ['target.bucket is not a valid bucket name', '--bucket is not a valid bucket name'],
  [
    'Create it, or correct target.bucket or target.azure.container.',
    'Create it, or correct --bucket or --azure-container.',
  ],
  ['--part-size (spec.backup.target.partSize): is too small', '--part-size: is too small'],
  [missingSetting('bucket').hint ?? '', 'Set --bucket or BACKUP_BUCKET.'],
  ['name one with --secret, or in spec.backup.rehearsal.secretPath', 'name one with --secret'],
  [
    'Set target.region, or region in the credentials Secret, to eu.',
    'Set --region, or region in --credentials-dir, to eu.',
  ],
  [
    'Set credentialsSecretRef, or give the ServiceAccount of the backup an IAM role.',
    'Set --credentials-dir, or give this machine an IAM role.',
  ],
  [
    'the static seal of the cluster is not configured for rehearsals',
    'the static seal was not tried: add --seal-file to open the backup',
  ],
  ['A role belongs in target.assumeRole.', 'A role belongs in --assume-role-arn.'],
  ['Name the key (source.key of an OpenBaoRestore).', 'Name the key.'],
  ['the cluster has lost quorum. Check its pods.', 'the cluster has lost quorum. Check its servers.'],
])('"%s" is reworded', (message, reworded) => expect(withFlagWording(message)).toBe(reworded));

test.each([
  'https://target.endpoint/ does not resolve',
  'target.bucket.example.com does not resolve',
  '--bucket: "target.bucket" does not exist',
  'default/target.region/20261218T030000.000Z-manual-56153d23.snap',
  '--cluster=target.region',
])('the values in "%s" stay as they are', (message) => expect(withFlagWording(message)).toBe(message));
