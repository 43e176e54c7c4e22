import { Option } from 'commander';

/** The flag of the commands that open a backup. */
export interface UnsealKeysFlag {
  readonly unsealKeysFile?: string | undefined;
}

/** `--unseal-keys-file`. */
export function unsealKeysOption(): Option {
  return new Option(
    '--unseal-keys-file <path>',
    'for a Shamir seal: unseal keys, one to a line or as bao operator init printed them; default: ask',
  );
}
