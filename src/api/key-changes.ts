/** The keys that a restore puts back: as data for reports and statuses, and in words for all programs. */
import * as z from 'zod';
import { BAO, type Rekey } from '../printed/bao.ts';
import { cliOf, type Product } from './product.ts';

/**
 * The keys that are stored with the data, or that the data needs. `NamespaceKeys` unseal namespaces with their own
 * seal.
 */
export const KEY_KINDS = [
  'UnsealKeys',
  'RecoveryKeys',
  'SealKey',
  'RootKey',
  'EncryptionKey',
  'NamespaceKeys',
] as const;

const keyChangeSchema = z.object({
  key: z.enum(KEY_KINDS).describe('Which key or keys.'),
  isCertain: z.boolean().describe('False if they may be the same in the backup and in the live data.'),
  shares: z
    .string()
    .optional()
    .describe('Threshold and number of the unseal or recovery keys of the backup, as in 3/5; 0/0 if it has none.'),
  becomeRecoveryKeys: z
    .boolean()
    .optional()
    .describe('True for unseal keys that are restored into servers with another seal.'),
  sealKeyId: z.string().optional().describe('ID of the seal key that encrypts the root key of the backup.'),
});

/** The keys that a restore puts back. */
export const keyChangesSchema = z.object({
  changes: z.array(keyChangeSchema).readonly().describe('The keys that change, or may change.'),
  isOtherCluster: z.boolean().optional().describe('True if the backup is of another cluster than the live data.'),
  notCompared: z.string().optional().describe('Why the keys of the live data could not be read.'),
});

/** One key, or one set of shares, that a restore puts back. */
export type KeyChange = z.output<typeof keyChangeSchema>;
/** See {@link keyChangesSchema}. */
export type KeyChanges = z.output<typeof keyChangesSchema>;

/** The `shares` of a backup without recovery keys. */
export const NO_SHARES = '0/0';

/** Whether a restore puts back, or may put back, a key. */
export function putsBack({ changes }: KeyChanges, wanted: KeyChange['key']): boolean {
  return changes.some(({ key }) => key === wanted);
}

/** What happens to the keys, in sentences. It is empty if no key changes. */
export function describeKeyChanges({ changes, notCompared }: KeyChanges): string[] {
  const inner = changes.filter(({ key }) => key === 'RootKey' || key === 'EncryptionKey');
  return [
    ...changes.flatMap((change) => effectOf(change) ?? []),
    ...[...Map.groupBy(inner, ({ isCertain }) => isCertain).values()].map(effectOfInnerKeys),
    ...(notCompared === undefined ? [] : [`The live keys were not compared: ${notCompared}.`]),
  ];
}

/** What putting back a key means, in sentences; undefined for the keys that only the servers have. */
function effectOf({ key, isCertain, shares, becomeRecoveryKeys, sealKeyId }: KeyChange): string | undefined {
  const stated = (effect: string): string =>
    isCertain ? `The ${effect}.` : `If they were changed since, the ${effect}.`;
  const ofBackup = `of the backup${shares === undefined ? '' : ` (${shares.replace('/', ' of ')})`}`;
  switch (key) {
    case 'UnsealKeys':
      return becomeRecoveryKeys === true
        ? `The unseal keys ${ofBackup} become the recovery keys, and the current recovery keys stop working.`
        : stated(
            `unseal keys ${ofBackup} come back, and the current keys stop working. ` +
              'The servers and all new backups then open only with the keys of the backup',
          );
    case 'RecoveryKeys':
      if (shares === NO_SHARES) return 'The backup has no recovery keys, so the current ones stop working.';
      return stated(`recovery keys ${ofBackup} come back, and the current ones stop working`);
    case 'SealKey':
      return effectOfSealKey(isCertain, sealKeyId);
    case 'NamespaceKeys':
      return 'Namespaces with their own seal get back the unseal keys that they had in the backup.';
    case 'RootKey':
    case 'EncryptionKey':
      return undefined;
  }
}

function effectOfSealKey(isCertain: boolean, id: string | undefined): string {
  const named = id === undefined ? '' : `, ${JSON.stringify(id)}`;
  return (
    'The servers and all new backups need the seal key of the ' +
    `backup${named}${isCertain ? '' : ', which may not be theirs'}.`
  );
}

function effectOfInnerKeys(changes: readonly KeyChange[]): string {
  const names = changes.map(({ key }) => (key === 'RootKey' ? 'root key' : 'encryption key'));
  const [comes, was] = names.length === 1 ? ['comes', 'it was'] : ['come', 'they were'];
  const effect = `The ${names.join(' and the ')} of the backup ${comes} back`;
  return changes[0]?.isCertain === true ? `${effect}.` : `${effect}, if ${was} rotated since.`;
}

/** The two commands of a rekey, as the end of a sentence. The second alone is refused. */
function describeRekey(rekey: Rekey): string {
  return `run ${BAO.beginRekey(rekey)}, and then once for each key: ${BAO.giveKeyToRekey(rekey)}`;
}

/** How to make a new root key, as the end of a sentence. Only OpenBao with an automatic seal needs no keys for that. */
export function describeRootRotation(product: Product | undefined, sealType?: string): string {
  const program = cliOf(product);
  return program === 'bao' && sealType !== 'shamir' ? BAO.rotateRootKey() : describeRekey({ program });
}

/**
 * What to do about the keys that a restore puts back, once the servers are back: one sentence for each step.
 * @param sealType the seal type of the backup
 */
export function stepsForKeys(keys: KeyChanges, product: Product | undefined, sealType?: string): string[] {
  const program = cliOf(product);
  const steps = keys.changes.flatMap((change) => stepFor(change, program) ?? []);
  if (keys.isOtherCluster === true) return steps;
  const again = (key: string, how: string): string => `If the ${key} was rotated after a leak, rotate it again: ${how}`;
  // New unseal keys come with a new root key.
  const hasRootStep = putsBack(keys, 'RootKey') && !putsBack(keys, 'UnsealKeys');
  return [
    ...steps,
    ...(hasRootStep ? [again('root key', describeRootRotation(product, sealType))] : []),
    ...(putsBack(keys, 'EncryptionKey') ? [again('encryption key', BAO.rotateEncryptionKey({ program }))] : []),
  ];
}

function stepFor(
  { key, isCertain, shares, becomeRecoveryKeys }: KeyChange,
  program: 'bao' | 'vault',
): string | undefined {
  if (key === 'NamespaceKeys') return 'Unseal each namespace that is sealed, with its keys from the backup.';
  if (key === 'SealKey') {
    return isCertain
      ? 'Keep that seal key until the last backup that needs it is gone.'
      : 'If a server stays sealed, add the stanza seal of the backup with disabled = "true", restart it, ' +
          'and unseal it with -migrate.';
  }
  if (key !== 'UnsealKeys' && key !== 'RecoveryKeys') return undefined;
  const isRecovery = key === 'RecoveryKeys' || becomeRecoveryKeys === true;
  const rekey = { program, isRecovery };
  if (shares === NO_SHARES) return `If you need recovery keys, create them again: ${BAO.beginRekey(rekey)}`;
  return (
    `Keep the ${key === 'UnsealKeys' ? 'unseal' : 'recovery'} keys of the backup. ` +
    `If they were retired, use them to make new ones: ${describeRekey(rekey)}`
  );
}
